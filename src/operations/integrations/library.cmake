parley_library(parley_operations_integrations
  SOURCES
    integrations/push_and_hook_sender.cc
    integrations/delivery_history.cc
    integrations/delivery_monitor.cc
    integrations/delivery_task.cc
    integrations/key_store.cc
    integrations/keys.cc
    integrations/node_chat_access.cc
    integrations/outgoing_hook_request.cc
    integrations/push_content.cc
    integrations/restore_copy_of_keys.cc
    integrations/push_test_notification_sender.cc
  DEPENDS
    parley_delivery parley_health parley_operations_cluster parley_operations_secrets parley_outbound parley_proto
    parley_service parley_time_zone parley_tls parley_web_push parley_webhooks
    PkgConfig::sodium nlohmann_json::nlohmann_json spdlog::spdlog fmt::fmt)

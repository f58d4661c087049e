parley_library(parley_operations_public_certificate
  SOURCES
    public_certificate/advice.cc
    public_certificate/installer.cc
    public_certificate/key_retirement.cc
    public_certificate/node_survey.cc
    public_certificate/acme_order_steps.cc
    public_certificate/public_certificate_task.cc
    public_certificate/renewal_schedule.cc
    public_certificate/settings.cc
    public_certificate/state.cc
  DEPENDS parley_acme parley_tls parley_operations_cluster parley_operations_secrets parley_operations_ca_rotation
    nlohmann_json::nlohmann_json spdlog::spdlog fmt::fmt)

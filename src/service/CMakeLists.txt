pkg_check_modules(md4c REQUIRED IMPORTED_TARGET GLOBAL md4c)

parley_library(parley_service
  SOURCES
    call.cc common_errors.cc forwarded_call_handler.cc password_pool.cc service.cc status_ticker.cc stream.cc
    auth/authorized_reads.cc auth/authorized_writes.cc auth/bearer_token.cc auth/download_tickets.cc
    auth/password_verification.cc auth/new_password.cc auth/random_values.cc auth/state_format_gate.cc
    encoding/api_conversion.cc encoding/error_codec.cc encoding/event_view_cache.cc
    handlers/account_handlers.cc handlers/admin_handlers.cc handlers/admin_operation_errors.cc
    handlers/admin_operation_handlers.cc handlers/batch_send_handler.cc handlers/edit_reaction_pin_handlers.cc
    handlers/file_metadata_handlers.cc handlers/invitation_and_reset_handlers.cc handlers/media_types.cc
    handlers/message_handlers.cc handlers/profile_handlers.cc handlers/room_handlers.cc
    handlers/session_handlers.cc handlers/status_and_backup_handlers.cc handlers/upload_download_handlers.cc
    handlers/activity_handlers.cc handlers/mention_resolver.cc handlers/preference_handlers.cc
    handlers/operations_handlers.cc handlers/typing_handler.cc handlers/watch_handler.cc
    handlers/bot_handlers.cc handlers/hook_handlers.cc handlers/incoming_hook_handler.cc
    handlers/integration_calls.cc handlers/integration_settings_handlers.cc handlers/push_handlers.cc
    limits/barrier_reads.cc limits/read_throttle.cc limits/session_job_queue.cc
    markdown/chat_dialect.cc markdown/inline_markup.cc markdown/mentions.cc markdown/name_resolver.cc
    markdown/plain_text.cc
    sessions/call_origin.cc sessions/session_renewer.cc
    handlers/chunk_reader.cc handlers/import_handlers.cc handlers/erasure_retention_rename_handlers.cc
    encoding/message_list_writer.cc
    logins/device_code.cc logins/device_login_handlers.cc logins/enrollment_handlers.cc logins/login_calls.cc
    logins/login_settings_handlers.cc logins/pending_login.cc logins/sealing.cc logins/sso_claims.cc
    logins/sso_handlers.cc
  DEPENDS parley_node parley_chat parley_identity parley_proto parley_web_push parley_webhooks
    parley_base64 PkgConfig::md4c PkgConfig::sodium ${zxcvbn_library})

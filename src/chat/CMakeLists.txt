# The rules for names are a library of their own, so that the importer can use them without linking the state machine.
parley_library(parley_chat_text
  SOURCES model/account_names.cc model/text_normalization.cc
  DEPENDS parley_base PkgConfig::utf8proc)

# SQLite, protobuf and libsodium are implementation details: no public header of this library includes them.
parley_library(parley_chat
  SOURCES
    state_machine.cc
    apply/activity_items.cc apply/activity_tasks.cc apply/addressees.cc apply/apply_access_control.cc
    apply/apply_accounts_and_sessions.cc apply/apply_activity.cc apply/apply_automatic_joins.cc
    apply/apply_bots.cc apply/apply_cluster_records.cc apply/apply_hooks.cc apply/apply_push.cc
    apply/apply_send_rate_limits.cc
    apply/apply_edits_reactions_pins.cc apply/apply_file_deletion.cc apply/apply_groups.cc apply/apply_messages.cc
    apply/apply_preferences.cc apply/apply_rooms.cc apply/apply_sweep.cc apply/apply_threads.cc
    apply/apply_uploads.cc apply/command_executor.cc apply/emit_events.cc apply/file_name_list.cc
    apply/mention_updates.cc apply/request_deduplication.cc apply/sweep_tasks.cc apply/thread_followers.cc
    commands/command.cc commands/command_codec.cc commands/command_validator.cc commands/request_digest.cc
    integrity/row_hash_scan.cc integrity/state_hasher.cc integrity/state_inspection.cc
    model/access_types.cc model/command_result.cc model/errors.cc model/glob.cc
    model/delivery_types.cc model/integration_types.cc model/request_validation.cc model/session_token.cc
    query/message_selection.cc query/page_token.cc query/reader.cc query/reader_access_control.cc
    query/reader_accounts.cc query/reader_activity.cc query/reader_direct_conversations.cc query/reader_event_replay.cc
    query/reader_files.cc query/reader_messages.cc query/reader_rooms.cc query/room_unread_counter.cc
    query/delivery_rules.cc query/delivery_scan.cc query/reader_delivery.cc query/reader_integrations.cc
    search/search_index.cc search/search_query.cc search/search_shards.cc search/search_terms.cc
    search/search_words.cc search/term_filter.cc search/word_forms.cc
    sqlite/background_checkpoint.cc sqlite/checksum_vfs.cc sqlite/page_checksums.cc sqlite/sqlite.cc
    sqlite/state_copy.cc sqlite/vfs_file.cc sqlite/wal_rewrite.cc
    tables/access_table.cc tables/account_table.cc tables/audit_table.cc tables/event_table.cc tables/file_table.cc
    tables/conversation_table.cc tables/room_join_table.cc tables/message_detail_table.cc tables/message_table.cc
    tables/profile_table.cc tables/room_table.cc tables/schema.cc tables/session_table.cc tables/state_row.cc
    tables/store.cc tables/stored_result_table.cc tables/task_table.cc tables/visibility_and_views.cc
    tables/attention/activity_table.cc tables/attention/mention_table.cc tables/attention/preference_table.cc
    tables/attention/deferred_change_table.cc tables/attention/thread_table.cc
    tables/integrations/bot_table.cc tables/integrations/delivery_queries.cc tables/integrations/hook_table.cc
    tables/integrations/integration_setting_table.cc tables/integrations/send_budget_table.cc
    tables/integrations/subscription_table.cc
    model/change_journal.cc query/encoded_message_cache.cc integrity/change_recorder.cc tables/lane_cache.cc
    commands/plain_send_codec.cc sqlite/wal_write_buffer.cc query/whole_chat_reader.cc sqlite/unallocated_space.cc
    commands/plain_import_codec.cc
    apply/apply_imported_messages.cc apply/apply_imports.cc query/reader_imports.cc search/date_filter.cc
    tables/imports/import_table.cc
    apply/apply_login_policy_and_tickets.cc apply/apply_second_factors.cc apply/apply_sso.cc query/reader_logins.cc
    tables/logins/factor_table.cc tables/logins/login_policy_table.cc tables/logins/login_rate_limit_table.cc
    tables/logins/sso_table.cc
    apply/erasure/apply_erasure.cc apply/erasure/erasure_tasks.cc apply/erasure/message_eraser.cc
    query/reader_erasure.cc tables/erasure/erasure_table.cc tables/erasure/retention_table.cc
  DEPENDS parley_base parley_chat_text parley_proto Boost::headers SQLiteCpp SQLite::SQLite3 PkgConfig::sodium
    PkgConfig::utf8proc)
# sqlite3.h declares the preupdate hook only if this macro is defined. Debian's SQLite is built with the hook.
target_compile_definitions(parley_chat PRIVATE SQLITE_ENABLE_PREUPDATE_HOOK)
# Debian ships no pkg-config file for the Snowball stemmers, which search uses.
find_library(stemmer_library stemmer REQUIRED)
target_link_libraries(parley_chat PRIVATE ${stemmer_library} parley_base64)

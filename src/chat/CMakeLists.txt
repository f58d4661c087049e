# SQLite, protobuf and libsodium are implementation details: no public header of this library includes them.
parley_library(parley_chat
  SOURCES account_table.cc checked_disk.cc command_codec.cc errors.cc event_table.cc glob.cc message_table.cc names.cc
    page_sums.cc page_token.cc
    reader.cc reader_accounts.cc reader_conversations.cc reader_events.cc reader_messages.cc request_digest.cc result.cc
    result_table.cc row_walk.cc schema.cc session_table.cc sqlite.cc state_copy.cc state_hash.cc state_inspection.cc
    state_machine.cc state_row.cc store.cc token.cc turn.cc
    turn_accounts.cc turn_events.cc turn_messages.cc turn_sweep.cc validate.cc vfs_file.cc wal_mover.cc written_again.cc
    access.cc access_tables.cc command.cc reader_access.cc turn_access.cc
    folding.cc reader_rooms.cc room_tables.cc search_index.cc search_query.cc turn_changes.cc turn_rooms.cc views.cc
    file_table.cc reader_files.cc turn_files.cc
    search_shards.cc search_words.cc unread_counter.cc
    file_names.cc task_table.cc turn_file_deletion.cc turn_tasks.cc
  DEPENDS parley_base parley_proto Boost::headers SQLiteCpp SQLite::SQLite3 PkgConfig::sodium PkgConfig::utf8proc)
# sqlite3.h declares the preupdate hook only if this macro is defined. Debian's SQLite is built with the hook.
target_compile_definitions(parley_chat PRIVATE SQLITE_ENABLE_PREUPDATE_HOOK)

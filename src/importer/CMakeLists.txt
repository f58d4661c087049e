parley_library(parley_importer
  SOURCES
    read_export.cc
    archive/archive.cc
    archive/folder_archive.cc
    archive/garbled_file_names.cc
    archive/json_records.cc
    archive/record_fields.cc
    archive/zip_archive.cc
    history/directory.cc
    history/expiry.cc
    history/history.cc
    history/message_limits.cc
    history/message_spool.cc
    history/names.cc
    history/text_splitting.cc
    mattermost/mattermost_attachment.cc
    mattermost/mattermost_export.cc
    mattermost/mattermost_post.cc
    model/report.cc
    parley/parley_export.cc
    parley/parley_message.cc
    slack/slack_export.cc
    slack/slack_files.cc
    slack/slack_message.cc
    slack/slack_people.cc
  DEPENDS parley_base fmt::fmt nlohmann_json::nlohmann_json)
target_link_libraries(parley_importer PRIVATE
  parley_chat_text parley_webhooks absl::time PkgConfig::utf8proc PkgConfig::zip SQLiteCpp SQLite3::SQLite3)

# The writer is a library of its own, so that programs that only read exports need not link the state machine.
parley_library(parley_import_writer
  SOURCES
    destination/destination.cc
    destination/dry_run.cc
    writer/accounts.cc
    writer/batch_sender.cc
    writer/file_copier.cc
    writer/member_writer.cc
    writer/message_writer.cc
    writer/placement.cc
    writer/write_history.cc
  DEPENDS parley_importer parley_chat parley_outbound PkgConfig::sodium)

# The names of emoji come from one of the web app's npm packages.
set(parley_emoji_table ${CMAKE_CURRENT_BINARY_DIR}/emoji_table.cc)
add_custom_command(
  OUTPUT ${parley_emoji_table}
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh packages
  COMMAND node ${PROJECT_SOURCE_DIR}/cmake/make_emoji_table.mjs ${parley_emoji_table}
  DEPENDS ${PROJECT_SOURCE_DIR}/cmake/make_emoji_table.mjs ${PROJECT_SOURCE_DIR}/web/package-lock.json
  COMMENT "Generating the table of emoji"
  VERBATIM)
set_source_files_properties(${parley_emoji_table} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

parley_library(parley_webhooks
  SOURCES
    incoming.cc json_escapes.cc outgoing.cc payload.cc request_signing.cc
    markdown/code_spans.cc markdown/emphasis.cc markdown/escaping.cc markdown/line.cc markdown/writer.cc
    slack/attachments.cc slack/blocks.cc slack/emoji.cc slack/json_fields.cc slack/mrkdwn.cc slack/references.cc
    slack/rich_text.cc ${parley_emoji_table}
  DEPENDS parley_base parley_base64 parley_outbound PkgConfig::sodium PkgConfig::utf8proc nlohmann_json::nlohmann_json
    fmt::fmt)

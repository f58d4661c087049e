parley_library(parley_webhooks
  SOURCES
    incoming.cc outgoing.cc payload.cc signing_secret.cc
    markdown/emphasis.cc markdown/escaping.cc markdown/line.cc markdown/writer.cc
    slack/attachments.cc slack/blocks.cc slack/json_fields.cc slack/mrkdwn.cc slack/references.cc slack/rich_text.cc
  DEPENDS parley_base parley_outbound PkgConfig::sodium PkgConfig::utf8proc nlohmann_json::nlohmann_json fmt::fmt)

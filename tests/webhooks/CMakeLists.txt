# The tests check the converted text with the node's own code for mentions. Compiling those few files here is much
# faster than building the whole service layer.
set(mention_sources chat/model/account_names.cc service/markdown/chat_dialect.cc service/markdown/inline_markup.cc
  service/markdown/mentions.cc)
list(TRANSFORM mention_sources PREPEND ${PROJECT_SOURCE_DIR}/src/)

parley_test(webhooks_test
  SOURCES emoji_test.cc incoming_test.cc markdown_test.cc mrkdwn_test.cc outgoing_test.cc ${mention_sources}
  DEPENDS parley_webhooks PkgConfig::md4c)

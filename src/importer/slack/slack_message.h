// Converts one message of a Slack export. The importer identifies a message by its `ts` field, a timestamp
// such as "1700000000.000200" that Slack keeps unique within a conversation.
#pragma once

#include <set>
#include <string>

#include "importer/history/history.h"
#include "importer/slack/slack_files.h"
#include "importer/slack/slack_people.h"

namespace parley::importer {

struct SlackChannel {
  ConversationId id;
  std::string slack_id;  // Such as "C024BE91L".
  std::set<std::string> pinned_keys;
};

// Adds the message to the history, or records in the report why it is skipped.
[[nodiscard]] Status add_slack_message(const Json& record, const SlackChannel& channel,
                                       const SlackFolders& folders, SlackPeople& people, History& history);

}  // namespace parley::importer

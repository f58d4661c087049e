// Converts one post of a Mattermost export, with the replies that are nested in it.
#pragma once

#include <string>
#include <string_view>

#include "importer/archive/archive.h"
#include "importer/archive/record_fields.h"
#include "importer/history/history.h"

namespace parley::importer {

struct PostContext {
  const Archive& archive;
  std::string root;  // The archive's folder that holds the JSON Lines file.
  ConversationId conversation;
  std::string team;  // The team in which links such as "~town-square" are looked up.
};

// Several teams can have a channel with the same name, so a channel's key includes its team.
[[nodiscard]] std::string mattermost_channel_key(std::string_view team, std::string_view name);

// Adds the post and its replies to the history, or records in the report why they are skipped.
[[nodiscard]] Status add_mattermost_thread(const Json& post, const PostContext& context, History& history);

}  // namespace parley::importer

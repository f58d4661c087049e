// SlackPeople finds the people and bots that a Slack export refers to, and adds those that are missing from
// the export's list of users. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/archive/archive.h"
#include "importer/archive/record_fields.h"
#include "importer/history/directory.h"

namespace parley::importer {

// Slack's built-in bot, which exports usually omit from the list of users.
inline constexpr std::string_view kSlackbotId = "USLACKBOT";

class SlackPeople {
 public:
  // `day_files` are the paths of all files with messages. Add the listed users to `directory` before
  // calling the other functions.
  SlackPeople(const Archive& archive, std::vector<std::string_view> day_files, Directory& directory);

  // Returns the user with this id. If the export does not list that user, adds a disabled account.
  PersonId find_or_add_user(const std::string& id);
  // Returns the message's author, and adds the author if necessary. An integration, such as a bridge to
  // another chat, can post under many names. Each name other than that of the integration's bot gets its own
  // account, unless the message has a `user` or the bot is a member of `conversation`.
  PersonId find_or_add_author(const Json& message, ConversationId conversation);

 private:
  struct Profile {
    std::string name;
    std::string real_name;
  };

  // Returns the user or the integration that sent the message.
  PersonId find_or_add_sender(const Json& message);
  const std::map<std::string, Profile>& unlisted_profiles();

  const Archive& archive_;
  std::vector<std::string_view> day_files_;
  Directory& directory_;
  std::optional<std::map<std::string, Profile>> unlisted_profiles_;  // By user id.
};

}  // namespace parley::importer

#include "importer/slack/slack_people.h"

#include <tuple>
#include <utility>

#include "chat/model/account_names.h"
#include "importer/archive/json_records.h"

namespace parley::importer {

SlackPeople::SlackPeople(const Archive& archive, std::vector<std::string_view> day_files,
                         Directory& directory)
    : archive_(archive), day_files_(std::move(day_files)), directory_(directory) {}

PersonId SlackPeople::find_or_add_user(const std::string& id) {
  if (const PersonId known = directory_.find_person(id); !known.is_none()) {
    return known;
  }
  if (id == kSlackbotId) {
    return directory_.add_person({.key = id, .name = "slackbot", .is_bot = true}, Role::unlisted);
  }
  const auto& profiles = unlisted_profiles();
  const auto profile = profiles.find(id);
  if (profile == profiles.end()) {
    return directory_.find_or_add_person(id);
  }
  return directory_.add_person(
      {.key = id, .name = profile->second.name, .display_name = profile->second.real_name}, Role::unlisted);
}

PersonId SlackPeople::find_or_add_author(const Json& message, ConversationId conversation) {
  const PersonId sender = find_or_add_sender(message);
  const Person& bot = directory_.at(sender);
  const std::string name = text_member(message, "username");
  // If the integration's bot is a member of the conversation, keep the bot as the author. History::add()
  // would move a non-member's message from a direct conversation into a separate room.
  if (name.empty() || bot.key != text_member(message, "bot_id") ||
      directory_.at(conversation).members.contains(sender)) {
    return sender;
  }
  // Use the integration's bot if the message was posted under that bot's name. The exception is a bot that an
  // earlier import created with a different profile (`has_changed`). Its account may belong to another of the
  // integration's names, so `name` gets a separate account.
  if (chat::fold_name(name) == chat::fold_name(bot.display_name) && !bot.has_changed) {
    return sender;
  }
  return directory_.add_person(
      {.key = bot.key + ":" + name, .name = name, .is_bot = true, .integration_key = bot.key},
      Role::unlisted);
}

PersonId SlackPeople::find_or_add_sender(const Json& message) {
  const std::string user =
      first_of({text_member(message, "user"), text_member(member(message, "comment"), "user"),
                text_member(member(message, "file"), "user")});
  const std::string bot_name =
      first_of({text_member(member(message, "bot_profile"), "name"), text_member(message, "username")});
  const std::string key =
      first_of({user, text_member(message, "bot_id"), bot_name.empty() ? "" : "bot:" + bot_name});
  if (key.empty() || !directory_.find_person(key).is_none()) {
    return directory_.find_or_add_person(key);
  }
  const Json& profile = member(message, "user_profile");
  const bool is_bot = user.empty() || key == kSlackbotId || member(message, "bot_profile").is_object();
  if (!is_bot && bot_name.empty() && !profile.is_object()) {
    return find_or_add_user(user);
  }
  return directory_.add_person(
      {.key = key,
       .name = key == kSlackbotId ? "slackbot" : first_of({text_member(profile, "name"), bot_name}),
       .display_name = first_of({text_member(profile, "real_name"), bot_name}),
       .is_bot = is_bot},
      Role::unlisted);
}

// The profile of a person from another organization appears only in that person's messages. The account's
// name is needed sooner, because earlier messages can mention the person. The first call therefore makes an
// extra pass over the messages. An export that lists all its people never needs that pass.
const std::map<std::string, SlackPeople::Profile>& SlackPeople::unlisted_profiles() {
  if (!unlisted_profiles_) {
    std::map<std::string, Profile> profiles;
    // The main pass over the same files reports any error.
    std::ignore = for_each_record_in_files(archive_, day_files_, [&](const Json& message) {
      const std::string user = text_member(message, "user");
      if (const Json& profile = member(message, "user_profile");
          profile.is_object() && !user.empty() && directory_.find_person(user).is_none()) {
        profiles.try_emplace(user, Profile{text_member(profile, "name"), text_member(profile, "real_name")});
      }
      return Status();
    });
    unlisted_profiles_ = std::move(profiles);
  }
  return *unlisted_profiles_;
}

}  // namespace parley::importer

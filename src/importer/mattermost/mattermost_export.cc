#include "importer/mattermost/mattermost_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "chat/model/account_names.h"
#include "importer/archive/json_records.h"
#include "importer/mattermost/mattermost_post.h"
#include "webhooks/slack/emoji.h"

namespace parley::importer {
namespace {

Status check_version_record(const Json& record) {
  if (text_member(record, "type") != "version") {
    return std::unexpected(R"(the first record must have the type "version" in a Mattermost bulk export)");
  }
  if (integer_member(record, "version") != 1) {
    return std::unexpected(
        fmt::format("the export has version {} of Mattermost's format, but Parley reads only version 1",
                    text_member(record, "version")));
  }
  return {};
}

Role mattermost_role_of(const Json& user) {
  const std::string roles = text_member(user, "roles");
  if (roles.contains("system_guest")) {
    return Role::guest;
  }
  return roles.contains("system_admin") ? Role::admin : Role::member;
}

class MattermostExportReader {
 public:
  MattermostExportReader(const Archive& archive, std::string_view root, History& history)
      : archive_(archive), root_(root), history_(history) {}

  [[nodiscard]] bool has_records() const { return has_records_; }

  Status add_record(const Json& record) {
    if (!std::exchange(has_records_, true)) {
      return check_version_record(record);
    }
    const std::string type = text_member(record, "type");
    const Json& content = member(record, type.c_str());
    if (type == "post" || type == "direct_post") {
      return add_thread(content, type == "direct_post");
    }
    if (type == "user" || type == "bot") {
      return add_user(content, type == "bot");
    }
    if (type == "channel") {
      return add_channel(content);
    }
    if (type == "team") {
      teams_[text_member(content, "name")].is_open = flag_member(content, "allow_open_invite");
    } else if (type == "direct_channel") {
      add_direct_channel(content);
    } else if (type == "emoji" || type == "role" || type == "scheme") {
      history_.report().add(Reason::unsupported, type == "emoji" ? "custom emoji" : "permission " + type);
    } else {
      history_.report().add(Reason::unknown_type, first_of({type, "(no type)"}));
    }
    return {};
  }

  // Makes the rooms of a closed team private, unless all of the export's enabled users, apart from bots, are
  // in that team. A team is closed if joining it requires an invitation. In Mattermost, a public channel is
  // public only within its team. Parley has no teams, so a public room would also be open to people outside
  // the team.
  void hide_rooms_of_closed_teams() {
    Directory& directory = history_.directory();
    for (const auto& [name, team] : teams_) {
      const auto is_outsider = [&team](const Person& person) {
        return !person.is_disabled && !person.is_bot && !team.member_keys.contains(person.key);
      };
      if (!team.is_open && std::ranges::any_of(directory.people(), is_outsider)) {
        std::ranges::for_each(team.rooms, [&](ConversationId room) { directory.make_private(room); });
      }
    }
  }

 private:
  struct Team {
    bool is_open = false;  // Whether any user may join without an invitation.
    std::set<std::string> member_keys;
    std::vector<ConversationId> rooms;
  };

  Status add_channel(const Json& channel) {
    const std::string team = text_member(channel, "team");
    const std::string name = text_member(channel, "name");
    if (name.empty()) {
      return std::unexpected(R"(the channel has no "name")");
    }
    const bool is_public = text_member(channel, "type") == "O";
    const ConversationId room = history_.directory().add_room(
        {.key = mattermost_channel_key(team, name),
         .kind = is_public ? ConversationKind::public_room : ConversationKind::private_room,
         .name = first_of({text_member(channel, "display_name"), name}),
         .topic = webhooks::replace_shortcodes(
             join_topic(text_member(channel, "header"), text_member(channel, "purpose"))),
         .is_archived = integer_member(channel, "deleted_at") != 0},
        teams_.size() > 1 ? team : "");
    teams_[team].rooms.push_back(room);
    return {};
  }

  // Returns the user's email address for Person::identity. An export has no user ids, and a user name can
  // change or pass to another person. The email address is more stable. If an edited export repeats an
  // address, only the first user is identified by it.
  std::string identity_of(const Json& user) {
    std::string email = chat::fold_name(text_member(user, "email"));
    return emails_.insert(email).second ? email : "";
  }

  Status add_user(const Json& user, bool is_bot) {
    const std::string name = text_member(user, "username");
    if (name.empty()) {
      return std::unexpected(R"(the user has no "username")");
    }
    Directory& directory = history_.directory();
    const std::string full_name =
        to_one_line(text_member(user, "first_name") + " " + text_member(user, "last_name"));
    const PersonId person = directory.add_person(
        {.key = name,
         .name = name,
         .display_name =
             first_of({full_name, text_member(user, "display_name"), text_member(user, "nickname")}),
         .about = first_of({text_member(user, "position"), text_member(user, "description")}),
         .is_bot = is_bot,
         .is_disabled = integer_member(user, "delete_at") != 0,
         .identity = identity_of(user)},
        mattermost_role_of(user));
    if (!text_member(user, "profile_image").empty()) {
      history_.report().add(Reason::unsupported, "profile picture");
    }
    for (const Json& team : list_member(user, "teams")) {
      teams_[text_member(team, "name")].member_keys.insert(name);
      for (const Json& membership : list_member(team, "channels")) {
        const ConversationId room = directory.find_conversation(
            mattermost_channel_key(text_member(team, "name"), text_member(membership, "name")));
        if (room.is_none()) {
          history_.report().add(Reason::unsupported, "membership of a channel that is not in the export");
        } else {
          directory.add_member(room, person, text_member(membership, "roles").contains("channel_admin"));
        }
      }
    }
    return {};
  }

  void add_direct_channel(const Json& channel) {
    // Older versions of Mattermost write `members`, and newer ones write `participants`.
    std::vector<std::string> names = strings_member(channel, "members");
    for (const Json& participant : list_member(channel, "participants")) {
      names.push_back(text_member(participant, "username"));
    }
    history_.directory().find_or_add_conversation_of(names);
    if (!text_member(channel, "header").empty()) {
      history_.report().add(Reason::unsupported, "header of a direct conversation");
    }
  }

  Status add_thread(const Json& post, bool is_direct) {
    Directory& directory = history_.directory();
    const std::string team = text_member(post, "team");
    const std::string channel = mattermost_channel_key(team, text_member(post, "channel"));
    const ConversationId conversation =
        is_direct ? directory.find_or_add_conversation_of(strings_member(post, "channel_members"))
                  : directory.find_conversation(channel);
    if (conversation.is_none()) {
      history_.report().add(Reason::unlisted_conversation, is_direct ? "a direct conversation" : channel,
                            1 + list_member(post, "replies").size());
      return {};
    }
    // A direct post has no team. Its links to channels are unambiguous only if the export has a single team.
    const bool has_implied_team = is_direct && teams_.size() == 1;
    return add_mattermost_thread(
        post, {archive_, root_, conversation, has_implied_team ? teams_.begin()->first : team}, history_);
  }

  const Archive& archive_;
  const std::string root_;
  History& history_;
  bool has_records_ = false;
  std::set<std::string> emails_;
  std::map<std::string, Team> teams_;  // By name.
};

}  // namespace

Status read_mattermost_export(const Archive& archive, const std::string& path, History& history) {
  history.directory().set_message_keys_name_authors();
  MattermostExportReader reader(archive, folder_of(path), history);
  Status done = for_each_record(archive, path, [&](const Json& record) { return reader.add_record(record); });
  if (done && !reader.has_records()) {
    return std::unexpected(path + ": the file has no records");
  }
  reader.hide_rooms_of_closed_teams();
  history.report_unattached_files(archive, folder_of(path),
                                  [](const std::string& file) { return file.starts_with("data/"); });
  return done;
}

}  // namespace parley::importer

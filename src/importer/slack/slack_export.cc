#include "importer/slack/slack_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "base/text/ascii.h"
#include "chat/model/account_names.h"
#include "importer/archive/garbled_file_names.h"
#include "importer/archive/json_records.h"
#include "importer/slack/slack_message.h"
#include "webhooks/slack/references.h"

namespace parley::importer {
namespace {

struct ConversationList {
  std::string_view file_name;
  ConversationKind kind;
};

constexpr auto kUserLists = std::to_array<std::string_view>({"users.json", "org_users.json"});
constexpr auto kConversationLists =
    std::to_array<ConversationList>({{"channels.json", ConversationKind::public_room},
                                     {"groups.json", ConversationKind::private_room},
                                     {"mpims.json", ConversationKind::group},
                                     {"dms.json", ConversationKind::direct}});

bool is_day_file(std::string_view name) {
  return std::ranges::equal(name, std::string_view("0000-00-00.json"), [](char actual, char pattern) {
    return pattern == '0' ? base::is_ascii_digit(actual) : actual == pattern;
  });
}

Role slack_role_of(const Json& user) {
  if (flag_member(user, "is_restricted") || flag_member(user, "is_ultra_restricted") ||
      flag_member(user, "is_stranger")) {
    return Role::guest;
  }
  return flag_member(user, "is_admin") || flag_member(user, "is_owner") ? Role::admin : Role::member;
}

class SlackExportReader {
 public:
  SlackExportReader(const Archive& archive, std::string root, History& history)
      : archive_(archive),
        root_(std::move(root)),
        history_(history),
        day_files_(find_day_files()),
        people_(archive, all_day_files(), history.directory()) {}

  Status read() {
    if (std::ranges::none_of(kUserLists, [this](std::string_view name) { return has_list(name); })) {
      return std::unexpected(root_ + "users.json is missing, so this Slack export is incomplete");
    }
    if (std::ranges::none_of(kConversationLists,
                             [this](const auto& list) { return has_list(list.file_name); })) {
      return std::unexpected(root_ + "channels.json is missing, so this Slack export is incomplete");
    }
    if (Status done = read_users(); !done) {
      return done;
    }
    for (const ConversationList& list : kConversationLists) {
      const auto add = [&](const Json& channel) { return add_conversation(channel, list.kind); };
      if (Status done = read_list(list.file_name, add); !done) {
        return done;
      }
    }
    for (const auto& [folder, paths] : day_files_) {
      if (Status done = read_day_files(folder, paths); !done) {
        return done;
      }
    }
    history_.report_unattached_files(archive_, root_, is_slack_attachment);
    return {};
  }

 private:
  [[nodiscard]] bool has_list(std::string_view name) const {
    return archive_.entries().contains(root_ + std::string(name));
  }

  [[nodiscard]] Status read_list(std::string_view name, const RecordVisitor& add) const {
    if (!has_list(name)) {
      return {};
    }
    return for_each_record(archive_, root_ + std::string(name), [&](const Json& record) {
      return text_member(record, "id").empty() ? std::unexpected(R"(the entry has no "id")") : add(record);
    });
  }

  // First adds the users whose names are already valid account names, and then the other users. The order
  // matters because an invalid name such as "björn" is converted to "bjorn". The user "björn" must not take
  // that account name away from a user who is really called "bjorn".
  Status read_users() {
    for (const bool wants_valid_names : {true, false}) {
      for (const std::string_view list : kUserLists) {
        Status done = read_list(list, [&](const Json& user) {
          if (chat::is_valid_name(text_member(user, "name")) == wants_valid_names) {
            add_user(user);
          }
          return Status();
        });
        if (!done) {
          return done;
        }
      }
    }
    return {};
  }

  void add_user(const Json& user) {
    const Json& profile = member(user, "profile");
    history_.directory().add_person(
        {.key = text_member(user, "id"),
         .name = text_member(user, "name"),
         .display_name = first_of({text_member(profile, "real_name"), text_member(user, "real_name"),
                                   text_member(profile, "display_name")}),
         .about = text_member(profile, "title"),
         .is_bot = flag_member(user, "is_bot") || text_member(user, "id") == kSlackbotId,
         .is_disabled = flag_member(user, "deleted")},
        slack_role_of(user));
    if (!text_member(profile, "image_original").empty()) {
      history_.report().add(Reason::unsupported, "profile picture");
    }
  }

  ConversationId add_room(const Json& channel, ConversationKind kind) {
    Directory& directory = history_.directory();
    const ConversationId room = directory.add_room(
        {.key = text_member(channel, "id"),
         .kind = flag_member(channel, "is_private") ? ConversationKind::private_room : kind,
         .name = text_member(channel, "name"),
         .topic = webhooks::decode_text(join_topic(text_member(member(channel, "topic"), "value"),
                                                   text_member(member(channel, "purpose"), "value"))),
         .is_archived = flag_member(channel, "is_archived")});
    for (const std::string& user : strings_member(channel, "members")) {
      directory.add_member(room, people_.find_or_add_user(user), user == text_member(channel, "creator"));
    }
    return room;
  }

  ConversationId add_direct_conversation(const Json& channel) {
    const std::vector<std::string> members = strings_member(channel, "members");
    for (const std::string& user : members) {
      people_.find_or_add_user(user);
    }
    return history_.directory().find_or_add_conversation_of(members);
  }

  Status add_conversation(const Json& channel, ConversationKind kind) {
    const bool is_room = (kind == ConversationKind::public_room || kind == ConversationKind::private_room) &&
                         !flag_member(channel, "is_im") && !flag_member(channel, "is_mpim");
    SlackChannel added{.id = is_room ? add_room(channel, kind) : add_direct_conversation(channel),
                       .slack_id = text_member(channel, "id")};
    if (added.id.is_none()) {
      return {};
    }
    for (const Json& pin : list_member(channel, "pins")) {
      added.pinned_keys.insert(text_member(pin, "id"));
    }
    // The export keeps each conversation's messages in a folder. That folder is named after the conversation,
    // or after the conversation's id if the conversation has no name.
    const std::string name = first_of({text_member(channel, "name"), text_member(channel, "id")});
    bool has_folder = false;
    for (const std::string& unpacked_name : possible_unpacked_names(name)) {
      const auto folder = normalize_path(unpacked_name);
      if (!folder) {
        return std::unexpected(folder.error());
      }
      has_folder = has_folder || archive_.find_starting_with(root_ + *folder + "/");
      // Fail if two conversations map to the same folder. A guess could put private messages into a public
      // room.
      const SlackChannel& owner = channels_by_folder_.try_emplace(root_ + *folder + "/", added).first->second;
      if (owner.id != added.id) {
        return std::unexpected(
            fmt::format("the conversations {} and {} are both named {}, so their messages cannot be told "
                        "apart; rename one of them in Slack and export again",
                        owner.slack_id, added.slack_id, name));
      }
    }
    if (is_room && !has_folder) {
      history_.report().add(Reason::missing_folder, history_.directory().title(added.id));
    }
    return {};
  }

  // Returns the paths of the files with messages, by folder. Adds any other file to the import's report as
  // unsupported, unless the file is an attachment or one of the export's lists of users and conversations.
  std::map<std::string_view, std::vector<std::string_view>> find_day_files() {
    std::map<std::string_view, std::vector<std::string_view>> by_folder;
    for (const auto& [path, entry] : archive_.entries()) {
      if (!path.starts_with(root_)) {
        history_.report().add(Reason::unsupported,
                              "the file " + path + ", which is outside the export's folder");
        continue;
      }
      const std::string_view relative = std::string_view(path).substr(root_.size());
      if (is_slack_list(relative) || is_slack_attachment(relative)) {
        continue;
      }
      if (is_day_file(file_name_of(path))) {
        by_folder[folder_of(path)].emplace_back(path);
      } else {
        history_.report().add(Reason::unsupported, "the file " + std::string(relative));
      }
    }
    return by_folder;
  }

  [[nodiscard]] std::vector<std::string_view> all_day_files() const {
    std::vector<std::string_view> all;
    for (const auto& [folder, paths] : day_files_) {
      all.append_range(paths);
    }
    return all;
  }

  Status read_day_files(std::string_view folder, const std::vector<std::string_view>& paths) {
    const auto channel = channels_by_folder_.find(folder);
    const SlackFolders folders{archive_, root_, std::string(folder)};
    return for_each_record_in_files(archive_, paths, [&](const Json& record) {
      if (channel == channels_by_folder_.end()) {
        history_.report().add(Reason::unlisted_conversation, folder.substr(root_.size()));
        return Status();
      }
      return add_slack_message(record, channel->second, folders, people_, history_);
    });
  }

  const Archive& archive_;
  const std::string root_;
  History& history_;
  const std::map<std::string_view, std::vector<std::string_view>> day_files_;  // By folder.
  SlackPeople people_;
  std::map<std::string, SlackChannel, std::less<>> channels_by_folder_;
};

}  // namespace

bool is_slack_list(std::string_view file_name) {
  return std::ranges::count(kUserLists, file_name) > 0 ||
         std::ranges::count(kConversationLists, file_name, &ConversationList::file_name) > 0;
}

Status read_slack_export(const Archive& archive, const std::string& root, History& history) {
  return SlackExportReader(archive, root, history).read();
}

}  // namespace parley::importer

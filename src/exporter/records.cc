#include "exporter/records.h"

#include <absl/time/time.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>

#include "base/hex.h"

namespace parley::exporter {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kFormatVersion = 1;

std::string id_text(auto id) { return std::to_string(id.value()); }

std::string time_text(std::int64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
}

Json id_list(const std::vector<chat::AccountId>& ids) {
  Json list = Json::array();
  for (const chat::AccountId id : ids) {
    list.push_back(id_text(id));
  }
  return list;
}

// The format leaves out an optional key whose value is false or empty.
void set_flag(Json& object, const char* key, bool value) {
  if (value) {
    object[key] = true;
  }
}

void set_text(Json& object, const char* key, const std::string& value) {
  if (!value.empty()) {
    object[key] = value;
  }
}

void set_id(Json& object, const char* key, auto id) {
  if (!id.is_none()) {
    object[key] = id_text(id);
  }
}

// `indent` is the number of spaces for each level, or -1 to write a single line.
std::string json_text(const Json& object, int indent = -1) {
  return object.dump(indent, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace) + "\n";
}

Json file_json(const chat::File& file, const FilePaths& paths) {
  Json object;
  object["id"] = id_text(file.id);
  object["name"] = file.metadata.name;
  object["mediaType"] = file.metadata.media_type;
  object["sizeBytes"] = file.metadata.size_bytes;
  if (const auto path = paths.find(file.id); path != paths.end()) {
    object["path"] = path->second;
  }
  return object;
}

const char* status_text(const chat::FullAccount& account) {
  if (!account.profile.is_alive) {
    return "deleted";
  }
  return account.standing == chat::Standing::disabled ? "disabled" : "active";
}

const char* kind_text(const std::optional<chat::Room>& room) {
  if (!room) {
    return "direct";
  }
  if (room->is_group()) {
    return "group";
  }
  return room->by_invitation ? "private" : "public";
}

void add_room_keys(Json& record, const chat::Room& room) {
  if (room.is_group()) {
    record["createdFor"] = id_list(room.group_accounts);
    return;
  }
  record["name"] = room.name;
  set_text(record, "topic", room.topic);
  set_flag(record, "archived", room.is_archived);
  set_flag(record, "hidesPast", room.hides_past);
  set_flag(record, "default", room.is_default);
}

void add_detail_keys(Json& record, const chat::MessageDetails& details) {
  if (details.edited_at_unix_ms != 0) {
    record["editedAt"] = time_text(details.edited_at_unix_ms);
  }
  set_flag(record, "retracted", details.is_retracted);
  set_flag(record, "pinned", details.is_pinned);
  set_id(record, "threadId", details.thread_id);
  set_flag(record, "alsoInConversation", !details.thread_id.is_none() && !details.is_thread_only);
  for (const chat::Reaction& reaction : details.reactions) {
    Json& object = record["reactions"].emplace_back();
    object["emoji"] = reaction.emoji;
    object["personIds"] = id_list(reaction.accounts);
  }
}

}  // namespace

std::vector<chat::File> files_of(const chat::FullAccount& account) {
  return account.picture ? std::vector{*account.picture} : std::vector<chat::File>();
}

std::vector<chat::File> files_of(const chat::FullConversation& conversation) {
  return conversation.picture ? std::vector{*conversation.picture} : std::vector<chat::File>();
}

std::vector<chat::File> files_of(const chat::FullMessage& full) {
  std::vector<chat::File> files;
  if (full.message.details) {
    std::ranges::remove_copy_if(full.message.details->files, std::back_inserter(files),
                                &chat::File::is_deleted);
  }
  return files;
}

std::string to_record(const chat::FullAccount& account, const FilePaths& paths) {
  Json record;
  record["id"] = id_text(account.id);
  record["name"] = account.profile.name;
  record["status"] = status_text(account);
  record["createdAt"] = time_text(account.created_at_unix_ms);
  set_text(record, "displayName", account.profile.display_name);
  set_text(record, "about", account.profile.about);
  set_flag(record, "admin", account.standing == chat::Standing::admin);
  set_flag(record, "bot", account.profile.is_bot);
  if (account.picture) {
    record["picture"] = file_json(*account.picture, paths);
  }
  return json_text(record);
}

std::string to_record(const chat::FullConversation& conversation, const FilePaths& paths) {
  Json record;
  record["id"] = id_text(conversation.id);
  record["kind"] = kind_text(conversation.room);
  if (conversation.room) {
    add_room_keys(record, *conversation.room);
  }
  if (conversation.picture) {
    record["picture"] = file_json(*conversation.picture, paths);
  }
  record["members"] = Json::array();
  for (const chat::RoomMembership& member : conversation.members) {
    Json& object = record["members"].emplace_back();
    object["personId"] = id_text(member.account);
    set_flag(object, "owner", member.is_owner);
    set_id(object, "visibleAfter", member.visible_after);
  }
  return json_text(record);
}

std::string to_record(const chat::FullMessage& full, const FilePaths& paths) {
  const chat::Message& message = full.message;
  Json record;
  record["id"] = id_text(message.id);
  record["conversationId"] = id_text(message.conversation);
  record["authorId"] = id_text(message.sender);
  record["sentAt"] = time_text(message.sent_at_unix_ms);
  record["text"] = message.body;
  set_id(record, "quotedId", full.quoted);
  set_id(record, "hiddenFrom", full.hidden_from);
  if (message.details) {
    add_detail_keys(record, *message.details);
  }
  for (const chat::EarlierText& earlier : full.earlier_texts) {
    Json& object = record["earlierTexts"].emplace_back();
    object["writtenAt"] = time_text(earlier.written_at_unix_ms);
    object["text"] = earlier.body;
  }
  for (const chat::File& file : files_of(full)) {
    record["files"].push_back(file_json(file, paths));
  }
  return json_text(record);
}

std::string to_manifest(const backup::Contents& backup, const std::string& chat_name,
                        const RecordCounts& counts) {
  Json manifest;
  manifest["version"] = kFormatVersion;
  set_text(manifest, "chatName", chat_name);
  manifest["clusterId"] = base::to_string(backup.cluster_id);
  manifest["position"] = id_text(backup.position);
  manifest["copiedAt"] = time_text(static_cast<std::int64_t>(backup.created_unix_ms));
  manifest["people"] = counts.people;
  manifest["conversations"] = counts.conversations;
  manifest["messages"] = counts.messages;
  return json_text(manifest, 2);
}

}  // namespace parley::exporter

#include "importer/parley/parley_message.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <utility>

#include "base/limits.h"
#include "importer/history/message_limits.h"

namespace parley::importer {
namespace {

// Returns the RFC 3339 time in the member `name`, in microseconds.
Result<std::int64_t> time_member(const Json& record, const char* name) {
  absl::Time time;
  const bool is_parsed = absl::ParseTime(absl::RFC3339_full, text_member(record, name), &time, nullptr);
  if (!is_parsed || time < absl::UnixEpoch() || time >= absl::FromUnixSeconds(kEndOfUnixTime_s)) {
    return std::unexpected(
        fmt::format(R"("{}" must be a time from 1970 to 9999, such as 2026-01-31T09:30:00.000Z)", name));
  }
  return absl::ToUnixMicros(time);
}

Status add_parley_files(Message& message, const Json& record, const ParleyMessageContext& context,
                        Report& report) {
  for (const Json& file : list_member(record, "files")) {
    auto found = find_parley_file(file, context);
    if (!found) {
      return std::unexpected(found.error());
    }
    if (found->archive_path.empty()) {
      note_skipped_file(message, found->name, Reason::missing_file, report);
    } else {
      message.files.push_back(*std::move(found));
    }
  }
  return {};
}

Result<MessageExtras> parley_extras_of(const Json& record, const Directory& directory) {
  const std::string hidden_from = text_member(record, "hiddenFrom");
  MessageExtras extras{.quoted_key = text_member(record, "quotedId"),
                       .is_retracted = flag_member(record, "retracted"),
                       .hidden_from = hidden_from.empty() ? PersonId() : directory.find_person(hidden_from)};
  for (const Json& earlier : list_member(record, "earlierTexts")) {
    const auto written_at = time_member(earlier, "writtenAt");
    if (!written_at) {
      return std::unexpected(written_at.error());
    }
    extras.earlier_texts.push_back({text_member(earlier, "text"), *written_at});
    if (extras.earlier_texts.size() > base::kMaxEdits ||
        extras.earlier_texts.back().text.size() > base::kMaxBodyBytes) {
      return std::unexpected(R"("earlierTexts" may have at most 20 texts of at most 16,384 bytes each)");
    }
  }
  return extras;
}

Result<Message> to_parley_message(const Json& record, ConversationId conversation, Directory& directory) {
  const auto position = parse_digits(text_member(record, "id"));
  if (!position) {
    return std::unexpected(R"(a message's "id" must consist of decimal digits)");
  }
  const auto sent_at = time_member(record, "sentAt");
  const auto edited_at =
      member(record, "editedAt").is_null() ? Result<std::int64_t>(0) : time_member(record, "editedAt");
  if (!sent_at || !edited_at) {
    return std::unexpected(sent_at ? edited_at.error() : sent_at.error());
  }
  const std::string thread = text_member(record, "threadId");
  Message message{.conversation = conversation,
                  .key = text_member(record, "id"),
                  .author = directory.find_or_add_person(text_member(record, "authorId")),
                  .sequence = *position,
                  .sent_at_unix_us = *sent_at,
                  .edited_at_unix_us = *edited_at,
                  .text = text_member(record, "text"),
                  .thread_key = thread,
                  .is_also_in_conversation = !thread.empty() && flag_member(record, "alsoInConversation"),
                  .is_pinned = flag_member(record, "pinned")};
  for (const Json& reaction : list_member(record, "reactions")) {
    if (const Status checked = check_arrays(reaction, {"personIds"}); !checked) {
      return std::unexpected(checked.error());
    }
    for (const std::string& person : strings_member(reaction, "personIds")) {
      message.reactions[text_member(reaction, "emoji")].insert(directory.find_or_add_person(person));
    }
  }
  return message;
}

}  // namespace

Result<File> find_parley_file(const Json& file_object, const ParleyMessageContext& context) {
  File file{.name = text_member(file_object, "name"), .media_type = text_member(file_object, "mediaType")};
  if (file.media_type.size() > base::kMaxFileNameBytes) {
    return std::unexpected(R"("mediaType" may have at most 255 bytes)");
  }
  const auto path = normalize_path(text_member(file_object, "path"));
  if (!path) {
    return std::unexpected(path.error());
  }
  if (path->empty()) {
    return file;
  }
  const auto found = context.archive.entries().find(context.root + *path);
  if (found == context.archive.entries().end()) {
    return std::unexpected(*path + " is missing; get a complete copy of the export");
  }
  file.archive_path = found->first;
  file.size_bytes = found->second.size_bytes;
  if (const std::int64_t expected = integer_member(file_object, "sizeBytes");
      std::cmp_not_equal(expected, file.size_bytes)) {
    return std::unexpected(
        fmt::format("{} has {} bytes, but its record says {}", *path, file.size_bytes, expected));
  }
  return file;
}

Status add_parley_message(const Json& record, const ParleyMessageContext& context, History& history) {
  if (Status checked = check_arrays(record, {"reactions", "files", "earlierTexts"}); !checked) {
    return checked;
  }
  const std::string conversation_key = text_member(record, "conversationId");
  const auto conversation = context.conversations.find(conversation_key);
  if (conversation == context.conversations.end()) {
    return std::unexpected(
        fmt::format(R"(the conversation "{}" is not listed in conversations.jsonl)", conversation_key));
  }
  auto message = to_parley_message(record, conversation->second, history.directory());
  if (!message) {
    return std::unexpected(message.error());
  }
  if (Status attached = add_parley_files(*message, record, context, history.report()); !attached) {
    return attached;
  }
  auto extras = parley_extras_of(record, history.directory());
  if (!extras) {
    return std::unexpected(extras.error());
  }
  message->extras = *std::move(extras);
  const auto added = history.add(*std::move(message));
  return added ? Status() : std::unexpected(added.error());
}

}  // namespace parley::importer

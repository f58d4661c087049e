#include "importer/history/message_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/model/text_normalization.h"
#include "importer/history/names.h"
#include "importer/history/text_splitting.h"
#include "webhooks/markdown/writer.h"

namespace parley::importer {
namespace {

void fit_files(Message& message, Report& report) {
  for (File& file : std::exchange(message.files, {})) {
    if (file.size_bytes > base::kMaxFileBytes) {
      note_skipped_file(message, file.name, Reason::file_too_large, report);
      continue;
    }
    if (std::string name = to_file_name(file.name); name != file.name) {
      report.add(Reason::file_renamed, fmt::format("{} -> {}", file.name, name));
      file.name = std::move(name);
    }
    message.files.push_back(std::move(file));
  }
}

// If there are too many reactions, keeps those with the most popular emoji.
void fit_reactions(Message& message, std::string_view conversation, Report& report) {
  std::multimap<std::size_t, std::string, std::greater<>> emoji_by_count;
  const auto reactions = std::exchange(message.reactions, {});
  for (const auto& [emoji, people] : reactions) {
    emoji_by_count.emplace(people.size(), emoji);
  }
  std::size_t kept = 0;
  for (const auto& [count, emoji] : emoji_by_count) {
    const auto normalized = chat::check_emoji(emoji);
    if (!normalized) {
      report.add(Reason::unknown_emoji, emoji, count);
      continue;
    }
    const bool has_space_for_emoji = message.reactions.size() < base::kMaxEmojis;
    for (const PersonId person : reactions.at(emoji)) {
      if (has_space_for_emoji && kept < base::kMaxReactions) {
        message.reactions[*normalized].insert(person);
        ++kept;
      } else {
        report.add(Reason::too_many_reactions, conversation);
      }
    }
  }
}

// Replaces `text` with `corrected_text`, unless either of the two is too long for one message. Each part of a
// split message has its own key. If the two texts were split differently, a repeated import could add a part
// whose text is already imported.
void apply_correction(Message& message) {
  std::string corrected = std::exchange(message.corrected_text, {});
  if (!corrected.empty() && std::max(corrected.size(), message.text.size()) <= base::kMaxBodyBytes) {
    message.text = std::move(corrected);
  }
}

void add_continuation(std::vector<Message>& parts) {
  const Message& first = parts.front();
  parts.push_back({.conversation = first.conversation,
                   .key = fmt::format("{}+{}", first.key, parts.size()),
                   .author = first.author,
                   .sequence = first.sequence,
                   .sent_at_unix_us = first.sent_at_unix_us,
                   .edited_at_unix_us = first.edited_at_unix_us,
                   .thread_key = first.thread_key,
                   .is_also_in_conversation = first.is_also_in_conversation,
                   .extras = {.hidden_from = first.extras.hidden_from},
                   .absent_thread_key = first.absent_thread_key});
}

}  // namespace

void append_line(Message& message, const std::string& line) {
  message.text += (message.text.empty() ? "" : "\n") + line;
  if (!message.corrected_text.empty()) {
    message.corrected_text += "\n" + line;
  }
}

void note_skipped_file(Message& message, std::string_view file_name, Reason reason, Report& report) {
  report.add(reason, file_name.empty() ? "(no name)" : file_name);
  webhooks::MarkdownWriter writer;
  writer.add_literal(file_name.empty()
                         ? "(A file was not imported.)"
                         : fmt::format("(The file {} was not imported.)", to_file_name(file_name)));
  append_line(message, std::move(writer).finish().text);
}

std::vector<Message> fit_to_limits(Message message, std::string_view conversation, Report& report) {
  fit_files(message, report);
  apply_correction(message);
  fit_reactions(message, conversation, report);
  std::vector<std::string> texts = split_text(std::exchange(message.text, {}));
  std::vector<File> files = std::exchange(message.files, {});
  std::vector<Message> parts;
  parts.push_back(std::move(message));
  for (std::string& text : texts) {
    if (!parts.back().text.empty()) {
      add_continuation(parts);
    }
    parts.back().text = std::move(text);
  }
  for (File& file : files) {
    if (parts.back().files.size() == base::kMaxFilesPerMessage) {
      add_continuation(parts);
    }
    parts.back().files.push_back(std::move(file));
  }
  if (parts.size() > 1) {
    report.add(Reason::message_split, conversation);
  }
  return parts;
}

}  // namespace parley::importer

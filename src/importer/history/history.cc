#include "importer/history/history.h"

#include <fmt/format.h>

#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "importer/history/message_limits.h"

namespace parley::importer {
namespace {

// Returns the key of the person to whom earlier releases attributed the message. In two cases, that person is
// not the message's author:
// - The author of a Mattermost webhook's post is a bot. Earlier releases used the user who set up the
//   webhook, whose name is still part of the message's key.
// - A Slack integration's post under an additional name belongs to a separate account. Earlier releases
//   attributed all of the integration's posts to its bot.
std::string author_in_checksum(const Message& message, const Directory& directory) {
  if (directory.message_keys_name_authors()) {
    return message.key.substr(message.key.find(':') + 1);
  }
  const Person& author = directory.at(message.author);
  return author.integration_key.empty() ? author.key : author.integration_key;
}

}  // namespace

History::History(ProgressListener on_progress) : on_progress_(std::move(on_progress)) {}

Result<std::string> History::add(Message message) {
  if (message.files.empty() && base::is_blank(message.text)) {
    report_.add(Reason::empty_message, directory_.title(message.conversation));
    return message.key;
  }
  if (const Conversation& conversation = directory_.at(message.conversation);
      conversation.kind == ConversationKind::direct && !conversation.members.contains(message.author)) {
    message.conversation = directory_.find_or_add_room_for_outsiders(message.conversation);
    report_.add(Reason::outside_author, directory_.title(message.conversation));
  }
  const auto is_new = store_unless_copy(message);
  if (!is_new) {
    return std::unexpected(is_new.error());
  }
  if (!*is_new) {
    report_.add(Reason::repeated_message, directory_.title(message.conversation));
    const Status merged = merge_into_original(message);
    return merged ? Result<std::string>(message.key) : std::unexpected(merged.error());
  }
  for (const File& file : message.files) {
    attached_paths_.insert(file.archive_path);
  }
  if (message.is_pinned) {
    ++remaining_pins_[message.conversation];
  }
  ++added_messages_;
  if (on_progress_) {
    on_progress_(added_messages_);
  }
  return message.key;
}

Result<bool> History::store_unless_copy(Message& message) {
  if (auto is_new = spool_.add(message); !is_new || *is_new) {
    return is_new;
  }
  const auto earlier = spool_.get(message.conversation, message.key);
  if (!earlier) {
    return std::unexpected(earlier.error());
  }
  const auto content_of = [this](const Message& each) {
    // Do not change how `content` is built. A checksum of `content` may be appended to the message's key
    // below, and a repeated import must produce the same key, even if an earlier release made the first
    // import.
    std::string content =
        fmt::format("{}\n{}\n{}", author_in_checksum(each, directory_), each.thread_key, each.text);
    for (const File& file : each.files) {
      content += fmt::format("\n{} {}", file.name, file.size_bytes);
    }
    return content;
  };
  if (content_of(*earlier) == content_of(message)) {
    return false;
  }
  message.key += fmt::format("#{:08x}", base::crc32c(content_of(message)));
  return spool_.add(message);
}

// `copy` is a second occurrence, in the export, of a message that is already stored. Adds the reactions and
// the pin of `copy` to the stored message. The two can differ if someone has combined exports from different
// days into one.
Status History::merge_into_original(const Message& copy) {
  auto original = spool_.get(copy.conversation, copy.key);
  if (!original) {
    return std::unexpected(original.error());
  }
  for (const auto& [emoji, people] : copy.reactions) {
    original->reactions[emoji].insert(people.begin(), people.end());
  }
  if (copy.is_pinned && !original->is_pinned) {
    original->is_pinned = true;
    ++remaining_pins_[copy.conversation];
  }
  return spool_.update_pin_and_reactions(*original);
}

void History::report_unattached_files(const Archive& archive, std::string_view root,
                                      const std::function<bool(const std::string& path)>& is_attachment) {
  for (const auto& [path, entry] : archive.entries()) {
    if (path.starts_with(root) && !attached_paths_.contains(path) &&
        is_attachment(path.substr(root.size()))) {
      report_.add(Reason::unattached_file, path.substr(root.size()));
    }
  }
}

Status History::verify_attached_files(const Archive& archive) const {
  for (const std::string& path : attached_paths_) {
    if (!path.empty() && archive.entries().at(path).size_bytes <= base::kMaxFileBytes) {
      if (Status intact = archive.verify(path); !intact) {
        return intact;
      }
    }
  }
  return {};
}

Status History::take_messages(const MessageVisitor& visit) {
  return spool_.for_each([&](Message message) -> Status {
    const std::string title = directory_.title(message.conversation);
    if (Status checked = detach_if_thread_is_missing(message); !checked) {
      return checked;
    }
    if (Status checked = drop_quote_if_missing(message); !checked) {
      return checked;
    }
    if (message.is_pinned && remaining_pins_[message.conversation]-- > base::kMaxPins) {
      message.is_pinned = false;
      report_.add(Reason::too_many_pins, title);
    }
    for (Message& part : fit_to_limits(std::move(message), title, report_)) {
      if (Status visited = visit(std::move(part)); !visited) {
        return visited;
      }
    }
    return {};
  });
}

Status History::drop_quote_if_missing(Message& message) {
  if (message.extras.quoted_key.empty()) {
    return {};
  }
  const auto has_quoted = spool_.has_quoted_message(message);
  if (!has_quoted) {
    return std::unexpected(has_quoted.error());
  }
  if (!*has_quoted) {
    message.extras.quoted_key.clear();
    report_.add(Reason::missing_quote, directory_.title(message.conversation));
  }
  return {};
}

Status History::detach_if_thread_is_missing(Message& reply) {
  if (reply.thread_key.empty()) {
    return {};
  }
  const auto has_start = spool_.has_thread_start(reply);
  if (!has_start) {
    return std::unexpected(has_start.error());
  }
  if (!*has_start) {
    reply.absent_thread_key = std::exchange(reply.thread_key, {});
  }
  return {};
}

}  // namespace parley::importer

// A History collects the contents of one export. The reader for the export's format adds the people and
// conversations to the Directory, and adds their messages in any order. take_messages() then returns the
// messages in the order and the form in which Parley can store them. Memory does not grow with the number of
// messages. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "importer/archive/archive.h"
#include "importer/history/directory.h"
#include "importer/history/message_spool.h"
#include "importer/model/report.h"

namespace parley::importer {

class History {
 public:
  // Receives the number of messages that have been added so far.
  using ProgressListener = std::function<void(std::uint64_t messages)>;

  explicit History(ProgressListener on_progress = {});

  [[nodiscard]] Directory& directory() { return directory_; }
  // The report is complete only after take_messages().
  [[nodiscard]] Report& report() { return report_; }

  // Adds a message, and returns the key that replies must refer to. There are four special cases:
  // - Only two people can write in a direct conversation. A message there from anyone else, such as a bot,
  //   moves to a private room.
  // - An empty message is skipped.
  // - A copy of an earlier message only adds its reactions and its pin to that message.
  // - If a different message has the same key, a checksum of the content is appended to this message's key.
  [[nodiscard]] Result<std::string> add(Message message);

  // Examines the files below the folder `root`. Reports a file if `is_attachment` returns true for it but no
  // message has it attached. `is_attachment` receives a path relative to `root`. Call this after all messages
  // have been added.
  void report_unattached_files(const Archive& archive, std::string_view root,
                               const std::function<bool(const std::string& path)>& is_attachment);

  // Reads the attached files that are in the archive and within the size limit, to find damage in a zip file.
  [[nodiscard]] Status verify_attached_files(const Archive& archive) const;

  [[nodiscard]] std::uint64_t message_count() const { return added_messages_; }
  [[nodiscard]] Result<std::uint64_t> count_sent_before(ConversationId conversation, std::int64_t unix_us) {
    return spool_.count_sent_before(conversation, unix_us);
  }

  // Visits all messages, grouped by conversation and oldest first within each. Every message is within
  // Parley's limits, and a reply always comes after the first message of its thread. Call this only once.
  [[nodiscard]] Status take_messages(const MessageVisitor& visit);

 private:
  // Stores the message, or returns false if it is a copy of a stored message. If a stored message has the
  // same key but different content, appends a suffix to `message.key` to tell the two apart.
  [[nodiscard]] Result<bool> store_unless_copy(Message& message);
  [[nodiscard]] Status merge_into_original(const Message& copy);
  [[nodiscard]] Status detach_if_thread_is_missing(Message& reply);
  [[nodiscard]] Status drop_quote_if_missing(Message& message);

  ProgressListener on_progress_;
  Report report_;
  Directory directory_{report_};
  MessageSpool spool_;
  std::uint64_t added_messages_ = 0;
  std::set<std::string> attached_paths_;
  // For each conversation, the number of pinned messages that take_messages() has not visited yet. It is used
  // to keep only the newest pins.
  std::map<ConversationId, std::size_t> remaining_pins_;
};

}  // namespace parley::importer

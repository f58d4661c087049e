// MessageWriter sends the messages of one source conversation to the destination, in batches. It leaves out
// the messages that an earlier import has added. Not thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "importer/writer/batch_sender.h"
#include "importer/writer/placement.h"

namespace parley::importer {

class MessageWriter {
 public:
  MessageWriter(const WriterContext& context, Placement& placement, std::string title);

  // The messages must be added in order.
  [[nodiscard]] Status add(Message message);
  // Sends the messages that are still pending, and waits until all are stored.
  [[nodiscard]] Status flush();

 private:
  using KnownMessages = std::map<std::string, chat::ImportedItem>;  // By import key.

  [[nodiscard]] Status send_pending();
  // Returns which of the pending messages, and of the messages that they refer to, were imported earlier.
  [[nodiscard]] Result<KnownMessages> look_up_pending();
  // Returns true, after counting or reporting the message, if the message must not be sent.
  [[nodiscard]] bool skip(const Message& message, const KnownMessages& known);
  // Adapts the message to the part (conversation or archive) that receives it. If a thread's first message is
  // not in the export but was imported earlier, a reply stays in that thread. References to a thread or quote
  // in another part are removed. In an archive, `extras.hidden_from` is removed too. Each removal is
  // reported.
  void fit_to_part(Message& message, const KnownMessages& known);
  [[nodiscard]] Result<std::vector<chat::FileId>> copy_files(Message& message);
  [[nodiscard]] Result<chat::ImportMessage> to_command(Message message, const KnownMessages& known);

  const WriterContext& context_;
  Placement& placement_;
  std::string title_;
  BatchSender sender_;
  std::vector<Message> pending_;
  std::size_t pending_weight_ = 0;
  std::string previous_key_;  // The import key of the last command that was built. Empty before the first.
  bool has_earlier_import_ = false;
};

}  // namespace parley::importer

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
  // Looks up the pending messages and the messages that they refer to. Returns those that were imported
  // earlier.
  [[nodiscard]] Result<KnownMessages> look_up_pending();
  // Returns true if the message must not be sent. Such a message is counted in `known_messages` if it was
  // imported earlier. Otherwise, the reason for skipping it is added to the import's report.
  [[nodiscard]] bool skip(const Message& message, const KnownMessages& known);
  // Adapts `message` to the part (conversation or archive) that receives it:
  // - The message may be a reply in a thread whose first message is missing from the export. The reply stays
  //   in that thread if the first message was imported earlier. Otherwise the reply loses its thread.
  // - If the message's thread or the message that it quotes is in another part, that reference is removed.
  // - `extras.hidden_from` names a person who has deleted the message from their own view. If the part is an
  //   archive, that field is cleared.
  // Each of these losses is added to the import's report.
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

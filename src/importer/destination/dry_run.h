// DryRun is a Destination that reads from a chat, but only pretends to write to it. A dry run thus takes its
// decisions with the same code as an import. Not thread-safe.
#pragma once

#include "importer/destination/destination.h"

namespace parley::importer {

class DryRun final : public Destination {
 public:
  // If `chat` is null, the dry run assumes an empty chat.
  explicit DryRun(Destination* chat) : chat_(chat) {}

  [[nodiscard]] Result<std::vector<ExistingAccount>> accounts() override;
  [[nodiscard]] Result<std::vector<chat::ImportedItem>> look_up(
      const chat::ImportScope& scope, const std::vector<std::string>& keys) override;
  [[nodiscard]] Result<std::optional<chat::ImportTarget>> find_target(
      const chat::ConversationSelector& selector) override;
  [[nodiscard]] Result<std::vector<chat::CommandResult>> propose(
      std::span<const chat::Command> commands) override;
  [[nodiscard]] Status write_chunk(chat::FileId file, std::uint64_t offset_bytes,
                                   std::string_view bytes) override;

 private:
  Destination* chat_;
  std::uint64_t next_id_ = 1ULL << 62U;  // The invented ids are higher than any real id.
};

}  // namespace parley::importer

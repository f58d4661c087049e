#include "importer/destination/dry_run.h"

namespace parley::importer {

Result<std::vector<ExistingAccount>> DryRun::accounts() {
  return chat_ != nullptr ? chat_->accounts() : std::vector<ExistingAccount>();
}

Result<std::vector<chat::ImportedItem>> DryRun::look_up(const chat::ImportScope& scope,
                                                        const std::vector<std::string>& keys) {
  return chat_ != nullptr ? chat_->look_up(scope, keys) : std::vector<chat::ImportedItem>(keys.size());
}

Result<std::optional<chat::ImportTarget>> DryRun::find_target(const chat::ConversationSelector& selector) {
  return chat_ != nullptr ? chat_->find_target(selector) : std::nullopt;
}

Result<std::vector<chat::CommandResult>> DryRun::propose(std::span<const chat::Command> commands) {
  std::vector<chat::CommandResult> results;
  results.reserve(commands.size());
  for (const chat::Command& command : commands) {
    if (const auto valid = chat::check_well_formed(command); !valid) {
      return std::unexpected(valid.error());
    }
    const std::uint64_t id = next_id_++;
    results.push_back(
        {.position = chat::Position(id), .account = chat::AccountId(id), .room = chat::RoomId(id)});
  }
  return results;
}

Status DryRun::write_chunk(chat::FileId, std::uint64_t, std::string_view) { return {}; }

}  // namespace parley::importer

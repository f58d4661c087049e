// A Destination is the chat that receives an import. The command-line program implements it with calls to a
// node. Each call retries temporary failures by itself. Not thread-safe.
#pragma once

#include <cstdint>
#include <future>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/model/import_types.h"
#include "importer/model/result.h"

namespace parley::importer {

struct ExistingAccount {
  chat::AccountId id;
  std::string name;
  bool is_admin = false;
};

class Destination {
 public:
  using ProposalResults = Result<std::vector<chat::CommandResult>>;

  virtual ~Destination() = default;

  // Returns the accounts that are not deleted.
  [[nodiscard]] virtual Result<std::vector<ExistingAccount>> accounts() = 0;
  // Returns one item for each key, in the same order.
  [[nodiscard]] virtual Result<std::vector<chat::ImportedItem>> look_up(
      const chat::ImportScope& scope, const std::vector<std::string>& keys) = 0;
  [[nodiscard]] virtual Result<std::optional<chat::ImportTarget>> find_target(
      const chat::ConversationSelector& selector) = 0;
  // Proposes up to 1,000 commands, and returns one result for each. After a failure such as a change of
  // leader, the commands can be applied out of order or more than once.
  [[nodiscard]] virtual ProposalResults propose(std::span<const chat::Command> commands) = 0;
  // Like propose(), but may return before the commands are applied. The caller can make other calls
  // meanwhile, which may overtake this one. The default implementation simply calls propose().
  [[nodiscard]] virtual std::future<ProposalResults> start_proposal(std::span<const chat::Command> commands);
  [[nodiscard]] virtual Status write_chunk(chat::FileId file, std::uint64_t offset_bytes,
                                           std::string_view bytes) = 0;

  // Proposes one command. A refusal becomes an error, unless its verdict equals the argument `tolerated`.
  [[nodiscard]] Result<chat::CommandResult> run(const chat::Command& command,
                                                chat::Verdict tolerated = chat::Verdict::done);
  [[nodiscard]] Result<chat::ImportedItem> look_up_one(const chat::ImportScope& scope,
                                                       const std::string& key);
  [[nodiscard]] Status unlock(chat::ConversationId conversation);
};

// Returns the SHA-256 hash of `text`.
[[nodiscard]] std::string to_hashed_key(std::string_view text);
// Returns `key`, or its hash if it is too long for an import key.
[[nodiscard]] std::string to_import_key(std::string key);

}  // namespace parley::importer

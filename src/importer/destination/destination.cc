#include "importer/destination/destination.h"

#include <sodium.h>

#include <utility>

namespace parley::importer {

std::future<Destination::ProposalResults> Destination::start_proposal(
    std::span<const chat::Command> commands) {
  std::promise<ProposalResults> results;
  results.set_value(propose(commands));
  return results.get_future();
}

Result<chat::CommandResult> Destination::run(const chat::Command& command, chat::Verdict tolerated) {
  auto results = propose({&command, 1});
  if (!results) {
    return std::unexpected(results.error());
  }
  if (const chat::Verdict verdict = results->front().verdict;
      verdict != chat::Verdict::done && verdict != tolerated) {
    return std::unexpected(chat::error_of(verdict).message);
  }
  return std::move(results->front());
}

Result<chat::ImportedItem> Destination::look_up_one(const chat::ImportScope& scope, const std::string& key) {
  auto items = look_up(scope, {key});
  if (!items) {
    return std::unexpected(items.error());
  }
  return std::move(items->front());
}

Status Destination::unlock(chat::ConversationId conversation) {
  for (bool has_more = true; has_more;) {
    const auto result = run(chat::UnlockAfterImport{conversation});
    if (!result) {
      return std::unexpected(result.error());
    }
    has_more = result->has_more;
  }
  return {};
}

std::string to_hashed_key(std::string_view text) {
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
                     reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return hash;
}

std::string to_import_key(std::string key) {
  return key.size() <= chat::kMaxImportKeyBytes ? std::move(key) : to_hashed_key(key);
}

}  // namespace parley::importer

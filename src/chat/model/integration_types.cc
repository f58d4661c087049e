#include "chat/model/integration_types.h"

#include <sodium.h>

#include <algorithm>
#include <array>

#include "base/ensure.h"
#include "base/little_endian.h"
#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"

namespace parley::chat {

bool is_valid_command_name(std::string_view name) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_allowed = [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= kMaxCommandNameBytes && is_letter(name.front()) &&
         std::ranges::all_of(name, is_allowed);
}

std::uint64_t hash_idempotency_key(std::string_view key) {
  std::array<char, crypto_generichash_BYTES_MIN> hash{};
  const int failed =
      crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
                         reinterpret_cast<const unsigned char*>(key.data()), key.size(), nullptr, 0);
  base::ensure(failed == 0, "BLAKE2b hashing must not fail");
  return std::max<std::uint64_t>(1, base::read_le<std::uint64_t>({hash.data(), hash.size()}, 0));
}

std::optional<std::string_view> command_arguments(std::string_view body, std::string_view name) {
  if (!body.starts_with('/') || fold_name(body.substr(1, name.size())) != name) {
    return std::nullopt;
  }
  const std::string_view rest = body.substr(1 + name.size());
  const std::string_view arguments = base::trimmed(rest);
  // If more text follows the name without white space in between, the body is for a different command. For
  // example, "/deployment" does not call the command "deploy".
  if (!arguments.empty() && rest.starts_with(arguments)) {
    return std::nullopt;
  }
  return arguments;
}

}  // namespace parley::chat

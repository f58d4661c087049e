#include "service/logins/device_code.h"

#include <algorithm>

#include "base/text/ascii_case.h"
#include "identity/typed_code.h"
#include "service/logins/sealing.h"

namespace parley::service {
namespace {

// Crockford's base32 alphabet. It omits U, and the letters I, L and O, which resemble the digits 1 and 0.
constexpr std::string_view kDeviceAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
constexpr std::size_t kDeviceHashChars = 11;

// The weights are odd, so changing any single character changes the checksum.
char device_checksum(std::string_view characters) {
  std::size_t sum = 0;
  for (std::size_t i = 0; i < kDeviceHashChars; ++i) {
    sum += (2 * i + 1) * kDeviceAlphabet.find(characters[i]);
  }
  return kDeviceAlphabet[sum % kDeviceAlphabet.size()];
}

char to_device_alphabet(char lower_case) {
  if (lower_case == 'i' || lower_case == 'l') {
    return '1';
  }
  return lower_case == 'o' ? '0' : base::to_upper_ascii(lower_case);
}

}  // namespace

std::string device_code_of(std::string_view ticket) {
  const auto hash = sha256_of("Parley device code " + std::string(ticket));
  std::string code;
  for (std::size_t i = 0; i < kDeviceHashChars; ++i) {
    code += kDeviceAlphabet[hash.at(i) % kDeviceAlphabet.size()];
  }
  code += device_checksum(code);
  return code.substr(0, 4) + "-" + code.substr(4, 4) + "-" + code.substr(8);
}

std::optional<chat::TicketHash> hash_device_code(std::string_view typed) {
  std::string code = identity::normalize_typed_code(typed);
  std::ranges::transform(code, code.begin(), to_device_alphabet);
  if (code.size() != kDeviceHashChars + 1 || code.find_first_not_of(kDeviceAlphabet) != std::string::npos ||
      code.back() != device_checksum(code)) {
    return std::nullopt;
  }
  return chat::TicketHash{sha256_of("Parley device login approval " + code)};
}

}  // namespace parley::service

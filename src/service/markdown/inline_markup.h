// Finds the code spans and the named links in one line of a message, using the CommonMark parser MD4C. Any
// thread may call this function.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace parley::service {

enum class ByteRole : std::uint8_t {
  hidden,      // The backticks around code, or the brackets and the URL of a named link.
  prose,       // Text outside code and named links. This includes the markers of emphasis.
  link_label,  // The label of a named link, apart from code in the label.
  code,
};

// Returns the role of each byte of `line`, which must not contain a line break. White space at the end of the
// line may be reported as hidden.
[[nodiscard]] std::vector<ByteRole> find_byte_roles(std::string_view line);

}  // namespace parley::service

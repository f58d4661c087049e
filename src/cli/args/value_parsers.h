// Value parsers for options and arguments. Each function returns a ValueParser that validates a value and
// stores it in `into`, which must stay alive until parsing has ended.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "args/command_line.h"

namespace parley::cli {

[[nodiscard]] ValueParser flag_into(bool& into);
[[nodiscard]] ValueParser text_into(std::string& into);
// Accepts the path of a file or folder. Rejects an empty path, which an unset variable in a script would
// produce.
[[nodiscard]] ValueParser path_into(std::string& into);
// Accepts an account or room name, and trims the white space that copying and pasting may have added.
[[nodiscard]] ValueParser name_into(std::string& into);
// Like name_into(), but also strips a leading '@' and rejects anything that is not a valid account name.
[[nodiscard]] ValueParser checked_name_into(std::string& into);
enum class LinkKind : bool { invitation, reset };
// Accepts a complete link or only its code, and stores the code. Rejects a link of the other kind.
[[nodiscard]] ValueParser link_code_into(std::string& into, LinkKind kind);
// Accepts UTF-8 text. Repeated calls join their words with spaces.
[[nodiscard]] ValueParser line_into(std::optional<std::string>& into);
// Accepts exactly one id, in any form that ids_into() accepts.
[[nodiscard]] ValueParser id_into(std::uint64_t& into);
[[nodiscard]] ValueParser words_into(std::vector<std::string>& into);
// Counts are integers from 1 (up to `max`), and positions are integers from 0. Signs and leading zeros are
// rejected.
[[nodiscard]] ValueParser count_into(std::uint64_t& into);
[[nodiscard]] ValueParser count_up_to(std::uint64_t& into, std::uint64_t max);
[[nodiscard]] ValueParser position_into(std::optional<std::uint64_t>& into);
// Accepts ids in the forms in which the program prints them: 12, [12] and "12, 15".
[[nodiscard]] ValueParser ids_into(std::vector<std::uint64_t>& into);
[[nodiscard]] ValueParser number_into(double& into, double min, double max);
// Accepts sizes such as 500, 200MB, "1.5 g" and 1GiB.
[[nodiscard]] ValueParser size_into(std::optional<std::uint64_t>& into_bytes);
// Accepts a comma-separated list of HOST:PORT addresses.
[[nodiscard]] ValueParser addresses_into(std::vector<std::string>& into);
// Like addresses_into(), but also accepts URLs.
[[nodiscard]] ValueParser web_addresses_into(std::vector<std::string>& into);
[[nodiscard]] ValueParser request_id_into(std::string& into);

}  // namespace parley::cli

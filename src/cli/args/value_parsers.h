// Value parsers for options and arguments. Each function returns a ValueParser that validates a value and
// stores it in `into`, which must stay alive until parsing has ended.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/args/command_line.h"

namespace parley::cli {

[[nodiscard]] Take flag_into(bool& into);
[[nodiscard]] Take text_into(std::string& into);
// Accepts the path of a file or folder. Rejects an empty path, which an unset variable in a script would
// produce.
[[nodiscard]] Take path_into(std::string& into);
// Accepts an account or room name, and trims the white space that copying and pasting may have added.
[[nodiscard]] Take name_into(std::string& into);
// Like name_into(), but also strips a leading '@' and rejects anything that is not a valid account name.
[[nodiscard]] Take checked_name_into(std::string& into);
enum class LinkKind : bool { invitation, reset };
// Accepts a complete link or only its code, and stores the code. Rejects a link of the other kind.
[[nodiscard]] Take code_into(std::string& into, LinkKind kind);
// Accepts UTF-8 text. Repeated calls join their words with spaces.
[[nodiscard]] Take line_into(std::optional<std::string>& into);
// Accepts exactly one id, in any form that ids_into() accepts.
[[nodiscard]] Take id_into(std::uint64_t& into);
[[nodiscard]] Take words_into(std::vector<std::string>& into);
// Counts are integers from 1 (up to `max`), and positions are integers from 0. Signs and leading zeros are
// rejected.
[[nodiscard]] Take count_into(std::uint64_t& into);
[[nodiscard]] Take count_up_to(std::uint64_t& into, std::uint64_t most);
[[nodiscard]] Take position_into(std::optional<std::uint64_t>& into);
// Accepts ids in the forms in which the program prints them: 12, [12] and "12, 15".
[[nodiscard]] Take ids_into(std::vector<std::uint64_t>& into);
[[nodiscard]] Take number_into(double& into, double least, double most);
// Accepts sizes such as 500, 200MB, "1.5 g" and 1GiB.
[[nodiscard]] Take size_into(std::optional<std::uint64_t>& into_bytes);
// Accepts a comma-separated list of HOST:PORT addresses.
[[nodiscard]] Take addresses_into(std::vector<std::string>& into);
// Like addresses_into(), but also accepts URLs.
[[nodiscard]] Take web_addresses_into(std::vector<std::string>& into);
[[nodiscard]] Take request_id_into(std::string& into);

}  // namespace parley::cli

// What options and arguments take: each is a taker that fills in `into`, or says what is wrong with the
// value. Owned by: whoever declares a command; `into` outlives the parsing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "parley/command_line.h"

namespace parley::cli {

[[nodiscard]] Take flag_into(bool& into);
[[nodiscard]] Take text_into(std::string& into);
// Of a file or a folder: not empty, as where a script's variable is not set.
[[nodiscard]] Take path_into(std::string& into);
// Of an account, without the blanks that came along when it was copied.
[[nodiscard]] Take name_into(std::string& into);
// The same; what cannot be a name is a mistake.
[[nodiscard]] Take checked_name_into(std::string& into);
// Of a link: the whole of it, or its code.
enum class LinkKind : bool { invitation, reset };
[[nodiscard]] Take code_into(std::string& into, LinkKind kind);
// UTF-8; several words are joined by blanks.
[[nodiscard]] Take line_into(std::optional<std::string>& into);
// One, as ids_into takes them.
[[nodiscard]] Take id_into(std::uint64_t& into);
[[nodiscard]] Take words_into(std::vector<std::string>& into);
// A whole number from 1 on (up to `most`), and a position from 0 on; -1 and 010 are none.
[[nodiscard]] Take count_into(std::uint64_t& into);
[[nodiscard]] Take count_up_to(std::uint64_t& into, std::uint64_t most);
[[nodiscard]] Take position_into(std::optional<std::uint64_t>& into);
// Ids as lists show them, too: 12, [12] and "12, 15".
[[nodiscard]] Take ids_into(std::vector<std::uint64_t>& into);
[[nodiscard]] Take number_into(double& into, double least, double most);
// 500, 200MB, "1.5 g", 1GiB
[[nodiscard]] Take size_into(std::optional<std::uint64_t>& into_bytes);
// "A, B": HOST:PORT each.
[[nodiscard]] Take addresses_into(std::vector<std::string>& into);
// The same, or URLs.
[[nodiscard]] Take web_addresses_into(std::vector<std::string>& into);
[[nodiscard]] Take request_id_into(std::string& into);

}  // namespace parley::cli

// Value parsers for Parley's own kinds of values, such as names, links and message ids. They follow the
// conventions of the general parsers in src/args/value_parsers.h, which this header also makes available.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "args/value_parsers.h"
#include "cli/args/command.h"

namespace parley::cli {

using args::choice_into;
using args::count_into;
using args::flag_into;
using args::integer_into;
using args::number_into;
using args::path_into;
using args::size_into;
using args::text_into;
using args::words_into;

// Stores an account or room name without validating it. Trims the white space that copying and pasting may
// have added.
[[nodiscard]] ValueParser name_into(std::string& into);
// Like name_into(), but also strips a leading '@' and rejects anything that is not a valid account name.
[[nodiscard]] ValueParser checked_name_into(std::string& into);
// Like checked_name_into(), but accepts a comma-separated list and appends the names.
[[nodiscard]] ValueParser checked_names_into(std::vector<std::string>& into);
enum class LinkKind : bool { invitation, reset };
// Accepts a complete link or only its code, and stores the code. Rejects a link of the other kind.
[[nodiscard]] ValueParser link_code_into(std::string& into, LinkKind kind);
// Accepts UTF-8 text. Repeated calls join their words with spaces.
[[nodiscard]] ValueParser line_into(std::optional<std::string>& into);
// Accepts exactly one id, in any form that ids_into() accepts.
[[nodiscard]] ValueParser id_into(std::uint64_t& into);
// Accepts a position in the log, which is a whole number from 0.
[[nodiscard]] ValueParser position_into(std::optional<std::uint64_t>& into);
// Accepts a number of hours from `min` to `max`. If `min` is 0, also accepts "off" for 0.
[[nodiscard]] ValueParser hours_into(std::optional<std::uint32_t>& into, std::uint32_t min,
                                     std::uint32_t max);
// Accepts ids in the forms in which the program prints them: 12, [12], "12, 15" and a message's link.
[[nodiscard]] ValueParser ids_into(std::vector<std::uint64_t>& into);
// Accepts a comma-separated list of HOST:PORT addresses.
[[nodiscard]] ValueParser addresses_into(std::vector<std::string>& into);
// Like addresses_into(), but also accepts URLs.
[[nodiscard]] ValueParser web_addresses_into(std::vector<std::string>& into);
[[nodiscard]] ValueParser request_id_into(std::string& into);
// Accepts a URL that begins with https://. The nodes check the rest of it.
[[nodiscard]] ValueParser https_url_into(std::optional<std::string>& into);
// Accepts the name of a slash command, with or without the slash, and stores it in lower case without the
// slash.
[[nodiscard]] ValueParser slash_command_name_into(std::string& into);

struct SendRate {
  std::uint32_t per_minute = 0;  // Zero means that there is no limit.
  std::uint32_t burst = 0;       // The number of messages that may be sent at once.
  bool operator==(const SendRate&) const = default;
};
// Accepts a rate limit as "N", "N/BURST" or "off". Without a burst, the burst equals N.
[[nodiscard]] ValueParser send_rate_into(std::optional<SendRate>& into);

}  // namespace parley::cli

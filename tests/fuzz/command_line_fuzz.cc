#include "command_line_fuzz.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <string>

#include "base/crc32c.h"
#include "base/ensure.h"
#include "base/hex.h"
#include "base/little_endian.h"
#include "base/text/terminal_escaping.h"
#include "cli/context/node_settings.h"
#include "cli/setup/chat_address.h"
#include "cli/setup/join_line.h"
#include "cli/setup/shared_settings.h"
#include "fuzz_input.h"
#include "lab/net/server_list.h"

namespace parley {
namespace {

// Wraps `body` in the length and checksum of a join line. A mutated line fails its checksum, so without this
// step no mutation would reach the parser of the body.
std::string join_line_with_body(std::string_view body) {
  std::string bytes;
  base::append_le(bytes, static_cast<std::uint16_t>(body.size()));
  bytes += body;
  base::append_le(bytes, base::crc32c(body));
  return "join1x" + base::to_hex(bytes);
}

bool is_ascii_control(char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }

}  // namespace

void fuzz_join(std::string_view bytes) {
  namespace setup = cli::setup;
  for (const std::string& text : {std::string(bytes), join_line_with_body(bytes)}) {
    if (const auto line = setup::parse_join_line(text); line && has_plausible_host(line->inviter)) {
      base::ensure(setup::parse_join_line(setup::encode_join_argument(*line)) == *line,
                   "a join line survives a round trip");
    }
  }
  if (const auto token = tls::parse_join_token(bytes)) {
    base::ensure(tls::parse_join_token(tls::to_string(*token)) == *token,
                 "a join token survives a round trip");
  }
  if (const auto shared = setup::decode_shared_settings(bytes)) {
    base::ensure(setup::decode_shared_settings(setup::encode_shared_settings(*shared)) == shared,
                 "shared settings survive a round trip");
  }
}

void fuzz_settings_editor(std::string_view bytes) {
  const std::string value = take_line(bytes);
  auto expected = cli::parse_node_settings(bytes);
  if (!expected || !base::is_utf8(value)) {
    return;
  }
  // parse_node_settings() returns an empty string for a TOML table, so any empty value may be a table.
  // parleyd rejects files with tables, so in that case this target checks only that the editor does not
  // crash.
  const bool may_have_table =
      std::ranges::any_of(*expected, [](const auto& setting) { return setting.second.empty(); });
  (*expected)["data"] = value;
  expected->erase("join");
  const std::string edited = cli::edit_node_settings(bytes, {{"data", value}, {"join", std::nullopt}});
  base::ensure(may_have_table || cli::parse_node_settings(edited) == *expected,
               "an edit changes exactly the given settings");
}

void fuzz_addresses(std::string_view bytes) {
  if (const auto address = cli::setup::parse_chat_address(bytes)) {
    base::ensure(base::parse_web_address(base::url_of(*address)) == *address,
                 "parleyd accepts every address that setup accepts");
  }
  const auto servers = lab::parse_server_list(bytes);
  if (servers && std::ranges::all_of(std::views::values(*servers), has_plausible_host)) {
    base::ensure(lab::parse_server_list(lab::format_server_list(*servers)) == *servers,
                 "a list of servers survives a round trip");
  }
}

void fuzz_terminal_text(std::string_view bytes) {
  const std::string escaped = base::escape_multiline(bytes, "> ");
  base::ensure(base::is_utf8(escaped), "escaped text is valid UTF-8");
  for (std::string_view rest = escaped; !rest.empty(); rest.remove_prefix(1)) {
    base::ensure(!is_ascii_control(rest.front()) || rest.starts_with("\n> "),
                 "the only control character is a line break that is followed by the indent");
  }
  if (base::is_utf8(bytes)) {
    const nlohmann::json value = bytes;
    const std::string json = base::escape_json(value.dump());
    base::ensure(std::ranges::none_of(json, is_ascii_control), "escaped JSON has no control character");
    base::ensure(nlohmann::json::parse(json) == value, "escaped JSON keeps its value");
  }
}

}  // namespace parley

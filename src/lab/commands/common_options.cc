#include "lab/commands/common_options.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "args/value_parsers.h"
#include "base/text/trim_and_split.h"
#include "lab/protocols/registry.h"

namespace parley::lab {
namespace {

constexpr std::uint64_t kMaxCallTimeout_ms = 60'000;
constexpr unsigned kMaxThreadsOption = 256;

std::string protocol_names() {
  std::vector<std::string_view> names;
  for (const Protocol& protocol : all_protocols_and_variants()) {
    names.push_back(protocol.name);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace

args::Option protocol_option(const Protocol*& into, std::string_view fallback) {
  const auto parse = [&into](const std::string& value) -> args::ParseStatus {
    into = find_protocol(base::trimmed(value));
    if (into == nullptr) {
      return std::unexpected(
          fmt::format("there is no protocol \"{}\"; use one of {}", value, protocol_names()));
    }
    return {};
  };
  return {.name = "--protocol",
          .value_name = "NAME",
          .help = fmt::format("One of {} ({}{})", protocol_names(),
                              fallback.empty() ? "required" : "default: ", fallback),
          .parse = parse,
          .is_required = fallback.empty()};
}

args::Option servers_option(ServerList& into) {
  const auto parse = [&into](const std::string& value) -> args::ParseStatus {
    auto servers = parse_server_list(value);
    if (!servers) {
      return std::unexpected(servers.error());
    }
    into = std::move(*servers);
    return {};
  };
  return {
      .name = "--servers",
      .value_name = "LIST",
      .help = "All servers, as 1=HOST:PORT,2=HOST:PORT,... (default: 127.0.0.1 with the ports 7601 to 7603)",
      .parse = parse};
}

args::Option call_timeout_option(Duration& into) {
  return {
      .name = "--call-timeout-ms",
      .value_name = "N",
      .help = fmt::format("How long to wait for a server's reply; raise it on a slow network (default: {})",
                          kCallTimeout.count()),
      .parse = args::whole_number(1, kMaxCallTimeout_ms, [&into](std::uint64_t timeout_ms) {
        into = Duration(static_cast<Duration::rep>(timeout_ms));
      })};
}

args::Option seed_option(std::uint64_t& into) {
  return {.name = "--seed",
          .value_name = "N",
          .help = fmt::format(
              "Selects the random schedules; a seed always gives the same result (default: {})", into),
          .parse = args::integer_into(into, 0)};
}

args::Option threads_option(unsigned& into) {
  return {.name = "--threads",
          .value_name = "N",
          .help = "The number of threads, which does not affect the result (default: one for each processor)",
          .parse = args::integer_into(into, 1, kMaxThreadsOption)};
}

}  // namespace parley::lab

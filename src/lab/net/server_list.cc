#include "lab/net/server_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/net/listen_address.h"
#include "base/text/parse_decimal.h"
#include "base/text/trim_and_split.h"

namespace parley::lab {
namespace {

constexpr std::uint32_t kPortBeforeFirstServer = 7600;
constexpr std::uint32_t kDefaultServerCount = 3;

// Returns the id 0 if the text is not a number.
ServerId server_id_from(std::string_view text) {
  return ServerId(base::parse_decimal<std::uint32_t>(text).value_or(0));
}

}  // namespace

base::Address default_address(ServerId server) {
  return {.host = "127.0.0.1", .port = static_cast<std::uint16_t>(kPortBeforeFirstServer + server.value())};
}

ServerList default_servers() {
  ServerList servers;
  for (ServerId id(1); id.value() <= kDefaultServerCount; id = id.next()) {
    servers[id] = default_address(id);
  }
  return servers;
}

std::expected<ServerList, std::string> parse_server_list(std::string_view text) {
  ServerList servers;
  ServerId id;
  for (const std::string_view item : base::split_list(text)) {
    const auto equals = item.find('=');
    const bool has_id = equals != std::string_view::npos;
    id = has_id ? server_id_from(base::trimmed(item.substr(0, equals))) : id.next();
    if (id.is_none() || id.value() > kMaxServerId) {
      return std::unexpected(
          fmt::format("the id of \"{}\" must be a number from 1 to {}", item, kMaxServerId));
    }
    const auto address = base::parse_address(has_id ? base::trimmed(item.substr(equals + 1)) : item);
    if (!address) {
      return std::unexpected(address.error());
    }
    if (base::is_wildcard_address(*address)) {
      return std::unexpected(
          fmt::format("{} is not the address of a machine; give the address that others connect to", item));
    }
    if (std::ranges::any_of(servers, [&](const auto& other) { return other.second == *address; })) {
      return std::unexpected(fmt::format("two servers have the address {}", base::to_string(*address)));
    }
    if (!servers.emplace(id, *address).second) {
      return std::unexpected(fmt::format("two servers have the id {}", id.value()));
    }
  }
  if (servers.empty()) {
    return std::unexpected("the list is empty; write it as 1=HOST:PORT,2=HOST:PORT,3=HOST:PORT");
  }
  return servers;
}

std::string format_server_list(const ServerList& servers) {
  std::string text;
  for (const auto& [id, address] : servers) {
    text += fmt::format("{}{}={}", text.empty() ? "" : ",", id.value(), base::to_string(address));
  }
  return text;
}

}  // namespace parley::lab

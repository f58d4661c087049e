#include "parleyd/setting_values.h"

#include <algorithm>
#include <iterator>

#include "base/text/trim_and_split.h"

namespace parley::parleyd {
namespace {

struct Default {
  std::string_view key;
  std::string_view text;
};

constexpr Default kDefaults[] = {{"id", "1"},
                                 {"data", "parley-data"},
                                 {"client", "127.0.0.1:7700"},
                                 {"http", "127.0.0.1:8080"},
                                 {"priority", "0"}};

}  // namespace

Setting find_setting(const Settings& settings, std::string_view key) {
  if (const auto found = settings.find(key); found != settings.end()) {
    return found->second;
  }
  const auto* fallback = std::ranges::find(kDefaults, key, &Default::key);
  return {.text = fallback == std::end(kDefaults) ? std::string() : std::string(fallback->text),
          .location = "--" + std::string(key)};
}

std::unexpected<std::string> setting_error(const Setting& setting, const std::string& reason) {
  return std::unexpected(setting.location + ": " + reason);
}

Parsed<base::Address> address_of(const Settings& settings, std::string_view key,
                                 const base::Address& fallback) {
  const Setting setting = find_setting(settings, key);
  if (setting.text.empty()) {
    return fallback;
  }
  const std::string text(base::trimmed(setting.text));
  const bool is_wildcard = text.starts_with("*:") || (text.starts_with(':') && text.rfind(':') == 0);
  auto address = base::parse_address(is_wildcard ? "[::]" + text.substr(text.find(':')) : text);
  if (!address) {
    return setting_error(setting, address.error());
  }
  return address;
}

Parsed<std::vector<base::IpNetwork>> networks_of(const Settings& settings, std::string_view key) {
  const Setting list = find_setting(settings, key);
  std::vector<base::IpNetwork> networks;
  for (const std::string_view text : base::split_list(list.text)) {
    const auto network = base::IpNetwork::parse(text);
    if (!network) {
      return setting_error(
          list,
          std::string(text) +
              " is not an IP address or network; use the form 192.0.2.9 or 192.0.2.0/24, without a port");
    }
    networks.push_back(*network);
  }
  return networks;
}

Parsed<std::string> path_of(const Settings& settings, std::string_view key) {
  const Setting path = find_setting(settings, key);
  if (path.text == "~" || path.text.starts_with("~/")) {
    return setting_error(path, "~ is expanded only by a shell; use the full path");
  }
  return path.text;
}

}  // namespace parley::parleyd

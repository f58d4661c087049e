#include "service/sessions/call_origin.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/net/ip_network.h"
#include "base/text/ascii.h"

namespace parley::service {
namespace {

struct UserAgentPattern {
  std::string_view substring;
  std::string_view name;
};
// The order matters, because a browser's user agent also names browsers further down the list. Edge, for
// example, also claims to be Chrome and Safari.
constexpr auto kBrowserPatterns = std::to_array<UserAgentPattern>({{"Edg", "Edge"},
                                                                   {"OPR/", "Opera"},
                                                                   {"SamsungBrowser/", "Samsung Internet"},
                                                                   {"Firefox/", "Firefox"},
                                                                   {"FxiOS/", "Firefox"},
                                                                   {"CriOS/", "Chrome"},
                                                                   {"Chrome/", "Chrome"},
                                                                   {"Safari/", "Safari"},
                                                                   {"Mozilla/", "A browser"}});
constexpr auto kSystemPatterns = std::to_array<UserAgentPattern>({{"Android", "Android"},
                                                                  {"iPhone", "iPhone"},
                                                                  {"iPad", "iPad"},
                                                                  {"CrOS", "ChromeOS"},
                                                                  {"Windows", "Windows"},
                                                                  {"Macintosh", "macOS"},
                                                                  {"Linux", "Linux"},
                                                                  {"(linux", "Linux"}});
constexpr std::size_t kMaxProgramBytes = 32;

std::string first_matching_name(std::string_view agent, std::span<const UserAgentPattern> patterns) {
  const auto found = std::ranges::find_if(
      patterns, [agent](const UserAgentPattern& pattern) { return agent.contains(pattern.substring); });
  return std::string(found == patterns.end() ? "" : found->name);
}

// Returns a short description of a user agent, such as "Firefox on Linux" or "curl".
std::string describe_device(std::string_view agent) {
  std::string program = first_matching_name(agent, kBrowserPatterns);
  if (program.empty()) {
    const std::string_view head = agent.substr(0, kMaxProgramBytes);
    program.assign(head.begin(), std::ranges::find_if_not(head, [](char c) {
                     return base::is_ascii_alphanumeric(c) || c == '-' || c == '+' || c == '_';
                   }));
  }
  const std::string system = first_matching_name(agent, kSystemPatterns);
  return program + (program.empty() || system.empty() ? "" : " on ") + system;
}

}  // namespace

chat::Origin origin_of(std::string_view address, std::string_view user_agent) {
  const auto ip = base::IpNetwork::parse(address);
  return {.address = ip ? ip->address() : "",
          .network = ip ? ip->subscriber_network().address() : "",
          .device = describe_device(user_agent)};
}

}  // namespace parley::service

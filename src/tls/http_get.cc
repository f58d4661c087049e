#include "tls/http_get.h"

#include "tls/blocking_connection.h"

namespace parley::tls {

std::expected<std::string, std::string> look_at(const base::Address& node, const std::string& path,
                                                std::chrono::steady_clock::time_point deadline) {
  auto line = Line::connect(node, deadline);
  if (line && !line->secure(Context::looking(), node.host)) {
    line = Line::connect(node, deadline);
  }
  const auto answer =
      line ? line->ask("GET " + path + " HTTP/1.0\r\nHost: " + base::to_string(node) + "\r\n\r\n")
           : std::unexpected(line.error());
  if (!answer) {
    return std::unexpected(answer.error().why);
  }
  constexpr std::string_view kEndOfHead = "\r\n\r\n";
  const auto end = answer->find(kEndOfHead);
  if (!answer->starts_with("HTTP/1.") || end == std::string::npos) {
    return std::unexpected("what answers there is no node's port for clients");
  }
  return answer->substr(end + kEndOfHead.size());
}

}  // namespace parley::tls

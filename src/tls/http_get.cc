#include "tls/http_get.h"

#include "tls/blocking_connection.h"

namespace parley::tls {

std::expected<std::string, std::string> http_get(const base::Address& node, const std::string& path,
                                                 std::chrono::steady_clock::time_point deadline) {
  auto connection = BlockingConnection::connect(node, deadline);
  if (connection && !connection->start_tls(Context::for_unverified_client(), node.host)) {
    connection = BlockingConnection::connect(node, deadline);
  }
  const auto response =
      connection
          ? connection->round_trip("GET " + path + " HTTP/1.0\r\nHost: " + base::to_string(node) + "\r\n\r\n")
          : std::unexpected(connection.error());
  if (!response) {
    return std::unexpected(response.error().message);
  }
  constexpr std::string_view kEndOfHeaders = "\r\n\r\n";
  const auto end = response->find(kEndOfHeaders);
  if (!response->starts_with("HTTP/1.") || end == std::string::npos) {
    return std::unexpected("the response is not HTTP, so this is not a node's client port");
  }
  return response->substr(end + kEndOfHeaders.size());
}

}  // namespace parley::tls

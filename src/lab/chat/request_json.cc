#include "lab/chat/request_json.h"

#include "lab/chat/chat_fields.h"

namespace parley::lab {
namespace {

template <typename T>
std::expected<T, std::string> parse_or_explain(std::string_view json) {
  try {
    return typed_json::parse<T>(json);
  } catch (const MalformedInput& error) {
    return std::unexpected(error.what());
  }
}

}  // namespace

std::string format_request(const Request& request) { return typed_json::format(request); }
std::string format_response(const Response& response) { return typed_json::format(response); }

std::expected<Request, std::string> parse_request(std::string_view json) {
  return parse_or_explain<Request>(json);
}

std::expected<Response, std::string> parse_response(std::string_view json) {
  return parse_or_explain<Response>(json);
}

}  // namespace parley::lab

// Answers the page's HTTP requests, independently of sockets. docs/lab/page.md lists the routes.
// The functions have no state, so any thread may call them.
#pragma once

#include <string>
#include <string_view>

namespace parley::lab {

// The parts of an HTTP request that the routes need. `host` and `origin` hold the headers of those names, and
// are empty if the request lacks the header.
struct PageRequest {
  std::string_view method;
  std::string_view target;
  std::string_view host;
  std::string_view origin;
  std::string_view body;
};

struct PageResponse {
  unsigned status = 200;
  std::string_view content_type;
  std::string body;
};

[[nodiscard]] PageResponse answer_page_request(const PageRequest& request);

// Returns a response whose body is a message for the user.
[[nodiscard]] PageResponse page_error(unsigned status, std::string message);

}  // namespace parley::lab

#include "gateway/http/http1_parser.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/optional/optional.hpp>
#include <charconv>
#include <cstdint>
#include <utility>

#include "base/text/ascii_case.h"

namespace parley::gateway {
namespace {

namespace http = boost::beast::http;
using Rejection = Http1Parser::Rejection;

// Replaces Beast's string_body, which allocates the whole Content-Length up front. This body grows only as
// bytes arrive.
struct GrowingBody {
  // NOLINTBEGIN(readability-identifier-naming): Beast's names
  using value_type = std::string;
  class reader {
   public:
    template <bool is_request, class Fields>
    reader(http::header<is_request, Fields>& /*header*/, value_type& body) : body_(body) {}
    void init(const boost::optional<std::uint64_t>& /*length*/, boost::system::error_code& error) {
      error = {};
    }
    std::size_t put(const boost::asio::const_buffer& bytes, boost::system::error_code& error) {
      error = {};
      body_.append(static_cast<const char*>(bytes.data()), bytes.size());
      return bytes.size();
    }
    void finish(boost::system::error_code& error) { error = {}; }

   private:
    value_type& body_;
  };
  // NOLINTEND(readability-identifier-naming)
};

Verb verb_of(http::verb verb) {
  switch (verb) {
    case http::verb::get:
      return Verb::get;
    case http::verb::head:
      return Verb::head;
    case http::verb::post:
      return Verb::post;
    case http::verb::options:
      return Verb::options;
    default:
      return Verb::other;
  }
}

// Parses a Content-Length that Beast has already validated. Returns nullopt if it is absent or overflows.
std::optional<std::size_t> parse_content_length(std::string_view text) {
  std::size_t bytes = 0;
  const auto [end, parse_error] = std::from_chars(text.data(), text.data() + text.size(), bytes);
  return parse_error == std::errc() && !text.empty() ? std::optional(bytes) : std::nullopt;
}

Rejection rejection_for(const boost::system::error_code& error, const RequestLimits& limits,
                        std::string_view content_length) {
  if (error == http::error::header_limit) {
    return {431,
            "The request headers are larger than " + std::to_string(limits.max_header_bytes) + " bytes.",
            {}};
  }
  if (error == http::error::body_limit) {
    return {413, "The request body is too large.", parse_content_length(content_length)};
  }
  if (error == http::error::bad_version) {
    return {505, "Unsupported HTTP version; use HTTP/1.1 or HTTP/1.0.", {}};
  }
  return {400, "Malformed HTTP request: " + error.message() + ".", {}};
}

// Splits the request target into path and query. For an absolute target such as "http://host:port/path", also
// sets `host`.
void split_target(std::string_view target, Request& request, std::string& host) {
  if (const auto scheme = target.find("://"); !target.starts_with('/') && scheme != std::string_view::npos) {
    const auto authority = target.substr(scheme + 3);
    const auto end = std::min(authority.find_first_of("/?"), authority.size());
    host = authority.substr(0, end);
    target = authority.substr(end);
  }
  const auto question = std::min(target.find('?'), target.size());
  request.path = target.substr(0, question);
  request.query = question < target.size() ? target.substr(question + 1) : std::string_view();
  if (request.path.empty()) {
    request.path = "/";
  }
}

}  // namespace

struct Http1Parser::BeastParser {
  http::request_parser<GrowingBody> http;
};

Http1Parser::Http1Parser(const RequestLimits& limits)
    : parser_(std::make_unique<BeastParser>()), limits_(limits) {
  parser_->http.eager(true);
  parser_->http.header_limit(static_cast<std::uint32_t>(limits.max_header_bytes));
  parser_->http.body_limit(limits.max_body_bytes);
}

Http1Parser::~Http1Parser() = default;

Http1Parser::Progress Http1Parser::feed(std::string_view bytes) {
  Progress progress;
  // Beast 1.81 fails an assertion if it is fed the final chunk of an empty chunked body in pieces. So wait
  // until the whole final chunk has arrived.
  if (has_header() && parser_->http.chunked() && body_bytes() == 0 && bytes.starts_with('0') &&
      bytes.size() < kLastChunk.size()) {
    return progress;
  }
  boost::system::error_code error;
  progress.consumed_bytes = parser_->http.put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  if (error && error != http::error::need_more) {
    progress.rejection = rejection_for(error, limits_, parser_->http.get()[http::field::content_length]);
    return progress;
  }
  progress.is_done = parser_->http.is_done();
  // Beast does not limit the size of chunk headers and trailers, so check that here.
  if (!progress.is_done && has_header() &&
      bytes.size() - progress.consumed_bytes > limits_.max_header_bytes) {
    progress.rejection = {431,
                          "A chunk header or the trailer section is larger than " +
                              std::to_string(limits_.max_header_bytes) + " bytes.",
                          {}};
  }
  return progress;
}

bool Http1Parser::has_header() const { return parser_->http.is_header_done(); }

bool Http1Parser::take_expect_continue() {
  if (is_expect_checked_ || !has_header() || parser_->http.get().version() < 11) {
    return false;
  }
  is_expect_checked_ = true;
  return base::to_lower_ascii(parser_->http.get()[http::field::expect]) == "100-continue";
}

bool Http1Parser::announces_body() const {
  return parser_->http.chunked() || parser_->http.content_length().value_or(0) > 0;
}

std::size_t Http1Parser::body_bytes() const { return parser_->http.get().body().size(); }

Request Http1Parser::head_for_rejection() const {
  const auto& message = parser_->http.get();
  Request head;
  std::string host_in_target;
  split_target(message.target(), head, host_in_target);
  for (const char* const name : {"host", "origin"}) {
    if (const auto field = message.find(name); field != message.end()) {
      head.headers.emplace_back(name, field->value());
    }
  }
  return head;
}

std::expected<Request, Http1Parser::Rejection> Http1Parser::take_request() {
  auto message = parser_->http.release();
  Request request;
  request.verb = verb_of(message.method());
  request.version = message.version() == 10 ? HttpVersion::http_1_0 : HttpVersion::http_1_1;
  request.keep_alive = message.keep_alive();
  request.body = std::move(message.body());
  if (message.version() != 10 && message.version() != 11) {
    return std::unexpected(Rejection{505, "Unsupported HTTP version; use HTTP/1.1 or HTTP/1.0.", {}});
  }
  std::string host;
  split_target(message.target(), request, host);
  if (!request.path.starts_with('/') && request.path != "*") {
    return std::unexpected(Rejection{400, "The request target is not a path.", {}});
  }
  for (const auto& field : message) {
    auto name = base::to_lower_ascii(field.name_string());
    if (name == "host" && !host.empty()) {
      continue;  // The host in an absolute target overrides the Host header.
    }
    if ((name == "host" || name == "authorization" || name == "content-type") && request.has_header(name)) {
      return std::unexpected(Rejection{400, "The header " + name + " appears more than once.", {}});
    }
    request.headers.emplace_back(std::move(name), field.value());
  }
  if (!host.empty()) {
    request.headers.emplace_back("host", std::move(host));
  }
  if (request.version != HttpVersion::http_1_0 && !request.has_header("host")) {
    return std::unexpected(Rejection{400, "An HTTP/1.1 request must have a Host header.", {}});
  }
  return request;
}

}  // namespace parley::gateway

#include "gateway_fuzz.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "base/ensure.h"
#include "base/os/file_descriptor.h"
#include "fuzz_input.h"
#include "gateway/http/client_address.h"
#include "gateway/http/http1_parser.h"
#include "gateway/http/origin_policy.h"
#include "gateway/peer_wire/frame_wire.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/request_decoder.h"
#include "gateway/server/http2_connection.h"
#include "gateway/web/download_headers.h"
#include "gateway/web/web_app_server.h"
#include "node/peer/peer_codec.h"
#include "service/auth/download_tickets.h"
#include "service/handlers/media_types.h"
#include "service/sessions/call_origin.h"

namespace parley {
namespace {

void parse_call(gateway::Request request) {
  const gateway::RpcMethod* const callee = gateway::find_rpc_method(request.path);
  if (const auto dialect =
          callee != nullptr ? gateway::Dialect::detect(request, callee->kind) : std::nullopt) {
    std::ignore = dialect->check_headers(request);
    std::ignore = gateway::announced_message_bytes(request);
    auto message = dialect->take_message(request);
    const auto decoded =
        message ? *gateway::try_decode(*callee, *message, std::numeric_limits<std::size_t>::max())
                : std::unexpected(message.error());
    if (!decoded) {
      std::ignore = dialect->stream_end(decoded.error());
    }
  }
}

// Parses a download request. The request's body doubles as the name and the media type of the file.
void parse_download(const gateway::Request& request) {
  const auto download = gateway::parse_download_request(request);
  base::ensure(!service::decrypt_ticket(download.ticket, download.id, {}, 0), "a ticket cannot be forged");
  const auto head = gateway::make_download_head(
      download, {request.body, service::media_type_of(request.body, request.body), 1'000});
  base::ensure(head.offset_bytes <= 1'000 && head.response.length_bytes() <= 1'000 - head.offset_bytes,
               "a range lies within its file");
  for (const auto& [name, value] : head.response.headers) {
    base::ensure(std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; }),
                 "a file name cannot break out of its header");
  }
}

// Requests a file of the web app, so that the server parses the headers Accept-Encoding and If-None-Match.
void parse_web_app_request(const gateway::Request& request) {
  constexpr std::array kFiles = {base::EmbeddedFile{.path = "/",
                                                    .content_type = "text/html",
                                                    .etag = "abc",
                                                    .identity = "plain",
                                                    .brotli = "br",
                                                    .gzip = "gzip"}};
  const auto response = gateway::WebAppServer(kFiles).get(request, "'self'", false);
  const std::string_view cached = request.header("if-none-match");
  base::ensure(!response || response->status != 304 || cached.contains("abc") || cached.contains('*'),
               "only a client that has the file gets the status 304");
}

// Receives the messages of a streaming request, and checks that the stream enforces the limit on their size.
class SizeCheckingReceiver final : public gateway::MessageReceiver {
 public:
  void on_message(std::string_view message) override {
    base::ensure(message.size() <= max_message_bytes(), "no message exceeds the receiver's limit");
  }
  void on_end() override { is_finished_ = true; }
  void on_rejected(const base::Error&) override { is_finished_ = true; }
  [[nodiscard]] bool is_finished() const override { return is_finished_; }
  [[nodiscard]] std::size_t max_message_bytes() const override { return 16; }

 private:
  bool is_finished_ = false;
};

// Provides everything that a connection needs to run. This server responds to each request with the request's
// body.
class EchoServer final : public gateway::RequestHandler, public gateway::PeerWire::Owner {
 public:
  // Passes the first half of `bytes` to a new connection as data that was already read, and sends the second
  // half over its socket.
  void feed(std::string_view bytes, const auto& make_connection) {
    std::array<int, 2> ends{};
    base::ensure(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0,
                 "a socket pair can be created");
    const base::FileDescriptor client_end(ends[1]);
    const std::string_view rest = bytes.substr(bytes.size() / 2);
    std::ignore = ::write(ends[1], rest.data(), rest.size());
    const auto connection = make_connection(std::make_unique<gateway::Socket>(loop, ends[0]));
    loop.start();
    loop.run_and_wait([&] { connection->start(bytes.substr(0, bytes.size() / 2)); });
    loop.run_and_wait([] {});
    loop.run_and_wait([&] { loop.defer([&] { connection->close(); }); });
    loop.stop();
  }

  void handle(const std::shared_ptr<gateway::Exchange>& exchange, gateway::Request request) override {
    parse_call(request);
    exchange->respond({.body = std::move(request.body)});
  }
  std::shared_ptr<gateway::MessageReceiver> open_message_stream(const std::shared_ptr<gateway::Exchange>&,
                                                                const gateway::Request& request) override {
    return request.path == "/stream" ? std::make_shared<SizeCheckingReceiver>() : nullptr;
  }
  gateway::Response make_rejection(const gateway::Request& head, unsigned status,
                                   const base::Error& error) override {
    return gateway::rejection_response(head, status, error);
  }
  void on_frame(std::string_view frame) override { std::ignore = node::decode_frame(frame); }
  void on_writable() override {}
  void on_end(const gateway::WireEndReason&) override {}

  std::array<char, 4'096> scratch{};
  gateway::ConnectionContext context{.loop = loop,
                                     .handler = *this,
                                     .scratch = scratch,
                                     .remove_connection = [](std::uint64_t) {},
                                     .response_budget = std::make_shared<service::ResponseBudget>(1'000'000)};
  gateway::EventLoop loop;  // Declared last, so that its queued tasks are destroyed before `context`.
};

}  // namespace

void fuzz_http(std::string_view bytes) {
  gateway::Http1Parser reader({.max_header_bytes = 1'024, .max_body_bytes = 1'024});
  gateway::Http1Parser::Progress progress;
  do {
    progress = reader.feed(bytes);
    bytes.remove_prefix(progress.consumed_bytes);
  } while (!progress.rejection && !progress.is_done && progress.consumed_bytes > 0 && !bytes.empty());
  // A real connection makes this call for a request that it rejects, so the call must be safe after an error.
  std::ignore = reader.head_for_rejection();
  if (!progress.is_done || progress.rejection) {
    return;
  }
  if (const auto request = reader.take_request()) {
    std::ignore = gateway::OriginPolicy({}).check(*request);
    const std::array proxies = {*base::IpNetwork::parse("::/0")};
    std::ignore =
        service::origin_of(gateway::client_address("::1", *request, proxies), request->header("user-agent"));
    parse_web_app_request(*request);
    request->path.starts_with(gateway::kFilesPrefix) ? parse_download(*request) : parse_call(*request);
  }
}

void fuzz_connect(std::string_view bytes) {
  parse_call({.verb = gateway::Verb::post,
              .path = take_line(bytes),
              .headers = {{"content-type", take_line(bytes)},
                          {"grpc-encoding", "gzip"},
                          {"connect-content-encoding", "gzip"}},
              .body = std::string(bytes),
              .version = gateway::HttpVersion::http_2});
}

void fuzz_http2(std::string_view bytes) {
  EchoServer echo;
  echo.feed(bytes, [&echo](auto socket) {
    return std::make_shared<gateway::Http2Connection>(echo.context,
                                                      gateway::AcceptedSocket{.socket = std::move(socket)});
  });
}

void fuzz_peer_wire(std::string_view bytes) {
  EchoServer echo;
  echo.feed(bytes, [&echo](auto socket) {
    return std::make_shared<gateway::FrameWire>(echo.loop, std::move(socket), echo.scratch,
                                                gateway::KeepaliveOptions(), echo);
  });
}

}  // namespace parley

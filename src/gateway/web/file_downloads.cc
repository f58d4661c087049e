#include "gateway/web/file_downloads.h"

#include <fmt/format.h>

#include <utility>

#include "base/ensure.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/web/download_headers.h"
#include "parley/v1/api.pb.h"
#include "service/auth/download_tickets.h"
#include "service/common_errors.h"
#include "service/handlers/chunk_reader.h"

namespace parley::gateway {
namespace {

// Builds the response for a failed download. The body is plain text, because a user reads it in a browser
// tab.
Response download_error_response(const base::Error& error) {
  Response response{.status = http_status(error.code), .body = error.message + "\n"};
  response.add("Content-Type", "text/plain; charset=utf-8");
  response.add("Cache-Control", "no-store");
  return response;
}

// Like to_http_chunk(), but pads the size line to 64 bytes, so that the copy of `data` keeps its alignment.
// On AMD processors, a large copy is several times slower if its source and target are aligned differently.
// StreamFeed requires the messages of every stream to be framed as HTTP chunks. A download has a
// Content-Length, however, so StreamFeed strips the framing again, and the padding is never sent.
std::string to_aligned_http_chunk(std::string_view data) {
  std::string chunk = fmt::format("{:062x}\r\n", data.size());
  chunk.reserve(chunk.size() + data.size() + 2);
  chunk.append(data).append("\r\n");
  return chunk;
}

// One download. It is kept alive by its pending reads and by its response stream. It gets the chunks from a
// ChunkReader. After some errors of the reader, such as overload or a broken state, the download continues
// with one ReadFile call at a time, because the service can forward such calls to the leader.
class Download : public std::enable_shared_from_this<Download> {
 public:
  struct Params {
    std::weak_ptr<Exchange> exchange;
    DownloadRequest file;
    std::string authorization;
    bool is_head = false;
    node::Permit permit;
    std::shared_ptr<node::Permits> read_ahead_permits;
  };
  Download(service::Service& service, std::shared_ptr<EventLoop> loop, Params params)
      : service_(service), loop_(std::move(loop)), params_(std::move(params)) {}

  void request_file_info() { call("GetFile", v1::GetFileRequest(), &Download::on_file_info); }

 private:
  using ExchangeRef = const std::shared_ptr<Exchange>&;

  template <class Reply>
  void call(std::string_view method, auto request, void (Download::*on_reply)(ExchangeRef, Reply&)) {
    request.set_file_id(params_.file.id.value());
    request.set_stale(is_stale_);
    request.set_room_preview(params_.file.room_preview);
    auto on_loop = [this, self = shared_from_this(),
                    on_reply](const base::Result<service::EncodedResponse>& result) {
      if (const auto exchange = params_.exchange.lock()) {
        Reply reply;
        base::ensure(!result || reply.ParseFromString(result->bytes),
                     "a response of the service must be parsable");
        result ? (this->*on_reply)(exchange, reply) : on_error(*exchange, result.error());
      }
    };
    service_.call(*service::find_method("parley.v1.FileService", method), request.SerializeAsString(),
                  {.authorization = params_.authorization, .executor = loop_},
                  [loop = loop_, on_loop](base::Result<service::EncodedResponse> result) {
                    loop->post([on_loop, result = std::move(result)] { on_loop(result); });
                  });
  }

  void on_error(Exchange& exchange, const base::Error& error) {
    if (error.code == base::Code::unavailable && !std::exchange(is_stale_, true)) {
      // Retry as a stale read, which works without a majority.
      remaining_bytes_ > 0 ? request_chunk() : request_file_info();
    } else if (outbox_) {
      outbox_->finish(error);
    } else {
      exchange.respond(download_error_response(error));
    }
  }

  void on_file_info(ExchangeRef exchange, v1::GetFileResponse& reply) {
    head_ = make_download_head(params_.file,
                               {reply.file().name(), reply.file().media_type(), reply.file().size_bytes()});
    remaining_bytes_ = head_.response.length_bytes();
    if (!reply.complete()) {
      exchange->respond(download_error_response(chat::error_of(chat::Verdict::file_incomplete)));
    } else if (params_.is_head || remaining_bytes_ == 0) {
      exchange->respond(std::move(head_.response));
    } else {
      reader_ = service_.read_file({.authorization = params_.authorization,
                                    .file = params_.file.id,
                                    .offset_bytes = head_.offset_bytes,
                                    .size_bytes = remaining_bytes_,
                                    .room_preview = params_.file.room_preview,
                                    .is_stale = is_stale_,
                                    .executor = loop_,
                                    .read_ahead_permits = params_.read_ahead_permits,
                                    .encode = &to_aligned_http_chunk});
      request_chunk();
    }
  }

  void request_chunk() {
    if (reader_) {
      is_waiting_for_reader_ = true;
      poll_reader();
      return;
    }
    v1::ReadFileRequest request;
    request.set_offset_bytes(head_.offset_bytes);
    call("ReadFile", std::move(request), &Download::on_read_file_reply);
  }

  void poll_reader() {
    const auto exchange = params_.exchange.lock();
    if (!exchange || !is_waiting_for_reader_) {
      return;
    }
    auto chunk = reader_->try_next([self = shared_from_this()] { self->poll_reader(); });
    if (!chunk) {
      return;
    }
    is_waiting_for_reader_ = false;
    if (chunk->has_value()) {
      on_chunk(exchange, **std::move(chunk));
      return;
    }
    reader_.reset();
    const base::Error& error = chunk->error();
    if (node::is_state_broken(error) || error.code == base::Code::resource_exhausted) {
      request_chunk();
    } else {
      on_error(*exchange, error);
    }
  }

  void on_read_file_reply(ExchangeRef exchange, v1::ReadFileResponse& reply) {
    on_chunk(exchange, to_http_chunk(std::string_view(reply.data()).substr(0, remaining_bytes_)));
  }

  // `chunk` is framed as an HTTP chunk.
  void on_chunk(ExchangeRef exchange, std::string chunk) {
    const std::string_view data = http_chunk_content(chunk);
    // The response starts only after the first chunk was read, so that an unavailable file still gets an HTTP
    // error status.
    if (!outbox_) {
      if (head_.offset_bytes == 0) {
        correct_charset(head_.response, data);
      }
      begin_stream(exchange);
    }
    head_.offset_bytes += data.size();
    remaining_bytes_ -= data.size();
    if (data.empty() || !outbox_->send(std::move(chunk))) {
      outbox_->finish(service::overloaded());
    } else if (remaining_bytes_ == 0) {
      outbox_->finish({.code = base::Code::ok});
    }
  }

  void begin_stream(ExchangeRef exchange) {
    outbox_ = open_outbox(exchange, loop_, 1, 2 * base::kChunkBytes);
    outbox_->use_budget(service_.response_budget());
    // The connection calls this function when it takes a chunk from the outbox. That is the time to read the
    // next chunk.
    const auto encode_and_read_next = [self = shared_from_this()](std::string chunk) {
      if (self->remaining_bytes_ > 0) {
        self->request_chunk();
      }
      return std::make_shared<const std::string>(std::move(chunk));
    };
    exchange->begin_stream({.head = std::move(head_.response),
                            .outbox = outbox_,
                            .encode = encode_and_read_next,
                            .encode_end = [](const base::Error& status) {
                              return StreamEnd{.is_truncated = status.code != base::Code::ok};
                            }});
  }

  service::Service& service_;
  const std::shared_ptr<EventLoop> loop_;
  const Params params_;
  bool is_stale_ = false;
  DownloadHead head_;
  std::uint64_t remaining_bytes_ = 0;
  std::shared_ptr<service::ChunkReader> reader_;  // Null once it has failed.
  bool is_waiting_for_reader_ = false;
  std::shared_ptr<service::Outbox> outbox_;
};

}  // namespace

void FileDownloads::start(const std::shared_ptr<Exchange>& exchange, const Request& request) {
  DownloadRequest file = parse_download_request(request);
  std::optional<std::string> authorization(request.header("authorization"));
  if (const auto key = node_.token_key(); key && !file.ticket.empty()) {
    authorization = service::decrypt_ticket(file.ticket, file.id, *key, node_.server_time_unix_ms());
  }
  if (!authorization) {
    exchange->respond(download_error_response(
        base::refused(base::Code::unauthenticated, "LINK_EXPIRED",
                      "This link is no longer valid. Open the file from its message again.")));
  } else if (auto permit = node::Permit::try_acquire(permits_)) {
    std::make_shared<Download>(
        service_, loop_,
        Download::Params{exchange, std::move(file), *authorization, request.verb == Verb::head,
                         *std::move(permit), read_ahead_permits_})
        ->request_file_info();
  } else {
    exchange->respond(download_error_response(service::overloaded()));
  }
}

}  // namespace parley::gateway

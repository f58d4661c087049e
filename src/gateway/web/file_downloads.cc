#include "gateway/web/file_downloads.h"

#include <utility>

#include "base/ensure.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/web/download_headers.h"
#include "parley/v1/api.pb.h"
#include "service/auth/download_tickets.h"
#include "service/common_errors.h"

namespace parley::gateway {
namespace {

// The error is plain text, because a user reads it in a browser tab.
Response no_file(const base::Error& error) {
  Response response{.status = http_status(error.code), .body = error.message + "\n"};
  response.add("Content-Type", "text/plain; charset=utf-8");
  response.add("Cache-Control", "no-store");
  return response;
}

// One download. It is kept alive by its pending service call and by its response stream.
class Download : public std::enable_shared_from_this<Download> {
 public:
  struct Asked {
    std::weak_ptr<Exchange> exchange;
    FileAsked file;
    std::string authorization;
    bool is_head = false;
    node::Place place;
  };
  Download(service::Service& service, std::shared_ptr<Loop> loop, Asked asked)
      : service_(service), loop_(std::move(loop)), asked_(std::move(asked)) {}

  void ask_file() { call("GetFile", v1::GetFileRequest(), &Download::on_file); }

 private:
  using Exchanged = const std::shared_ptr<Exchange>&;

  template <class Answer>
  void call(std::string_view method, auto request, void (Download::*then)(Exchanged, Answer&)) {
    request.set_file_id(asked_.file.id.value());
    request.set_stale(is_stale_);
    auto on_loop = [this, self = shared_from_this(), then](const base::Result<service::Answer>& result) {
      if (const auto exchange = asked_.exchange.lock()) {
        Answer answer;
        base::ensure(!result || answer.ParseFromString(result->bytes), "the service's answers parse");
        result ? (this->*then)(exchange, answer) : on_error(*exchange, result.error());
      }
    };
    service_.call(*service::find_method("parley.v1.FileService", method), request.SerializeAsString(),
                  {.authorization = asked_.authorization, .executor = loop_},
                  [loop = loop_, on_loop](base::Result<service::Answer> result) {
                    loop->post([on_loop, result = std::move(result)] { on_loop(result); });
                  });
  }

  void on_error(Exchange& exchange, const base::Error& error) {
    if (error.code == base::Code::unavailable && !std::exchange(is_stale_, true)) {
      outbox_ ? ask_chunk() : ask_file();  // Retry as a stale read, which works without a majority.
    } else if (outbox_) {
      outbox_->finish(error);
    } else {
      exchange.respond(no_file(error));
    }
  }

  void on_file(Exchanged exchange, v1::GetFileResponse& answer) {
    head_ = file_head(asked_.file,
                      {answer.file().name(), answer.file().media_type(), answer.file().size_bytes()});
    left_bytes_ = head_.response.length_bytes();
    if (!answer.complete()) {
      exchange->respond(no_file(chat::error_of(chat::Verdict::file_incomplete)));
    } else if (asked_.is_head || left_bytes_ == 0) {
      exchange->respond(std::move(head_.response));
    } else {
      ask_chunk();
    }
  }

  void ask_chunk() {
    v1::ReadFileRequest request;
    request.set_offset_bytes(head_.offset_bytes);
    call("ReadFile", std::move(request), &Download::on_chunk);
  }

  void on_chunk(Exchanged exchange, v1::ReadFileResponse& answer) {
    // The response starts only after the first chunk was read, so that an unavailable file still gets an HTTP
    // error status.
    if (!outbox_) {
      begin_stream(exchange);
    }
    std::string& data = *answer.mutable_data();
    data.resize(std::min(data.size(), left_bytes_));
    head_.offset_bytes += data.size();
    left_bytes_ -= data.size();
    if (data.empty() || !outbox_->send(std::move(data))) {
      outbox_->finish(service::overloaded());
    } else if (left_bytes_ == 0) {
      outbox_->finish({.code = base::Code::ok});
    }
  }

  void begin_stream(Exchanged exchange) {
    outbox_ = open_outbox(exchange, loop_, 1, base::kChunkBytes);
    outbox_->use_budget(service_.answers());
    // The connection calls this when it takes a chunk from the outbox, which is the time to read the next.
    const auto on_taken = [self = shared_from_this()](const std::string& data) {
      if (self->left_bytes_ > 0) {
        self->ask_chunk();
      }
      return std::make_shared<const std::string>(as_chunk(data));
    };
    exchange->begin_stream({.head = std::move(head_.response),
                            .outbox = outbox_,
                            .encode = on_taken,
                            .encode_end = [](const base::Error& why) {
                              return StreamEnd{.is_broken = why.code != base::Code::ok};
                            }});
  }

  service::Service& service_;
  const std::shared_ptr<Loop> loop_;
  const Asked asked_;
  bool is_stale_ = false;
  FileHead head_;
  std::uint64_t left_bytes_ = 0;
  std::shared_ptr<service::Outbox> outbox_;
};

}  // namespace

void Downloads::begin(const std::shared_ptr<Exchange>& exchange, const Request& request) {
  FileAsked file = file_asked(request);
  std::optional<std::string> authorization(request.header("authorization"));
  if (const auto key = node_.token_key(); key && !file.ticket.empty()) {
    authorization = service::open_ticket(file.ticket, file.id, *key, node_.server_time_unix_ms());
  }
  if (!authorization) {
    exchange->respond(
        no_file(base::refused(base::Code::unauthenticated, "LINK_EXPIRED",
                              "This link is no longer good. Open the file from its message again.")));
  } else if (auto place = node::Place::take(places_)) {
    std::make_shared<Download>(service_, loop_,
                               Download::Asked{exchange, std::move(file), *authorization,
                                               request.verb == Verb::head, *std::move(place)})
        ->ask_file();
  } else {
    exchange->respond(no_file(service::overloaded()));
  }
}

}  // namespace parley::gateway

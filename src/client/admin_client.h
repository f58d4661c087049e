// AdminClient sends an operator's requests to the node on this machine, over the admin socket in the node's
// data folder. No token is needed, because any process that can open the socket may call every method. Unlike
// Client, it never retries. Each call blocks. Use an AdminClient from one thread.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/error.h"
#include "client/write_outcome.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

struct AdminCall {
  std::chrono::milliseconds timeout{10'000};
  std::stop_token stop;  // Cancels the call.
};

class Admin {
 public:
  // Connects to the admin socket in `data_folder`. Returns errno on failure.
  [[nodiscard]] static std::expected<Admin, int> connect(const std::string& data_folder);
  ~Admin();
  Admin(Admin&&) noexcept;
  Admin& operator=(Admin&&) noexcept;

  // write() and read() call any unary method of the API. The type of `request` selects the method.
  template <class Response>
  WriteOutcome<Response> write(const google::protobuf::Message& request, const AdminCall& call) {
    auto answer = read<Response>(request, call);
    if (answer) {
      return Done<Response>{*std::move(answer)};
    }
    if (answer.error().outcome == base::Outcome::refused) {
      return Refused{answer.error()};
    }
    return Unknown{.error = answer.error(), .request_id = {}};
  }
  template <class Response>
  base::Result<Response> read(const google::protobuf::Message& request, const AdminCall& call) {
    Response response;
    if (auto error = ask(request, response, call)) {
      return std::unexpected(*std::move(error));
    }
    return response;
  }
  base::Result<v1::GetStatusResponse> status(const AdminCall& call);
  // Streams a backup and passes each piece to `on_piece`. The stream has no deadline. Instead, the node's
  // status is requested every second, and the backup fails if such a request gets no response within
  // `call.timeout`. An error from `on_piece` cancels the backup and is returned.
  base::Result<void> back_up(const AdminCall& call,
                             const std::function<base::Result<void>(const v1::BackupResponse&)>& take);

 private:
  // Makes one unary call. Returns nullopt on success.
  std::optional<base::Error> ask(const google::protobuf::Message& request,
                                 google::protobuf::Message& response, const AdminCall& call);

  struct Line;
  explicit Admin(std::unique_ptr<Line> line);
  std::unique_ptr<Line> line_;
};

}  // namespace parley::client

// Admin: what an operator may ask of the node on this machine, over the socket in its data folder. No token
// is needed: who may open the socket may do all of it. Each call is made once. Owned by: the program. One
// thread; every call blocks it.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/error.h"
#include "client/outcome.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

struct AdminCall {
  std::chrono::milliseconds timeout{10'000};
  std::stop_token stop;  // asks the call to end at once
};

class Admin {
 public:
  // The error is errno.
  [[nodiscard]] static std::expected<Admin, int> connect(const std::string& data_folder);
  ~Admin();
  Admin(Admin&&) noexcept;
  Admin& operator=(Admin&&) noexcept;

  // Any unary method, named by its request.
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
  // For as long as it takes; a node that hangs is given up after `call.timeout` without a sign of life. An
  // error of `take` ends it.
  base::Result<void> back_up(const AdminCall& call,
                             const std::function<base::Result<void>(const v1::BackupResponse&)>& take);

 private:
  // Nothing: it is answered.
  std::optional<base::Error> ask(const google::protobuf::Message& request,
                                 google::protobuf::Message& response, const AdminCall& call);

  struct Line;
  explicit Admin(std::unique_ptr<Line> line);
  std::unique_ptr<Line> line_;
};

}  // namespace parley::client

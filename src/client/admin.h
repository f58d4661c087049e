// Admin: what an operator may ask of the node on this machine, over the socket in its data folder. No token
// is needed: who may open the socket may do all of it. Each call is made once. Owned by: the program. One
// thread; every call blocks it.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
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

  WriteOutcome<v1::AddNodeResponse> add(const v1::AddNodeRequest& request, const AdminCall& call);
  WriteOutcome<v1::RemoveNodeResponse> remove(const v1::RemoveNodeRequest& request, const AdminCall& call);
  WriteOutcome<v1::ReplaceNodeResponse> replace(const v1::ReplaceNodeRequest& request, const AdminCall& call);
  WriteOutcome<v1::TransferLeadershipResponse> transfer(const v1::TransferLeadershipRequest& request,
                                                        const AdminCall& call);
  WriteOutcome<v1::VerifyNodesResponse> verify(const AdminCall& call);
  base::Result<v1::GetStatusResponse> status(const AdminCall& call);
  // For as long as it takes; a node that hangs is given up after `call.timeout` without a sign of life. An
  // error of `take` ends it.
  base::Result<void> back_up(const AdminCall& call,
                             const std::function<base::Result<void>(const v1::BackupResponse&)>& take);

 private:
  struct Line;
  explicit Admin(std::unique_ptr<Line> line);
  std::unique_ptr<Line> line_;
};

}  // namespace parley::client

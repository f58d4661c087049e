// AdminSocket adds a Unix socket in the data folder to the addresses on which the gateway listens. The file's
// permissions decide which users can connect, so cluster administration over this socket needs no token. An
// AdminSocket must be destroyed before its gateway.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "gateway/gateway.h"

namespace parley::gateway {

class AdminSocket {
 public:
  // The process must hold the lock on `data_folder`. The error is a message for the operator.
  [[nodiscard]] static std::expected<std::unique_ptr<AdminSocket>, std::string> listen(
      const std::string& data_folder, Gateway& gateway);
  // Stops accepting connections and removes the socket file.
  ~AdminSocket();
  AdminSocket(const AdminSocket&) = delete;
  AdminSocket& operator=(const AdminSocket&) = delete;

 private:
  AdminSocket(std::string path, Gateway& gateway) : path_(std::move(path)), gateway_(gateway) {}

  const std::string path_;
  Gateway& gateway_;
};

}  // namespace parley::gateway

// The HTTP server of the lab's page. It listens only on the loopback interface, and keeps no state between
// requests. One thread uses it.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

namespace parley::lab {

class PageServer {
 public:
  // Listens on 127.0.0.1. The port 0 selects a free port. The error is a sentence for the user.
  [[nodiscard]] static std::expected<std::unique_ptr<PageServer>, std::string> listen(std::uint16_t port);
  ~PageServer();

  // Returns the page's address, such as "http://127.0.0.1:8090/".
  [[nodiscard]] std::string url() const;
  // Serves requests until the process receives SIGINT or SIGTERM.
  void run();

 private:
  class Listener;
  explicit PageServer(std::unique_ptr<Listener> listener);

  std::unique_ptr<Listener> listener_;
};

}  // namespace parley::lab

// Client sends outgoing HTTP requests with libcurl, and applies the address rules (outbound/address_rules.h)
// to URLs from the API. It keeps connections open for later requests to the same server. Thread-safe: each
// request runs on its caller's thread, so a slow server delays only the threads that call it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/net/ip_network.h"
#include "outbound/sender.h"

namespace parley::outbound {

struct ClientOptions {
  // The private networks that URLs from the API may reach.
  std::vector<base::IpNetwork> allowed_networks;
  // The URL of an HTTP proxy for all requests. If empty, no proxy is used, whatever the environment says.
  std::string proxy;
  // Returns a host's numeric addresses. If empty, the system's resolver is used.
  std::function<std::vector<std::string>(const std::string& host)> lookup;
  // Used only by ConcurrentClient (concurrent_client.h), and ignored by the class Client below.
  // ConcurrentClient trusts these CAs besides the system's, unless a request sets `trusted_cas_pem`.
  std::string extra_cas_pem;
};

class Client final : public Sender {
 public:
  explicit Client(ClientOptions options = {});
  ~Client() override;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  [[nodiscard]] Result send(const Request& request, const std::stop_token& stop) override;

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace parley::outbound

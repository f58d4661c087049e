// PushService runs the script push_service.mjs, a push service for tests, on a loopback address. It controls
// the service through HTTP requests. The comment at the top of the script describes these requests and their
// JSON responses, including the array that pushes() returns. Any failure of the service stops the test
// program.
//
// Create the object on the test's main thread, because the service is killed when the thread that started it
// exits.
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "cli/launcher/child_process.h"
#include "outbound/client.h"
#include "tests/support/test_folder.h"

namespace parley::testing {

// A subscription as a browser reports it.
struct BrowserSubscription {
  std::string endpoint;
  std::string p256dh;
  std::string auth;
};

class PushService {
 public:
  PushService();

  [[nodiscard]] const std::string& origin() const { return origin_; }
  // Returns the CA that a sender must trust.
  [[nodiscard]] const std::string& ca_pem() const { return ca_pem_; }

  // Creates a subscription that accepts pushes of up to `max_bytes` from the owner of `vapid_public_key`.
  [[nodiscard]] BrowserSubscription subscribe(const std::string& vapid_public_key,
                                              std::size_t max_bytes = 4'096);
  // Makes the service respond to the next valid push to `endpoint` with `status` and `headers`. If `status`
  // is 0, the service does not respond to that push.
  void set_next_response(const std::string& endpoint, unsigned status, const outbound::Headers& headers = {});
  // Returns an array of all pushes to `endpoint`, oldest first.
  [[nodiscard]] nlohmann::json pushes(const std::string& endpoint);

 private:
  nlohmann::json call(const std::string& method, const std::string& url, const std::string& body = "");

  test::TestFolder folder_;
  std::optional<launcher::ChildProcess> process_;
  std::string ca_pem_;
  std::string origin_;
  outbound::Client client_;
};

}  // namespace parley::testing

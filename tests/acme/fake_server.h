// FakeServer is an ACME server in memory. It implements outbound::Sender, so the code under test passes its
// HTTP requests directly to this class. FakeServer checks nonces and the sequence of the protocol's steps,
// and issues real certificates on a clock that the test controls. It does not check the signatures of
// requests; the tests against the real ACME server pebble cover those. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "outbound/sender.h"

namespace parley::acme {

class FakeServer final : public outbound::Sender {
 public:
  static constexpr const char* kDirectory = "https://ca.test/directory";

  struct Account {
    std::string public_key;
    std::string contact;
    bool is_deactivated = false;
  };
  struct Order {
    std::string account_url;
    std::string domain;
    std::string replaces;
    std::string status = "pending";
    std::string attempted_challenge;
    std::string chain_pem;
  };

  explicit FakeServer(std::function<std::int64_t()> now_unix_s) : now_unix_s_(std::move(now_unix_s)) {}
  [[nodiscard]] outbound::Result send(const outbound::Request& request, const std::stop_token& stop) override;

  [[nodiscard]] static outbound::Response problem(unsigned status, const std::string& type);
  [[nodiscard]] static outbound::Result unreachable();

  // Hooks with which a test injects faults. They run before and after the server handles a request, and
  // receive the first part of the URL's path, such as "finalize". If a hook returns a result, the client gets
  // that result instead of the server's response. If `before` returns one, the server does not handle the
  // request at all.
  std::function<std::optional<outbound::Result>(const std::string& resource)> before;
  std::function<std::optional<outbound::Result>(const std::string& resource)> after;
  // Returns true if the domain gives the expected answer to a challenge.
  std::function<bool(const std::string& type, const std::string& token, const std::string& expected)>
      validate;
  // The status of a challenge whose validation has failed. If this is unset, the challenge, its authorization
  // and its order all become invalid. If it is set, the authorization and the order stay pending, as in
  // step-ca.
  std::optional<std::string> failed_challenge_status;
  std::int64_t lifetime_s = 90 * 86'400;
  std::optional<std::string> renewal_info;  // The response to an ARI request. If unset, ARI is not offered.

  std::map<std::string, Account> accounts;  // By URL.
  std::vector<Order> orders;
  // The first part of each request's path, such as "finalize". It includes the requests that the `before`
  // hook answered.
  std::vector<std::string> requests;
  std::vector<std::int64_t> issued;  // The time at which each certificate was issued.
  std::vector<std::string> revoked;  // The revoked certificates in DER.

 private:
  struct Signed;
  [[nodiscard]] outbound::Response respond(const outbound::Request& request, const std::string& origin,
                                           const std::string& resource);
  [[nodiscard]] outbound::Response respond_to_account(const Signed& request);
  [[nodiscard]] outbound::Response respond_to_order(const Signed& request, Order& order);

  std::function<std::int64_t()> now_unix_s_;
  std::set<std::string> nonces_;
  int next_id_ = 0;
};

}  // namespace parley::acme

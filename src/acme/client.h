// Client sends the requests of the ACME protocol to one server. It fetches the server's directory when it
// first needs it, and repeats a request whose nonce the server rejects. Retrying after a network or server
// failure is up to the caller. A Client is meant for a short series of requests. Its methods block. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "acme/types.h"
#include "outbound/sender.h"

namespace parley::acme {

struct ClientOptions {
  std::string directory_url;
  std::string trusted_cas_pem;  // The CAs of the server's own certificate. If empty, the system's CAs.
};

// The data that a Client has received from the server. The next Client can reuse it, and so skip the requests
// for the directory and for a nonce. It is unrelated to a chat session.
struct Session {
  std::optional<Directory> directory;
  std::string nonce;  // The single-use number that the next signed request must contain.
};

class Client {
 public:
  Client(outbound::Sender& sender, ClientOptions options, Session& session, std::int64_t now_unix_s,
         std::stop_token stop)
      : sender_(sender),
        options_(std::move(options)),
        session_(session),
        now_unix_s_(now_unix_s),
        stop_(std::move(stop)) {}

  // Creates an ACME account for the key `key_pem`, agrees to the server's terms of service, and returns the
  // account's URL. If the key has an account already, returns the URL of that account.
  [[nodiscard]] Result<std::string> register_account(const std::string& key_pem, const std::string& email);
  [[nodiscard]] Result<void> set_email(const Account& account, const std::string& email);
  // Makes the server refuse all further requests from the account.
  [[nodiscard]] Result<void> deactivate(const Account& account);

  // Returns the new order's URL. `replaced_id` is the renewal_id() of the certificate that the order renews,
  // or empty. If an order names the certificate that it renews, Let's Encrypt exempts the order from its rate
  // limits.
  [[nodiscard]] Result<std::string> create_order(const Account& account, const std::string& domain,
                                                 const std::string& replaced_id);
  [[nodiscard]] Result<Order> fetch_order(const Account& account, const std::string& url);
  [[nodiscard]] Result<Authorization> fetch_authorization(const Account& account, const std::string& url);
  [[nodiscard]] Result<void> request_validation(const Account& account, const std::string& challenge_url);
  // Asks the server to issue the certificate. A server accepts this only once for each order.
  [[nodiscard]] Result<Order> finalize(const Account& account, const std::string& finalize_url,
                                       std::string_view signing_request_der);
  // Returns the certificate and its issuers in PEM.
  [[nodiscard]] Result<std::string> download_chain(const Account& account, const std::string& url);

  // Revokes a certificate because its key is compromised. The request is signed with that key, so it needs no
  // account. Succeeds if the certificate is revoked already.
  [[nodiscard]] Result<void> revoke(std::string_view certificate_der, const std::string& key_pem);
  // Returns nullopt if the server does not offer renewal information, or if `renewal_id` is empty.
  [[nodiscard]] Result<std::optional<RenewalWindow>> fetch_renewal_window(const std::string& renewal_id);

 private:
  [[nodiscard]] Result<Directory> directory();
  [[nodiscard]] Result<std::string> take_nonce();
  [[nodiscard]] Result<outbound::Response> post(const Account& signer, const std::string& url,
                                                std::string_view payload);
  // Returns an error unless the response has a status of 2xx.
  [[nodiscard]] Result<outbound::Response> send(const char* method, const std::string& url,
                                                std::string body = "");
  [[nodiscard]] Result<Order> order_in(const Result<outbound::Response>& response) const;
  [[nodiscard]] std::int64_t retry_after_s(const outbound::Response& response) const;

  outbound::Sender& sender_;
  const ClientOptions options_;
  Session& session_;
  const std::int64_t now_unix_s_;
  const std::stop_token stop_;
};

}  // namespace parley::acme

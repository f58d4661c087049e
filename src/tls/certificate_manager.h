// CertificateManager creates a node's TLS contexts, which hold the certificates that the node currently
// presents. The node issues its own certificate from the cluster's CA at startup and once a day, and never
// writes it to disk. If the operator supplies certificate files for clients, the certificate manager reloads
// them when they change. Background tasks install the certificates for ACME, and replace the CA.
//
// Thread-safe. The non-const methods and redeem_join_token() may block on disk I/O, so the network thread
// must not call them.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/ca_set.h"
#include "tls/certificate_authority.h"
#include "tls/context.h"
#include "tls/verify_chain.h"

namespace parley::tls {

struct CertificateManagerOptions {
  base::NodeId node;
  std::string folder;              // The folder that holds the cluster's CA.
  std::vector<std::string> hosts;  // The names and addresses by which clients reach this node.
  std::string web_app_host;        // The host that browsers use (--advertise-http).
  // The operator's certificate chain. If empty, the node's own certificate is used instead.
  std::string chain_file;
  std::string key_file;
};

class CertificateManager {
 public:
  [[nodiscard]] static Result<std::shared_ptr<CertificateManager>> open(CertificateManagerOptions options,
                                                                        std::int64_t now_unix_s);
  CertificateManager(CertificateManagerOptions options, CaSet cas)
      : options_(std::move(options)), cas_(std::move(cas)) {}

  [[nodiscard]] Context for_peers() const;
  [[nodiscard]] Context for_clients() const;

  // The first problem that the last call to refresh() or set_public_certificate() found. Both methods check
  // the cluster's CA, then the public certificate, and then the default certificate. The node presents the
  // default certificate to clients that do not ask for the public certificate's host.
  [[nodiscard]] CertificateProblem problem() const;

  // Renews the node's own certificate if that is due, and rereads the operator's certificate files. Returns
  // true if a new certificate from those files is now in use. After an error, the previous certificate stays
  // in use.
  [[nodiscard]] Result<bool> refresh(std::int64_t now_unix_s);
  // Returns true if the last refresh() rejected the operator's certificate files. A restart with these files
  // may fail.
  [[nodiscard]] bool are_files_refused() const { return are_files_refused_; }

  // Presents `credential` to the clients that ask for `host` (SNI). Clients that dial an IP address or
  // another name get the same certificate as before. After an error, nothing has changed.
  [[nodiscard]] Result<void> set_public_certificate(const std::string& host, const Credential& credential,
                                                    std::int64_t now_unix_s);
  // Answers the TLS-ALPN-01 challenge: presents `credential` to the clients that ask for `host` and offer
  // kAcmeProtocol. This lasts until the next call of this method or of clear_challenge_certificate().
  [[nodiscard]] Result<void> set_challenge_certificate(const std::string& host, const Credential& credential);
  void clear_challenge_certificate();
  // Sets the response that the redirect port sends for the HTTP-01 challenge with this token. An empty token
  // ends the challenge.
  void set_http_challenge(std::string token, std::string response);
  [[nodiscard]] std::optional<std::string> http_challenge_response(std::string_view token) const;

  // Returns a copy of the CAs that this node trusts.
  [[nodiscard]] CaSet cas() const;
  // Stores the new CA with CaSet::store_offer(), and makes the node refuse joins for a few seconds. A
  // rotation is about to begin, and a machine that joined now would not have the new CA.
  [[nodiscard]] Result<void> store_offered_ca(const CertificateAuthority& offered, std::int64_t now_unix_s);
  // Runs one step of a CA rotation on the set of CAs. New connections then use the resulting set.
  [[nodiscard]] Result<void> change_cas(const std::function<Result<void>(CaSet&)>& step,
                                        std::int64_t now_unix_s);
  // Records whether a CA rotation is still in progress in the cluster. While it is, refuses_joins() returns
  // true, even after this node has completed its own steps of the rotation.
  void set_rotation_unfinished(bool is_unfinished) { is_rotation_unfinished_ = is_unfinished; }
  // Returns true during a CA rotation, and for a few seconds after store_offered_ca(). A machine that joined
  // then would not have the new CA.
  [[nodiscard]] bool refuses_joins(std::int64_t now_unix_s) const;

  // Redeems the join token whose secret is in `request`, and returns the response to send to the joining
  // machine. tls/join_token.h describes the request and the response, and when a token can be used again.
  [[nodiscard]] Result<std::string> redeem_join_token(std::string_view request,
                                                      std::int64_t now_unix_s) const;

 private:
  // The caller of these methods must hold update_mutex_.
  [[nodiscard]] Result<void> renew_node_certificate(const CaSet& cas, std::int64_t now_unix_s);
  [[nodiscard]] Result<bool> reload_files(std::int64_t now_unix_s);
  void publish_client_context();
  void publish_problem(std::int64_t now_unix_s);
  [[nodiscard]] CertificateProblem check_files(const Credential& files, const Context& serving,
                                               std::int64_t now_unix_s) const;
  [[nodiscard]] CertificateProblem check_in_use(std::int64_t now_unix_s) const;

  const CertificateManagerOptions options_;
  std::atomic<bool> are_files_refused_{false};
  std::atomic<bool> is_rotation_unfinished_{false};

  // Serializes changes of the certificates and CAs, and guards the fields up to mutex_. It is held during
  // disk I/O.
  std::mutex update_mutex_;
  std::optional<std::int64_t> renewed_unix_s_;
  std::optional<Credential> file_credential_;
  // The TLS context for clients whose host name has no certificate in `host_certificates_`. It presents the
  // certificate from the operator's files, or else the node's own certificate.
  std::optional<Context> default_for_clients_;
  HostCertificates host_certificates_;
  std::optional<Credential> public_credential_;

  // Guards the remaining fields, and is held only briefly. Code that changes `cas_` must hold update_mutex_
  // too.
  mutable std::mutex mutex_;
  CaSet cas_;
  std::optional<std::int64_t> offered_unix_s_;
  std::string http_challenge_token_;
  std::string http_challenge_response_;
  // Both contexts are set once open() has succeeded.
  std::optional<Context> for_peers_;
  std::optional<Context> for_clients_;
  CertificateProblem problem_;
};

}  // namespace parley::tls

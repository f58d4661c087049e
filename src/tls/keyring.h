// Keyring provides the TLS contexts with the certificates that a node currently presents. The node issues its
// own certificate from the cluster's CA at startup and once a day, and never writes it to disk. If the
// operator supplies certificate files for clients, the keyring reloads them when they change.
//
// Only one thread may call refresh(), which blocks on disk I/O. All other methods are thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/certificate_authority.h"
#include "tls/context.h"
#include "tls/verify_chain.h"

namespace parley::tls {

struct KeyringOptions {
  base::NodeId node;
  std::string folder;              // The folder that holds the cluster's CA.
  std::vector<std::string> hosts;  // The names and addresses by which clients reach this node.
  std::string web_app_host;        // The host that browsers use (--advertise-http).
  // The operator's certificate chain. If empty, clients get the node's own certificate.
  std::string chain_file;
  std::string key_file;
};

class Keyring {
 public:
  [[nodiscard]] static Result<std::shared_ptr<Keyring>> open(KeyringOptions options, std::int64_t now_unix_s);
  Keyring(KeyringOptions options, CertificateAuthority ca)
      : options_(std::move(options)), ca_(std::move(ca)) {}

  [[nodiscard]] Context for_peers() const;
  [[nodiscard]] Context for_clients() const;

  // The most severe problem with the certificates in use, as of the last refresh().
  [[nodiscard]] CertificateProblem problem() const;

  // Renews the node's own certificate if that is due, and rereads the operator's certificate files. Returns
  // true if a new certificate from those files is now in use. After an error, the previous certificate stays
  // in use.
  [[nodiscard]] Result<bool> refresh(std::int64_t now_unix_s);
  // Returns true if the last refresh() rejected the operator's certificate files. A restart with these files
  // may fail.
  [[nodiscard]] bool are_files_refused() const { return are_files_refused_; }

  // Uses up the join token with this secret, and returns the CA's certificate and private key in PEM.
  [[nodiscard]] Result<std::string> redeem_join_token(std::string_view secret, std::int64_t now_unix_s) const;

 private:
  [[nodiscard]] Result<void> renew_node_certificate(std::int64_t now_unix_s);
  [[nodiscard]] Result<bool> reload_files(std::int64_t now_unix_s);
  [[nodiscard]] CertificateProblem check_files(const Credential& files, const Context& serving,
                                               std::int64_t now_unix_s) const;
  [[nodiscard]] CertificateProblem check_in_use(std::int64_t now_unix_s) const;

  const KeyringOptions options_;
  const CertificateAuthority ca_;
  std::optional<std::int64_t> renewed_unix_s_;
  std::optional<Credential> file_credential_;
  std::atomic<bool> are_files_refused_{false};
  mutable std::mutex mutex_;
  // Both contexts are guarded by mutex_, and are set once open() has succeeded.
  std::optional<Context> for_peers_;
  std::optional<Context> for_clients_;
  CertificateProblem problem_;  // Guarded by mutex_.
};

}  // namespace parley::tls

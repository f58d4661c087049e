// The class Certificates refreshes the node's tls::CertificateManager, and logs certificate changes and
// problems for the operator. Used only on the main thread.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "parleyd/options.h"
#include "tls/certificate_manager.h"

namespace parley::parleyd {

class Certificates {
 public:
  [[nodiscard]] static std::expected<Certificates, std::string> open(const Options& options);

  // Returns null if the node runs without --tls.
  [[nodiscard]] std::shared_ptr<tls::CertificateManager> certificate_manager() const {
    return certificate_manager_;
  }
  [[nodiscard]] tls::CertificateProblem problem() const;
  // Loads the public certificate from the local file in which the node keeps a copy, if that copy exists and
  // is usable. The node presents the copy to clients until the replicated state provides the current
  // certificate. Call this method before the ports accept connections.
  void load_public_certificate_copy(const operations::PublicCertificateSettings& acme);
  // Renews or reloads the certificates if necessary, and logs each new problem once. Call it about once a
  // second.
  void refresh();

 private:
  std::shared_ptr<tls::CertificateManager> certificate_manager_;
  std::string last_warning_;
};

// Checks the certificates for `parleyd check-config`. Returns an error if the node would fail to start, or if
// clients would reject its certificate. Otherwise returns a list of warnings. If root runs the check with
// --tls on another user's data folder, the process switches to that user permanently. The node normally runs
// as that user, so this tests whether the node can read the certificate files.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> check_certificates(const Options& options);

}  // namespace parley::parleyd

// Installer reads the secret record that holds the domain's ACME data (State, in state.h), and installs the
// public certificate and the answer to the current challenge in this node's certificate manager. It uses
// stale reads, so it works without a leader. It also writes the certificate to the local file `copy_file`, so
// that the node can present it immediately after a restart. Thread-safe.
#pragma once

#include <mutex>
#include <string>

#include "operations/public_certificate/settings.h"
#include "operations/public_certificate/state.h"

namespace parley::operations::public_certificate {

class Installer {
 public:
  Installer(const PublicCertificateSettings& settings, ClusterAccess& cluster, const SecretRecords& secrets,
            tls::CertificateManager& certificate_manager)
      : domain_(settings.domain),
        copy_file_(settings.copy_file),
        cluster_(cluster),
        secrets_(secrets),
        certificate_manager_(certificate_manager) {}

  // Reads the domain's ACME record, installs its certificate and its challenge if they have changed, and
  // returns the record's contents.
  [[nodiscard]] base::Result<VersionedState> refresh();

 private:
  void install_certificate(const StoredCertificate& certificate, std::int64_t now_unix_s);
  void store_copy(const StoredCertificate& certificate) const;
  void install_challenge(const StoredOrder& order, std::int64_t now_unix_s);

  const std::string domain_;
  const std::string copy_file_;
  ClusterAccess& cluster_;
  const SecretRecords& secrets_;
  tls::CertificateManager& certificate_manager_;
  // Held during the whole of refresh(). Otherwise, a thread that has read an older version of the record
  // could overwrite what another thread has installed from a newer version.
  std::mutex mutex_;
  VersionedState installed_;
};

}  // namespace parley::operations::public_certificate

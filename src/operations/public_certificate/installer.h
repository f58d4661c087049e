// Installer keeps a node's keyring in step with the replicated State: it installs the public certificate, and
// the answer to the current challenge. It reads only the node's own copy of the record, so it works without a
// leader. Thread-safe.
#pragma once

#include <mutex>
#include <string>

#include "operations/public_certificate/state.h"

namespace parley::operations::public_certificate {

class Installer {
 public:
  Installer(std::string domain, ClusterAccess& cluster, const SecretRecords& secrets, tls::Keyring& keyring)
      : domain_(std::move(domain)), cluster_(cluster), secrets_(secrets), keyring_(keyring) {}

  // Reads the record, installs what has changed, and returns the record's contents.
  [[nodiscard]] base::Result<VersionedState> refresh();

 private:
  void install_certificate(const StoredCertificate& certificate, std::int64_t now_unix_s);
  void install_challenge(const StoredOrder& order, std::int64_t now_unix_s);

  const std::string domain_;
  ClusterAccess& cluster_;
  const SecretRecords& secrets_;
  tls::Keyring& keyring_;
  // Held during the whole refresh, so that an older read cannot overwrite what a newer one installed.
  std::mutex mutex_;
  VersionedState installed_;
};

}  // namespace parley::operations::public_certificate

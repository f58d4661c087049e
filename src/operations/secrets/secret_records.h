// SecretRecords stores secrets, such as the public certificate's private key, in cluster records. It seals
// (encrypts and authenticates) each value with the cluster key. That key is derived from the CA's private
// key. Every machine that joins receives the CA's key, and so can read the secrets. The CA's key never enters
// the log or the state, so a data folder or a backup does not reveal the secrets. A sealed value is bound to
// its record's name, and cannot be moved to another record.
//
// Thread-safe, and without state of its own. The methods block like those of ClusterAccess.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "operations/cluster/cluster_access.h"

namespace parley::tls {
class CertificateManager;
}

namespace parley::operations {

// The secret NAME is stored in the record "secret/NAME". No other record may have this prefix. These records
// are sealed, with one exception: KeyStore writes the record "secret/integrations" unsealed if the node runs
// without TLS, or accepts peers without TLS.
inline constexpr std::string_view kSecretRecordPrefix = "secret/";
inline constexpr std::size_t kMaxSecretBytes = 63UL * 1024;

struct Secret {
  enum class State : std::uint8_t {
    absent,
    present,
    // The record exists, but this node's cluster key cannot decrypt it. That happens, for example, after a
    // backup was restored with another CA. The task that uses the secret decides whether to recover it or to
    // replace it.
    unreadable,
  };
  std::string name;
  std::string value;       // Empty unless the secret is present.
  base::Position version;  // The position of the last write. None if the record does not exist.
  State state = State::absent;
};

class SecretRecords {
 public:
  // If `certificate_manager` is null, all methods fail with NO_TLS.
  SecretRecords(ClusterAccess& cluster, std::shared_ptr<const tls::CertificateManager> certificate_manager)
      : cluster_(cluster), certificate_manager_(std::move(certificate_manager)) {}

  [[nodiscard]] base::Result<Secret> read(std::string_view name, node::ReadMode mode) const;
  // A compare-and-set, like ClusterAccess::write(): the write succeeds only if the stored secret still has
  // `secret.version`. A CA rotation changes the version of each readable secret, so it can make a write fail
  // although the value is unchanged. `secret.state` is ignored, and an empty value makes the secret absent.
  [[nodiscard]] base::Result<base::Position> write(const Secret& secret) const;

  // Re-encrypts every readable secret with the cluster key that is derived from this node's current CA. Skips
  // the secrets that already use that key.
  [[nodiscard]] base::Result<void> reseal_all() const;

 private:
  ClusterAccess& cluster_;
  std::shared_ptr<const tls::CertificateManager> certificate_manager_;
};

}  // namespace parley::operations

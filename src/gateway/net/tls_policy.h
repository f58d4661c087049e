// TlsPolicy describes whether a node's ports use TLS, and whether they still accept plaintext.
#pragma once

#include <memory>

#include "tls/certificate_manager.h"

namespace parley::gateway {

struct TlsPolicy {
  std::shared_ptr<const tls::CertificateManager> certificate_manager;  // Null if TLS is not configured.
  bool allows_plaintext = false;  // The setting `insecure`. Also used to migrate to TLS.

  [[nodiscard]] bool requires_tls() const { return certificate_manager && !allows_plaintext; }
};

}  // namespace parley::gateway

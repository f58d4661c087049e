// TlsPolicy describes whether a node's ports use TLS, and whether they still accept plaintext.
#pragma once

#include <memory>

#include "tls/certificate_manager.h"

namespace parley::gateway {

struct TlsPolicy {
  std::shared_ptr<const tls::CertificateManager> certificate_manager;  // Null if TLS is not configured.
  // The setting `insecure`. If it is true, the ports accept plaintext connections even if TLS is configured.
  // The node also dials its peers in plaintext, and switches to TLS if a peer requires it. This lets an
  // operator convert a running cluster to TLS one node at a time.
  bool allows_plaintext = false;

  [[nodiscard]] bool requires_tls() const { return certificate_manager && !allows_plaintext; }
};

}  // namespace parley::gateway

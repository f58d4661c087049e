// Encryption: whether a node's ports speak TLS. Owned by: nobody, a value. Any thread.
#pragma once

#include <memory>

#include "tls/keyring.h"

namespace parley::gateway {

struct Encryption {
  std::shared_ptr<const tls::Keyring> keyring;  // none: all is in clear
  bool takes_clear_too = false;                 // while a cluster moves to TLS

  [[nodiscard]] bool is_demanded() const { return keyring && !takes_clear_too; }
};

}  // namespace parley::gateway

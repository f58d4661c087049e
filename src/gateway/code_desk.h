// Who comes to the peer port without a certificate may say the secret of a one-time code (tls/codes.h), and
// is told the authority or nothing. Private to gateway. Owned by: its doorway. The loop's thread alone.
#pragma once

#include <memory>

#include "gateway/client_connection.h"
#include "gateway/tls_gate.h"
#include "tls/keyring.h"

namespace parley::gateway {

[[nodiscard]] std::shared_ptr<ClientConnection> hear_code(ConnectionHome& home, TlsGate& gate,
                                                          const tls::Keyring& keyring, Accepted accepted);

}  // namespace parley::gateway

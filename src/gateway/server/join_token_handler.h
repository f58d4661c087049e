// The node's side of redeeming a join token (see tls/join_token.h). A machine that connects to the peer port
// without a certificate may send a request with the token's secret. The request may also include a claim,
// which is a hash that identifies the machine.
//
// If the node accepts the secret, it responds with the CA's certificate and key. If the request includes a
// claim, the response also has the data that was stored with the token, such as the shared settings. If the
// node rejects the secret, it closes the connection without a response.
//
// JoinTokenRedeemer checks the secret on another thread. The handler itself is used only on the network
// thread.
#pragma once

#include <memory>

#include "gateway/server/client_connection.h"
#include "gateway/server/join_token_redeemer.h"
#include "gateway/server/tls_acceptor.h"

namespace parley::gateway {

// Starts reading the join token's secret from `accepted`, whose TLS handshake must be complete.
[[nodiscard]] std::shared_ptr<ClientConnection> start_join_token_handler(ConnectionContext& context,
                                                                         TlsAcceptor& tls_acceptor,
                                                                         JoinTokenRedeemer& redeemer,
                                                                         AcceptedSocket accepted);

}  // namespace parley::gateway

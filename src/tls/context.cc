#include "tls/context.h"

#include <algorithm>
#include <ranges>

#include "tls/openssl.h"

namespace parley::tls {
namespace {

// Selects `wanted` if the ALPN list `offered` contains it. Each name in the list is preceded by a length
// byte.
bool select_protocol(std::string_view wanted, std::string_view offered, const unsigned char** chosen,
                     unsigned char* size) {
  while (!offered.empty()) {
    const std::string_view name = offered.substr(1, static_cast<unsigned char>(offered.front()));
    if (name == wanted) {
      *chosen = as_unsigned_bytes(name);
      *size = static_cast<unsigned char>(name.size());
      return true;
    }
    offered.remove_prefix(name.size() + 1);
  }
  return false;
}

int select_http_protocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* size,
                         const unsigned char* offered, unsigned offered_size, void* /*user_data*/) {
  for (const std::string_view wanted : {"h2", "http/1.1", "http/1.0"}) {
    if (select_protocol(wanted, view_of(offered, offered_size), chosen, size)) {
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Makes the client certificate optional if the client offers the join protocol. After a HelloRetryRequest,
// OpenSSL may call this function again with a different list, or not call it again. A connection's rights
// must therefore depend only on the certificate that it finally presented, never on the selected protocol.
int select_join_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* size,
                         const unsigned char* offered, unsigned offered_size, void* /*user_data*/) {
  if (!select_protocol(kJoinProtocol, view_of(offered, offered_size), chosen, size)) {
    return SSL_TLSEXT_ERR_NOACK;
  }
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  return SSL_TLSEXT_ERR_OK;
}

Result<void> use_credential(SSL_CTX* context, const Credential& credential) {
  const auto parsed = read_credential(credential);
  if (!parsed) {
    return std::unexpected(parsed.error());
  }
  bool is_accepted = SSL_CTX_use_certificate(context, parsed->chain.front().get()) == 1 &&
                     SSL_CTX_use_PrivateKey(context, parsed->key.get()) == 1;
  for (const Certificate& issuer : parsed->chain | std::views::drop(1)) {
    is_accepted = is_accepted && SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, issuer.get()) == 1;
  }
  return is_accepted ? Result<void>() : std::unexpected("the certificate cannot be used: " + last_error());
}

// Adds the CAs in `authorities_pem` to the trusted roots. If the PEM text is malformed, none is trusted.
void trust_cas(SSL_CTX* context, const std::string& ca_pem) {
  if (const auto authorities = read_certificates(ca_pem)) {
    for (const Certificate& authority : *authorities) {
      ensure_openssl(X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) == 1);
    }
  }
}

}  // namespace

Context::Context() : context_(SSL_CTX_new(TLS_method()), SSL_CTX_free) {
  SSL_CTX* const context = context_.get();
  ensure_openssl(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 &&
                 SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);
  // Finite-field groups are excluded, because they let any client keep the network thread busy for 100 ms.
  std::string groups = "X25519:P-256:P-384";
  ensure_openssl(SSL_CTX_ctrl(context, SSL_CTRL_SET_GROUPS_LIST, 0, groups.data()) == 1);
  // Session resumption is disabled, because connections are long-lived.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_PRIORITIZE_CHACHA | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Without AUTO_RETRY, a read returns after each record that has no application data. A client that sends
  // only such records therefore cannot hold the thread.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_read_ahead(context, 1);
}

Result<Context> Context::for_server(const Credential& credential) {
  Context result;
  SSL_CTX_set_alpn_select_cb(result.context_.get(), select_http_protocol, nullptr);
  const auto installed = use_credential(result.context_.get(), credential);
  return installed ? Result<Context>(std::move(result)) : std::unexpected(installed.error());
}

Result<Context> Context::for_peers(const Credential& credential, const std::string& ca_pem) {
  Context result;
  SSL_CTX* const context = result.context_.get();
  ensure_openssl(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
  trust_cas(context, ca_pem);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_alpn_select_cb(context, select_join_protocol, nullptr);
  // Send the CA's certificate too, because a machine with a join token knows only the CA's fingerprint.
  const auto installed = use_credential(context, {credential.chain_pem + ca_pem, credential.key_pem});
  return installed ? Result<Context>(std::move(result)) : std::unexpected(installed.error());
}

Context Context::for_client(const Trust& trust) {
  Context result;
  if (trust.authorities_pem.empty()) {
    ensure_openssl(SSL_CTX_set_default_verify_paths(result.context_.get()) == 1);
  } else {
    trust_cas(result.context_.get(), trust.authorities_pem);
  }
  SSL_CTX_set_verify(result.context_.get(), SSL_VERIFY_PEER, nullptr);
  return result;
}

Context Context::for_unverified_client() { return {}; }

Context Context::for_join() {
  Context result;
  const std::string offered = static_cast<char>(kJoinProtocol.size()) + std::string(kJoinProtocol);
  ensure_openssl(SSL_CTX_set_min_proto_version(result.context_.get(), TLS1_3_VERSION) == 1 &&
                 SSL_CTX_set_alpn_protos(result.context_.get(), as_unsigned_bytes(offered),
                                         static_cast<unsigned>(offered.size())) == 0);
  return result;
}

CertificateInfo Context::certificate_info() const {
  return describe_certificate(*SSL_CTX_get0_certificate(context_.get()));
}

bool Context::is_valid_for_host(const std::string& host) const {
  return matches_host(*SSL_CTX_get0_certificate(context_.get()), host);
}

}  // namespace parley::tls

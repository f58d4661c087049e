#include "tls/context.h"

#include <algorithm>
#include <ranges>

#include "tls/openssl.h"

namespace parley::tls {
namespace {

// Selects `wanted` if the ALPN list `offered` contains it. Each name in the list is preceded by a length
// byte.
bool choose(std::string_view wanted, std::string_view offered, const unsigned char** chosen,
            unsigned char* size) {
  while (!offered.empty()) {
    const std::string_view name = offered.substr(1, static_cast<unsigned char>(offered.front()));
    if (name == wanted) {
      *chosen = raw(name);
      *size = static_cast<unsigned char>(name.size());
      return true;
    }
    offered.remove_prefix(name.size() + 1);
  }
  return false;
}

int choose_http(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                unsigned offered_size, void* /*user_data*/) {
  for (const std::string_view wanted : {"h2", "http/1.1", "http/1.0"}) {
    if (choose(wanted, view_of(offered, offered_size), chosen, size)) {
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Makes the client certificate optional if the client offers the join protocol. After a HelloRetryRequest,
// OpenSSL may call this function again with a different list, or not call it again. A connection's rights
// must therefore depend only on the certificate that it finally presented, never on the selected protocol.
int choose_code(SSL* ssl, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                unsigned offered_size, void* /*user_data*/) {
  if (!choose(kCodeProtocol, view_of(offered, offered_size), chosen, size)) {
    return SSL_TLSEXT_ERR_NOACK;
  }
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  return SSL_TLSEXT_ERR_OK;
}

Result<void> show(SSL_CTX* context, const Credential& own) {
  const auto read = read_credential(own);
  if (!read) {
    return std::unexpected(read.error());
  }
  bool is_taken = SSL_CTX_use_certificate(context, read->chain.front().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(context, read->key.get()) == 1;
  for (const Certificate& above : read->chain | std::views::drop(1)) {
    is_taken = is_taken && SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, above.get()) == 1;
  }
  return is_taken ? Result<void>() : std::unexpected("the certificate cannot be used: " + last_error());
}

// Adds the CAs in `authorities_pem` to the trusted roots. If the PEM text is malformed, none is trusted.
void believe(SSL_CTX* context, const std::string& authorities_pem) {
  if (const auto authorities = read_certificates(authorities_pem)) {
    for (const Certificate& authority : *authorities) {
      must(X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) == 1);
    }
  }
}

}  // namespace

Context::Context() : context_(SSL_CTX_new(TLS_method()), SSL_CTX_free) {
  SSL_CTX* const context = context_.get();
  must(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 &&
       SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);
  // Finite-field groups are excluded, because they let any client keep the network thread busy for 100 ms.
  std::string groups = "X25519:P-256:P-384";
  must(SSL_CTX_ctrl(context, SSL_CTRL_SET_GROUPS_LIST, 0, groups.data()) == 1);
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

Result<Context> Context::serving(const Credential& own) {
  Context made;
  SSL_CTX_set_alpn_select_cb(made.context_.get(), choose_http, nullptr);
  const auto shown = show(made.context_.get(), own);
  return shown ? Result<Context>(std::move(made)) : std::unexpected(shown.error());
}

Result<Context> Context::among_peers(const Credential& own, const std::string& authority_pem) {
  Context made;
  SSL_CTX* const context = made.context_.get();
  must(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
  believe(context, authority_pem);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_alpn_select_cb(context, choose_code, nullptr);
  // Send the CA's certificate too, because a machine with a join token knows only the CA's fingerprint.
  const auto shown = show(context, {own.chain_pem + authority_pem, own.key_pem});
  return shown ? Result<Context>(std::move(made)) : std::unexpected(shown.error());
}

Context Context::believing(const Trust& trust) {
  Context made;
  if (trust.authorities_pem.empty()) {
    must(SSL_CTX_set_default_verify_paths(made.context_.get()) == 1);
  } else {
    believe(made.context_.get(), trust.authorities_pem);
  }
  SSL_CTX_set_verify(made.context_.get(), SSL_VERIFY_PEER, nullptr);
  return made;
}

Context Context::looking() { return {}; }

Context Context::bringing_code() {
  Context made;
  const std::string offered = static_cast<char>(kCodeProtocol.size()) + std::string(kCodeProtocol);
  must(SSL_CTX_set_min_proto_version(made.context_.get(), TLS1_3_VERSION) == 1 &&
       SSL_CTX_set_alpn_protos(made.context_.get(), raw(offered), static_cast<unsigned>(offered.size())) ==
           0);
  return made;
}

CertificateFacts Context::own() const { return facts_of(*SSL_CTX_get0_certificate(context_.get())); }

bool Context::proves(const std::string& host) const {
  return is_for(*SSL_CTX_get0_certificate(context_.get()), host);
}

}  // namespace parley::tls

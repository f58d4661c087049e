#include "tls/context.h"

#include <openssl/err.h>

#include <ranges>

#include "base/text/ascii_case.h"
#include "base/unsigned_bytes.h"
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
      *chosen = base::unsigned_bytes(name);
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

int select_acme_protocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* size,
                         const unsigned char* offered, unsigned offered_size, void* /*user_data*/) {
  return select_protocol(kAcmeProtocol, view_of(offered, offered_size), chosen, size)
             ? SSL_TLSEXT_ERR_OK
             : SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Makes the client certificate optional if the client offers the join protocol. After a HelloRetryRequest,
// OpenSSL may call this function again with a different list of protocols, or not call it again. The
// certificate stays optional in both cases, even if the join protocol is not selected in the end. A
// connection's rights must therefore depend only on the certificate that it finally presented, never on the
// selected protocol.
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

// Adds the CAs in `ca_pem` to the trusted roots. If the PEM text is malformed, none of them is trusted.
void trust_cas(SSL_CTX* context, const std::string& ca_pem) {
  if (const auto authorities = read_certificates(ca_pem)) {
    for (const Certificate& authority : *authorities) {
      ensure_openssl(X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) == 1);
    }
  }
}

// Returns an extension of the ClientHello without its first `header_bytes`, or nothing if it is absent.
std::string_view hello_extension(SSL* ssl, unsigned type, std::size_t header_bytes) {
  const unsigned char* bytes = nullptr;
  std::size_t size_bytes = 0;
  if (SSL_client_hello_get0_ext(ssl, type, &bytes, &size_bytes) != 1 || size_bytes < header_bytes) {
    return {};
  }
  return view_of(bytes, size_bytes).substr(header_bytes);
}

bool is_for_host(const std::optional<HostCertificates::Entry>& entry, std::string_view host) {
  return entry && base::equals_ignoring_case(entry->host, host);
}

}  // namespace

// Chooses a connection's certificate from the ClientHello. The choice depends on the host name and on the
// offered ALPN protocols, because an ACME server requests the challenge certificate through ALPN. OpenSSL's
// callback for the server name (SNI) is not used, because it runs before those protocols are known.
class CertificateSelector {
 public:
  static int on_client_hello(SSL* ssl, int* /*alert*/, void* /*user_data*/) {
    // Stream's constructor has stored a pointer to its `host_certificates_` in slot 0 of OpenSSL's ex_data.
    const auto& certificates =
        *static_cast<std::shared_ptr<const HostCertificates>*>(SSL_get_ex_data(ssl, 0));
    if (!certificates) {
      return SSL_CLIENT_HELLO_SUCCESS;
    }
    // The SNI and ALPN extensions each hold a list, which begins with a two-byte length.
    constexpr std::size_t kListHeaderBytes = 2;
    constexpr std::size_t kNameHeaderBytes = 3;  // SNI's host name follows a type byte and a two-byte length.
    const auto host = hello_extension(ssl, TLSEXT_TYPE_server_name, kListHeaderBytes + kNameHeaderBytes);
    const auto protocols =
        hello_extension(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, kListHeaderBytes);
    const unsigned char* chosen = nullptr;
    unsigned char size = 0;
    if (is_for_host(certificates->challenge, host) &&
        select_protocol(kAcmeProtocol, protocols, &chosen, &size)) {
      use(ssl, certificates->challenge->context);
    } else if (is_for_host(certificates->public_certificate, host)) {
      use(ssl, certificates->public_certificate->context);
    }
    return SSL_CLIENT_HELLO_SUCCESS;
  }

 private:
  static void use(SSL* ssl, const Context& context) {
    ensure_openssl(SSL_set_SSL_CTX(ssl, context.context_.get()) != nullptr);
  }
};

Context::Context() : context_(SSL_CTX_new(TLS_method()), SSL_CTX_free) {
  SSL_CTX* const context = context_.get();
  ensure_openssl(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 &&
                 SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);
  // Offer only elliptic curves for the key exchange. With a finite-field Diffie-Hellman group, any client
  // could keep the network thread busy for 100 ms with one handshake.
  std::string groups = "X25519:P-256:P-384";
  ensure_openssl(SSL_CTX_ctrl(context, SSL_CTRL_SET_GROUPS_LIST, 0, groups.data()) == 1);
  // Session resumption is disabled, because connections are long-lived.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_PRIORITIZE_CHACHA | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Turn SSL_MODE_AUTO_RETRY off, so that a read returns after each TLS record that has no application data.
  // Otherwise a client could keep the thread inside one read by sending an endless stream of such records.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_read_ahead(context, 1);
}

Result<Context> Context::for_server(const Credential& credential) {
  Context result;
  SSL_CTX_set_alpn_select_cb(result.context_.get(), select_http_protocol, nullptr);
  SSL_CTX_set_client_hello_cb(result.context_.get(), CertificateSelector::on_client_hello, nullptr);
  const auto installed = use_credential(result.context_.get(), credential);
  return installed ? Result<Context>(std::move(result)) : std::unexpected(installed.error());
}

Result<Context> Context::for_challenge(const Credential& credential) {
  auto result = for_server(credential);
  if (result) {
    SSL_CTX_set_alpn_select_cb(result->context_.get(), select_acme_protocol, nullptr);
  }
  return result;
}

Result<Context> Context::for_peers(const Credential& credential, const std::string& ca_pem,
                                   const std::string& other_ca_pem) {
  Context result;
  SSL_CTX* const context = result.context_.get();
  ensure_openssl(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
  trust_cas(context, ca_pem + other_ca_pem);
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

Context Context::for_client_with_system_cas() {
  Context result;
  SSL_CTX* const context = result.context_.get();
  ensure_openssl(SSL_CTX_load_verify_dir(context, X509_get_default_cert_dir()) == 1);
  if (SSL_CTX_load_verify_file(context, X509_get_default_cert_file()) != 1) {
    ERR_clear_error();  // A system may have only the folder of CAs, or no CAs at all.
  }
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  return result;
}

Context Context::for_unverified_client() { return {}; }

Context Context::for_join() {
  Context result;
  const std::string offered = static_cast<char>(kJoinProtocol.size()) + std::string(kJoinProtocol);
  ensure_openssl(SSL_CTX_set_min_proto_version(result.context_.get(), TLS1_3_VERSION) == 1 &&
                 SSL_CTX_set_alpn_protos(result.context_.get(), base::unsigned_bytes(offered),
                                         static_cast<unsigned>(offered.size())) == 0);
  return result;
}

Context Context::with(HostCertificates certificates) const {
  Context result = *this;
  result.host_certificates_ = std::make_shared<const HostCertificates>(std::move(certificates));
  return result;
}

CertificateInfo Context::certificate_info() const {
  if (host_certificates_ && host_certificates_->public_certificate) {
    return describe_certificate(
        *SSL_CTX_get0_certificate(host_certificates_->public_certificate->context.context_.get()));
  }
  return describe_certificate(*SSL_CTX_get0_certificate(context_.get()));
}

bool Context::is_valid_for_host(const std::string& host) const {
  const bool is_public = host_certificates_ && is_for_host(host_certificates_->public_certificate, host);
  const Context& serving = is_public ? host_certificates_->public_certificate->context : *this;
  return matches_host(*SSL_CTX_get0_certificate(serving.context_.get()), host);
}

}  // namespace parley::tls

#include "tls/stream.h"

#include <openssl/err.h>
#include <sys/socket.h>

#include <array>

#include "tls/openssl.h"

namespace parley::tls {
namespace {

constexpr std::size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;

Stream::Socket& socket_of(BIO* bio) { return *static_cast<Stream::Socket*>(BIO_get_data(bio)); }

int report_to_bio(BIO* bio, base::IoResult moved, int direction, std::size_t* size_bytes) {
  BIO_clear_retry_flags(bio);
  *size_bytes = moved.bytes;
  if (moved.bytes == 0 && !moved.has_ended) {
    BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
  }
  return moved.bytes > 0 ? 1 : 0;
}

// Returns a socket BIO that sends with MSG_NOSIGNAL, because OpenSSL's own socket BIO raises SIGPIPE.
const BIO_METHOD* socket_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const created =
        BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket without signals");
    ensure_openssl(created != nullptr);
    BIO_meth_set_read_ex(created, [](BIO* bio, char* into, std::size_t size, std::size_t* moved) {
      const base::IoResult got = base::to_io_result(::recv(socket_of(bio).descriptor, into, size, 0));
      socket_of(bio).is_drained = got.bytes == 0;
      return report_to_bio(bio, got, BIO_FLAGS_READ, moved);
    });
    BIO_meth_set_write_ex(created, [](BIO* bio, const char* bytes, std::size_t size, std::size_t* moved) {
      return report_to_bio(bio,
                           base::to_io_result(::send(socket_of(bio).descriptor, bytes, size, MSG_NOSIGNAL)),
                           BIO_FLAGS_WRITE, moved);
    });
    BIO_meth_set_ctrl(created,
                      [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return created;
  }();
  return method;
}

Failure failure_of_certificate(long verify_result) {
  using enum Failure::Kind;
  switch (verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return {other, "its certificate has expired, or a clock is wrong"};
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return {other, "its certificate is not valid yet; check the clocks of both machines"};
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return {other, "its certificate is for a different host name"};
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return {unknown_ca, "its certificate is signed by an unknown CA"};
    default:
      return {other,
              std::string("its certificate is invalid: ") + X509_verify_cert_error_string(verify_result)};
  }
}

Failure failure_of(const SSL& ssl) {
  using enum Failure::Kind;
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  const std::string description = last_error();
  switch (reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      return failure_of_certificate(SSL_get_verify_result(&ssl));
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return {other, "it presented no certificate"};
    case SSL_R_WRONG_VERSION_NUMBER:
      return {not_tls, "it does not use TLS"};
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return {other, "it does not trust this machine's certificate"};
    case SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL:
      return {other, "that is a client port; use the node's --peer address, usually port 7701"};
    default:
      return {other, "the TLS handshake failed: " + description};
  }
}

std::string fingerprint_of_last(const STACK_OF(X509) * chain) {
  const int length = sk_X509_num(chain);
  return length > 0 ? fingerprint_of(*sk_X509_value(chain, length - 1)) : std::string();
}

}  // namespace

Stream::Stream(const Context& context, int socket)
    : socket_{socket},
      host_certificates_(context.host_certificates_),
      ssl_(SSL_new(context.context_.get()), SSL_free) {
  BIO* const bio = BIO_new(socket_method());
  ensure_openssl(ssl_ && bio != nullptr && SSL_set_ex_data(ssl_.get(), 0, &host_certificates_) == 1);
  BIO_set_data(bio, &socket_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_accept_state(ssl_.get());
}

Stream::Stream(const Context& context, int socket, std::string host) : Stream(context, socket) {
  SSL_set_connect_state(ssl_.get());
  if (host.empty()) {
    return;
  }
  const bool is_name_set = is_ip_address(host)
                               ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_.get()), host.c_str()) == 1
                               : SSL_set1_host(ssl_.get(), host.c_str()) == 1 &&
                                     SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME,
                                              TLSEXT_NAMETYPE_host_name, host.data()) == 1;
  if (!is_name_set) {
    failure_ = failure_of(*ssl_);
  }
}

Stream::~Stream() = default;

Handshake Stream::classify_error(int result) {
  switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return Handshake::wants_to_read;
    case SSL_ERROR_WANT_WRITE:
      return Handshake::wants_to_write;
    case SSL_ERROR_SSL:
      failure_ = failure_of(*ssl_);
      return Handshake::failed;
    default:
      failure_ = {Failure::Kind::disconnected, "it closed the connection"};
      return Handshake::failed;
  }
}

Handshake Stream::handshake() {
  if (failure_) {
    return Handshake::failed;
  }
  ERR_clear_error();  // Discard errors left by other connections, which share this thread's error queue.
  const int result = SSL_do_handshake(ssl_.get());
  has_unread_ = result == 1 && SSL_has_pending(ssl_.get()) == 1;
  return result == 1 ? Handshake::done : classify_error(result);
}

base::IoResult Stream::read(std::span<char> into) {
  ERR_clear_error();
  std::size_t total_bytes = 0;
  has_unread_ = true;
  while (!failure_ && has_unread_ && total_bytes < into.size()) {
    std::size_t size_bytes = 0;
    socket_.is_drained = false;
    const int result =
        SSL_read_ex(ssl_.get(), into.data() + total_bytes, into.size() - total_bytes, &size_bytes);
    total_bytes += size_bytes;
    const Handshake state = result == 1 ? Handshake::done : classify_error(result);
    has_unread_ = state == Handshake::failed || (!socket_.is_drained && state != Handshake::wants_to_write &&
                                                 SSL_has_pending(ssl_.get()) == 1);
    if (result != 1) {
      break;
    }
  }
  return {.bytes = total_bytes, .has_ended = total_bytes == 0 && failure_};
}

base::IoResult Stream::write(std::span<const std::string_view> pieces) {
  // Small pieces are gathered into one TLS record, which also saves system calls.
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): only the filled part is read
  std::array<char, kRecordBytes> gathered;
  std::string_view bytes = pieces.front().substr(0, kRecordBytes);
  if (pieces.size() > 1 && bytes.size() < kRecordBytes) {
    std::size_t size_bytes = 0;
    for (const std::string_view piece : pieces) {
      size_bytes += piece.copy(gathered.data() + size_bytes, kRecordBytes - size_bytes);
    }
    bytes = {gathered.data(), size_bytes};
  }
  ERR_clear_error();
  std::size_t written_bytes = 0;
  const bool has_ended =
      failure_ || (SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written_bytes) != 1 &&
                   classify_error(0) != Handshake::wants_to_write);
  return {.bytes = written_bytes, .has_ended = has_ended};
}

void Stream::shutdown_send() {
  if (!failure_ && (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) == 0) {
    SSL_shutdown(ssl_.get());
  }
}

std::string_view Stream::protocol() const {
  const unsigned char* name = nullptr;
  unsigned size_bytes = 0;
  SSL_get0_alpn_selected(ssl_.get(), &name, &size_bytes);
  return view_of(name, size_bytes);
}

std::optional<CertificateInfo> Stream::peer_certificate() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  return certificate != nullptr ? std::optional(describe_certificate(*certificate)) : std::nullopt;
}

bool Stream::peer_matches_host(const std::string& host) const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  return certificate != nullptr && matches_host(*certificate, host);
}

bool Stream::peer_is_signed_by(std::string_view fingerprint) const {
  const auto* const chain = SSL_get_peer_cert_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    if (const X509* const issuer = sk_X509_value(chain, i);
        fingerprint_of(*issuer).starts_with(fingerprint)) {
      return X509_verify(SSL_get0_peer_certificate(ssl_.get()), X509_get0_pubkey(issuer)) == 1;
    }
  }
  return false;
}

std::string Stream::presented_ca_fingerprint() const {
  return fingerprint_of_last(SSL_get_peer_cert_chain(ssl_.get()));
}

std::string Stream::own_ca_fingerprint() const {
  STACK_OF(X509)* issuers = nullptr;
  SSL_ctrl(ssl_.get(), SSL_CTRL_GET_CHAIN_CERTS, 0, static_cast<void*>(&issuers));
  return fingerprint_of_last(issuers);
}

std::string Stream::peer_ca_fingerprint() const {
  return fingerprint_of_last(SSL_get0_verified_chain(ssl_.get()));
}

}  // namespace parley::tls

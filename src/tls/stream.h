// Stream runs TLS on a connected, non-blocking socket. The caller owns the socket, waits for it to become
// readable or writable, and closes it. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/net/io_result.h"
#include "tls/context.h"

struct ssl_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace parley::tls {

// The first byte that a TLS client sends: the record type "handshake".
inline constexpr char kHandshakeRecordType = 0x16;

enum class Handshake : std::uint8_t { done, wants_to_read, wants_to_write, failed };

struct Failure {
  enum class Kind : std::uint8_t { disconnected, not_tls, unknown_ca, other };
  Kind kind = Kind::disconnected;
  std::string message;  // A message for the user about the other end, such as "it does not use TLS".
};

class Stream {
 public:
  // Creates the server end of a connection.
  Stream(const Context& context, int socket);
  // Creates the client end of a connection. If `context` verifies certificates, the server's certificate must
  // be valid for `host`. An empty `host` disables that name check.
  Stream(const Context& context, int socket, std::string host);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Advances the handshake. Call it again when the socket is ready for the operation that the result names.
  [[nodiscard]] Handshake handshake();
  [[nodiscard]] base::IoResult read(std::span<char> into);
  // Returns true if read() may have data or an error to return even though the socket is not readable.
  [[nodiscard]] bool has_unread() const { return has_unread_; }
  // Writes a prefix of the concatenated `pieces`. If nothing was written, the next call must begin with the
  // same bytes, as OpenSSL requires.
  [[nodiscard]] base::IoResult write(std::span<const std::string_view> pieces);
  void shutdown_send();

  // Returns why the stream has ended, or nullopt if it is still open.
  [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

  // The protocol that the handshake selected (ALPN), or an empty string.
  [[nodiscard]] std::string_view protocol() const;

  // Describes the other end's certificate after the handshake. Returns nullopt if it presented none.
  [[nodiscard]] std::optional<CertificateInfo> peer_certificate() const;
  [[nodiscard]] bool peer_matches_host(const std::string& host) const;
  // Returns true if the other end's chain includes a CA whose fingerprint starts with `fingerprint`, and that
  // CA signed the other end's certificate.
  [[nodiscard]] bool peer_is_signed_by(std::string_view fingerprint) const;
  // Returns the fingerprint of the last certificate that the other end presented, without verifying it. On a
  // node's peer port, that certificate is the CA's.
  [[nodiscard]] std::string presented_ca_fingerprint() const;
  // For a connection between nodes, these return the fingerprints of the CAs that issued this end's
  // certificate and the other end's verified certificate. peer_ca_fingerprint() is empty before the
  // handshake.
  [[nodiscard]] std::string own_ca_fingerprint() const;
  [[nodiscard]] std::string peer_ca_fingerprint() const;

  struct Socket {
    int descriptor = -1;
    // True if the last recv() returned no data. Any input that OpenSSL still holds is then an incomplete TLS
    // record, so read() can return nothing more until the socket is readable again.
    bool is_drained = false;
  };

 private:
  // Interprets the result of an OpenSSL call that did not succeed, and sets `failure_` if the error is fatal.
  Handshake classify_error(int result);

  Socket socket_;
  // Keeps the certificates alive, because the handshake selects one of them through a pointer in `ssl_`.
  std::shared_ptr<const HostCertificates> host_certificates_;
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
  bool has_unread_ = false;
  std::optional<Failure> failure_;
};

}  // namespace parley::tls

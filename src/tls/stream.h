// Stream: TLS on a connected socket that does not block, and that somebody else waits on and closes. Owned
// by: the socket's owner. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/moved.h"
#include "tls/context.h"

struct ssl_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace parley::tls {

// The first byte of whoever begins a handshake.
inline constexpr char kFirstByte = 0x16;

enum class Handshake : std::uint8_t { done, wants_to_read, wants_to_write, failed };

struct Failure {
  enum class Kind : std::uint8_t { gone, not_tls, unknown_authority, other };
  Kind kind = Kind::gone;
  std::string why;  // for people, of the other end: "it has no certificate"
};

class Stream {
 public:
  // The end that has accepted.
  Stream(const Context& context, int socket);
  // The end that has dialled. `host`: what the other has to prove, if it has to prove anything; empty: no
  // name.
  Stream(const Context& context, int socket, std::string host);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  [[nodiscard]] Handshake shake_hands();
  [[nodiscard]] base::Moved read(std::span<char> into);
  // The next read() has news although the socket may have none.
  [[nodiscard]] bool has_unread() const { return has_unread_; }
  // Some of the first of them. After none were taken, the next call has to begin with the same bytes.
  [[nodiscard]] base::Moved write(std::span<const std::string_view> pieces);
  void end_sending();

  // Why it has ended; nothing: it has not.
  [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

  // The protocol that the handshake selected (ALPN), or an empty string.
  [[nodiscard]] std::string_view protocol() const;

  // Of the other end's certificate, after the handshake. Nothing: it has shown none.
  [[nodiscard]] std::optional<CertificateFacts> other() const;
  [[nodiscard]] bool other_is_for(const std::string& host) const;
  // It is signed by an authority that it has shown, and whose fingerprint begins so.
  [[nodiscard]] bool other_is_of(std::string_view fingerprint) const;

  struct Socket {
    int number = -1;
    bool is_drained = false;  // at the last read: what OpenSSL holds is only a part of a record
  };

 private:
  // Of a call that has not succeeded.
  Handshake judge(int result);

  Socket socket_;
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
  bool has_unread_ = false;
  std::optional<Failure> failure_;
};

}  // namespace parley::tls

// Helpers for the code that uses OpenSSL: smart pointers for OpenSSL objects, PEM conversion, and hashes. Any
// thread may call these functions.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tls/types.h"

namespace parley::tls {

template <auto Free>
struct OpenSslDeleter {
  void operator()(auto* object) const { Free(object); }
};
template <class T, auto Free>
using Owned = std::unique_ptr<T, OpenSslDeleter<Free>>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;

// The common name of a node's certificate is this prefix followed by the node id.
inline constexpr std::string_view kNodeCommonNamePrefix = "node ";

// Returns the reason for the oldest error in this thread's OpenSSL error queue, and clears the queue.
[[nodiscard]] std::string last_error();
// Aborts unless `succeeded`. For OpenSSL calls that can fail only if memory or random numbers run out.
void ensure_openssl(bool succeeded);

// Parses all certificates in `pem`. Fails if there is none, or if one is damaged.
[[nodiscard]] Result<std::vector<Certificate>> read_certificates(std::string_view pem);
struct ParsedCredential {
  std::vector<Certificate> chain;  // The certificate that matches `key` comes first.
  Key key;
};
[[nodiscard]] Result<ParsedCredential> read_credential(const Credential& credential);
[[nodiscard]] std::string to_pem(const X509& certificate);
[[nodiscard]] Credential to_pem(const X509& certificate, const EVP_PKEY& key);

[[nodiscard]] CertificateInfo describe_certificate(const X509& certificate);
[[nodiscard]] bool matches_host(X509& certificate, const std::string& host);
[[nodiscard]] std::string fingerprint_of(const X509& certificate);
[[nodiscard]] std::string sha256(std::string_view bytes);
[[nodiscard]] std::string random_bytes(std::size_t size_bytes);
[[nodiscard]] bool is_ip_address(const std::string& host);

[[nodiscard]] inline std::string_view view_of(const unsigned char* bytes, auto size_bytes) {
  return {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size_bytes)};
}

}  // namespace parley::tls

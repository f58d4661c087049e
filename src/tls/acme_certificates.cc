#include "tls/acme_certificates.h"

#include <ctime>
#include <optional>

#include "base/unsigned_bytes.h"
#include "tls/p256_openssl.h"

namespace parley::tls {
namespace {

using OwnedExtension = Owned<X509_EXTENSION, X509_EXTENSION_free>;

// Encodes `object` with one of OpenSSL's i2d functions.
template <class T>
std::string to_der(const T& object, int (*encode)(const T*, unsigned char**)) {
  const int size_bytes = encode(&object, nullptr);
  ensure_openssl(size_bytes > 0);
  std::string der(static_cast<std::size_t>(size_bytes), '\0');
  auto* next = reinterpret_cast<unsigned char*>(der.data());
  ensure_openssl(encode(&object, &next) == size_bytes);
  return der;
}

OwnedExtension dns_name_extension(const std::string& domain) {
  OwnedExtension extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, ("DNS:" + domain).c_str()));
  ensure_openssl(extension != nullptr);
  return extension;
}

// Returns the X.509 extension acmeIdentifier (RFC 8737), with which a certificate answers a TLS-ALPN-01
// challenge. The extension is marked critical, and holds the SHA-256 hash of `key_authorization`.
OwnedExtension acme_identifier_extension(std::string_view key_authorization) {
  // In DER, 0x04 0x20 begins an OCTET STRING of 32 bytes.
  const std::string der = "\x04\x20" + sha256(key_authorization);
  const Owned<ASN1_OBJECT, ASN1_OBJECT_free> id(OBJ_txt2obj("1.3.6.1.5.5.7.1.31", 1));
  const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> value(ASN1_OCTET_STRING_new());
  ensure_openssl(
      id && value &&
      ASN1_OCTET_STRING_set(value.get(), base::unsigned_bytes(der), static_cast<int>(der.size())) == 1);
  OwnedExtension extension(X509_EXTENSION_create_by_OBJ(nullptr, id.get(), 1, value.get()));
  ensure_openssl(extension != nullptr);
  return extension;
}

std::optional<std::int64_t> unix_time_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? std::optional(::timegm(&parts)) : std::nullopt;
}

// Returns the certificate's serial number as DER encodes it. DER puts a zero byte before a positive number
// whose high bit is set. OpenSSL stores the number without that byte, so it is added here.
std::string serial_number_of(const X509& certificate) {
  const ASN1_INTEGER& serial = *X509_get0_serialNumber(&certificate);
  const bool needs_zero = serial.length == 0 || (serial.data[0] & 0x80) != 0;
  return std::string(needs_zero ? 1 : 0, '\0').append(view_of(serial.data, serial.length));
}

}  // namespace

Result<std::string> create_signing_request(std::string_view key_pem, const std::string& domain) {
  const auto key = read_p256_key(key_pem);
  if (!key) {
    return std::unexpected(key.error());
  }
  // The domain goes only into the subjectAltName extension. The subject stays empty, because its common name
  // is limited to 64 characters and a domain may be longer.
  const Owned<X509_REQ, X509_REQ_free> request(X509_REQ_new());
  const OwnedExtension names = dns_name_extension(domain);
  STACK_OF(X509_EXTENSION)* extensions = nullptr;
  ensure_openssl(request && X509v3_add_ext(&extensions, names.get(), -1) != nullptr);
  const int added = X509_REQ_add_extensions(request.get(), extensions);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  ensure_openssl(added == 1 && X509_REQ_set_pubkey(request.get(), key->get()) == 1 &&
                 X509_REQ_sign(request.get(), key->get(), EVP_sha256()) > 0);
  return to_der(*request, i2d_X509_REQ);
}

Credential create_challenge_certificate(const std::string& domain, std::string_view key_authorization,
                                        std::int64_t now_unix_s) {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Certificate owned(X509_new());
  X509* const certificate = owned.get();
  ensure_openssl(key && owned && X509_set_version(certificate, X509_VERSION_3) == 1 &&
                 ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
                 X509_set_pubkey(certificate, key.get()) == 1);
  ensure_openssl(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, MBSTRING_ASC,
                                            base::unsigned_bytes("ACME challenge"), -1, -1, 0) == 1 &&
                 X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) == 1);
  ensure_openssl(ASN1_TIME_set(X509_getm_notBefore(certificate), now_unix_s - kDay_s) != nullptr &&
                 ASN1_TIME_set(X509_getm_notAfter(certificate), now_unix_s + 7 * kDay_s) != nullptr);
  ensure_openssl(X509_add_ext(certificate, dns_name_extension(domain).get(), -1) == 1 &&
                 X509_add_ext(certificate, acme_identifier_extension(key_authorization).get(), -1) == 1 &&
                 X509_sign(certificate, key.get(), EVP_sha256()) > 0);
  return to_pem(*certificate, *key);
}

Result<IssuedCertificate> inspect_issued_certificate(const Credential& credential,
                                                     const std::string& domain) {
  const auto parsed = read_credential(credential);
  if (!parsed) {
    return std::unexpected(parsed.error());
  }
  X509& leaf = *parsed->chain.front();
  if (!matches_host(leaf, domain)) {
    return std::unexpected("the certificate is not valid for " + domain);
  }
  const auto not_before = unix_time_of(X509_get0_notBefore(&leaf));
  const auto not_after = unix_time_of(X509_get0_notAfter(&leaf));
  if (!not_before || !not_after || *not_after <= *not_before) {
    return std::unexpected("the certificate's dates are invalid");
  }
  const ASN1_OCTET_STRING* const key_id = X509_get0_authority_key_id(&leaf);
  return IssuedCertificate{
      .not_before_unix_s = *not_before,
      .not_after_unix_s = *not_after,
      .pem = to_pem(leaf),
      .der = to_der(leaf, i2d_X509),
      .authority_key_id = key_id != nullptr ? std::string(view_of(key_id->data, key_id->length)) : "",
      .serial_number = serial_number_of(leaf)};
}

}  // namespace parley::tls

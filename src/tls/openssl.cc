#include "tls/openssl.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>

#include "base/ensure.h"
#include "base/text/trim_and_split.h"
#include "base/unsigned_bytes.h"

namespace parley::tls {
namespace {

using Bio = Owned<BIO, BIO_free>;

// Returns a BIO that reads `pem` with its lines trimmed and its empty lines removed. OpenSSL rejects indented
// and empty lines, which are common in PEM text that was pasted from an email.
Bio open_pem(std::string_view pem) {
  std::string lines;
  while (!pem.empty()) {
    const std::string_view line = pem.substr(0, pem.find('\n'));
    pem.remove_prefix(std::min(line.size() + 1, pem.size()));
    if (const auto content = base::trimmed(line); !content.empty()) {
      lines.append(content).push_back('\n');
    }
  }
  Bio bio(BIO_new(BIO_s_mem()));
  ensure_openssl(bio != nullptr);
  BIO_set_mem_eof_return(bio.get(), 0);
  BIO_write(bio.get(), lines.data(), static_cast<int>(lines.size()));
  return bio;
}

std::string read_all(BIO& bio) {
  std::string text(BIO_ctrl_pending(&bio), '\0');
  ensure_openssl(BIO_read(&bio, text.data(), static_cast<int>(text.size())) > 0);
  return text;
}

// A passphrase callback that always fails. Without it, OpenSSL would prompt on the terminal.
int no_passphrase(char* /*into*/, int /*size*/, int /*writes*/, void* /*user_data*/) { return -1; }

}  // namespace

std::string last_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

void ensure_openssl(bool succeeded) {
  base::ensure(succeeded, "OpenSSL ran out of memory or random numbers");
}

Result<std::vector<Certificate>> read_certificates(std::string_view pem) {
  const Bio bio = open_pem(pem);
  std::vector<Certificate> all;
  ERR_clear_error();
  while (Certificate certificate{PEM_read_bio_X509(bio.get(), nullptr, no_passphrase, nullptr)}) {
    all.push_back(std::move(certificate));
  }
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!is_at_end) {
    return std::unexpected("a certificate is damaged or truncated");
  }
  if (all.empty()) {
    return std::unexpected("no PEM certificate found (expected -----BEGIN CERTIFICATE-----)");
  }
  return all;
}

Result<ParsedCredential> read_credential(const Credential& credential) {
  auto chain = read_certificates(credential.chain_pem);
  if (!chain) {
    return std::unexpected(std::move(chain).error());
  }
  Key key(PEM_read_bio_PrivateKey(open_pem(credential.key_pem).get(), nullptr, no_passphrase, nullptr));
  const auto leaf = std::ranges::find_if(*chain, [&key](const Certificate& certificate) {
    return key && X509_check_private_key(certificate.get(), key.get()) == 1;
  });
  ERR_clear_error();
  if (!key) {
    return std::unexpected(credential.key_pem.contains("ENCRYPTED")
                               ? "the key is protected by a passphrase; remove it with `openssl pkey`"
                               : "no complete PEM key found (expected -----BEGIN PRIVATE KEY-----)");
  }
  if (leaf == chain->end()) {
    return std::unexpected("the key does not match the certificate");
  }
  std::rotate(chain->begin(), leaf, leaf + 1);
  return ParsedCredential{*std::move(chain), std::move(key)};
}

std::string to_pem(const X509& certificate) {
  const Bio bio(BIO_new(BIO_s_mem()));
  ensure_openssl(bio && PEM_write_bio_X509(bio.get(), &certificate) == 1);
  return read_all(*bio);
}

Credential to_pem(const X509& certificate, const EVP_PKEY& key) {
  const Bio bio(BIO_new(BIO_s_mem()));
  ensure_openssl(bio &&
                 PEM_write_bio_PrivateKey(bio.get(), &key, nullptr, nullptr, 0, nullptr, nullptr) == 1);
  return {to_pem(certificate), read_all(*bio)};
}

CertificateInfo describe_certificate(const X509& certificate) {
  CertificateInfo info;
  if (std::tm end{}; ASN1_TIME_to_tm(X509_get0_notAfter(&certificate), &end) == 1) {
    info.expires_unix_s = ::timegm(&end);
  }
  std::array<char, 32> text{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(&certificate), NID_commonName, text.data(),
                                             text.size());
  const std::string_view name(text.data(), static_cast<std::size_t>(std::max(size, 0)));
  std::uint32_t id = 0;
  if (name.starts_with(kNodeCommonNamePrefix) &&
      std::from_chars(name.begin() + kNodeCommonNamePrefix.size(), name.end(), id).ptr == name.end()) {
    info.node = base::NodeId(id);
  }
  return info;
}

bool matches_host(X509& certificate, const std::string& host) {
  return (is_ip_address(host) ? X509_check_ip_asc(&certificate, host.c_str(), 0)
                              : X509_check_host(&certificate, host.data(), host.size(),
                                                X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr)) == 1;
}

std::string fingerprint_of(const X509& certificate) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ensure_openssl(X509_digest(&certificate, EVP_sha256(), digest.data(), nullptr) == 1);
  return std::string(view_of(digest.data(), digest.size()));
}

std::string sha256(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ensure_openssl(SHA256(base::unsigned_bytes(bytes), bytes.size(), digest.data()) != nullptr);
  return std::string(view_of(digest.data(), digest.size()));
}

std::string random_bytes(std::size_t size_bytes) {
  std::string bytes(size_bytes, '\0');
  ensure_openssl(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(size_bytes)) ==
                 1);
  return bytes;
}

bool is_ip_address(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

}  // namespace parley::tls

#include "operations/secrets/secret_records.h"

#include <sodium.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/ensure.h"
#include "base/unsigned_bytes.h"
#include "tls/certificate_manager.h"

namespace parley::operations {
namespace {

// A sealed value is this format byte, a random nonce, and the XChaCha20-Poly1305 ciphertext. The record's
// name is passed to the cipher as additional authenticated data, so a value cannot be decrypted under another
// record's name.
constexpr char kSealFormat = 1;
constexpr std::size_t kSealNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kSealHeaderBytes = 1 + kSealNonceBytes;
constexpr std::size_t kSealOverheadBytes = kSealHeaderBytes + crypto_aead_xchacha20poly1305_ietf_ABYTES;

std::string cluster_key_of(const tls::CertificateAuthority& ca) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  return ca.derive_key("Parley cluster key 1");
}

std::string seal_value(const tls::CertificateAuthority& ca, std::string_view name, std::string_view value) {
  const std::string key = cluster_key_of(ca);
  std::string sealed(kSealOverheadBytes + value.size(), kSealFormat);
  unsigned char* const nonce = base::writable_unsigned_bytes(sealed) + 1;
  randombytes_buf(nonce, kSealNonceBytes);
  crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + kSealNonceBytes, nullptr, base::unsigned_bytes(value),
                                             value.size(), base::unsigned_bytes(name), name.size(), nullptr,
                                             nonce, base::unsigned_bytes(key));
  return sealed;
}

std::optional<std::string> unseal_record(const tls::CertificateAuthority& ca, const Record& record) {
  if (record.value.size() < kSealOverheadBytes || record.value.front() != kSealFormat) {
    return std::nullopt;
  }
  const std::string key = cluster_key_of(ca);
  const unsigned char* const nonce = base::unsigned_bytes(record.value) + 1;
  std::string value(record.value.size() - kSealOverheadBytes, '\0');
  const bool is_authentic =
      crypto_aead_xchacha20poly1305_ietf_decrypt(
          base::writable_unsigned_bytes(value), nullptr, nullptr, nonce + kSealNonceBytes,
          record.value.size() - kSealHeaderBytes, base::unsigned_bytes(record.name), record.name.size(),
          nonce, base::unsigned_bytes(key)) == 0;
  return is_authentic ? std::optional(std::move(value)) : std::nullopt;
}

std::optional<std::string> unseal_with_any(const tls::CaSet& cas, const Record& record) {
  for (const tls::CertificateAuthority& ca : cas.trusted()) {
    if (auto value = unseal_record(ca, record)) {
      return value;
    }
  }
  return std::nullopt;
}

std::unexpected<base::Error> no_cluster_key() {
  return std::unexpected(base::refused(base::Code::failed_precondition, "NO_TLS",
                                       "This node cannot store secrets, because it runs without --tls."));
}

}  // namespace

base::Result<Secret> SecretRecords::read(std::string_view name, node::ReadMode mode) const {
  if (!certificate_manager_) {
    return no_cluster_key();
  }
  // A CA rotation may add or drop a CA while the record is being read. So decryption is tried with the
  // cluster keys of the CAs from both before and after the read.
  const tls::CaSet cas_before = certificate_manager_->cas();
  const auto record = cluster_.read(std::string(kSecretRecordPrefix).append(name), mode);
  if (!record) {
    return std::unexpected(record.error());
  }
  Secret secret{.name = std::string(name), .version = record->version};
  if (record->value.empty()) {
    return secret;
  }
  auto value = unseal_with_any(cas_before, *record);
  if (!value) {
    value = unseal_with_any(certificate_manager_->cas(), *record);
  }
  secret.state = value ? Secret::State::present : Secret::State::unreadable;
  secret.value = std::move(value).value_or("");
  return secret;
}

base::Result<base::Position> SecretRecords::write(const Secret& secret) const {
  if (!certificate_manager_) {
    return no_cluster_key();
  }
  if (secret.value.size() > kMaxSecretBytes) {
    return std::unexpected(base::refused(base::Code::invalid_argument, "TOO_LONG",
                                         "The secret " + secret.name + " is longer than 63 KiB."));
  }
  Record record{.name = std::string(kSecretRecordPrefix) + secret.name, .version = secret.version};
  if (secret.value.empty()) {
    return cluster_.write(record);
  }
  const tls::CertificateAuthority ca = certificate_manager_->cas().current();
  record.value = seal_value(ca, record.name, secret.value);
  auto written = cluster_.write(record);
  // If this node switched to a new CA during the write, seal the value again with the new cluster key. The
  // rotation's call of reseal_all() may have run too early to see this write.
  const tls::CertificateAuthority ca_after = certificate_manager_->cas().current();
  if (!written || ca_after.fingerprint() == ca.fingerprint()) {
    return written;
  }
  record.value = seal_value(ca_after, record.name, secret.value);
  record.version = *written;
  return cluster_.write(record).value_or(*written);
}

base::Result<void> SecretRecords::reseal_all() const {
  if (!certificate_manager_) {
    return no_cluster_key();
  }
  auto records = cluster_.list(kSecretRecordPrefix, node::ReadMode::linearizable);
  if (!records) {
    return std::unexpected(records.error());
  }
  const tls::CaSet cas = certificate_manager_->cas();
  for (Record& record : *records) {
    const auto value = unseal_record(cas.current(), record) ? std::nullopt : unseal_with_any(cas, record);
    if (!value) {
      continue;
    }
    record.value = seal_value(cas.current(), record.name, *value);
    if (const auto written = cluster_.write(record); !written) {
      return std::unexpected(written.error());
    }
  }
  return {};
}

}  // namespace parley::operations

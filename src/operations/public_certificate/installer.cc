#include "operations/public_certificate/installer.h"

#include <spdlog/spdlog.h>

#include "base/os/read_file.h"
#include "operations/public_certificate/advice.h"
#include "tls/acme_certificates.h"
#include "tls/certificate_files.h"
#include "tls/certificate_manager.h"

namespace parley::operations::public_certificate {

base::Result<VersionedState> Installer::refresh() {
  const std::scoped_lock lock(mutex_);
  // Skip the work if the record's version is unchanged. Reading the version costs much less than decrypting.
  const auto sealed =
      cluster_.read(std::string(kSecretRecordPrefix) + secret_name(domain_), node::ReadMode::stale);
  if (sealed && sealed->version == installed_.version && !installed_.is_unreadable) {
    return installed_;
  }
  auto stored = read_state(secrets_, domain_, node::ReadMode::stale);
  if (!stored) {
    return stored;
  }
  const State& state = stored->state;
  if (!state.certificate.chain_pem.empty() &&
      state.certificate.chain_pem != installed_.state.certificate.chain_pem) {
    store_copy(state.certificate);
    install_certificate(state.certificate, cluster_.now_unix_s());
  }
  if (state.order.key_authorization != installed_.state.order.key_authorization) {
    install_challenge(state.order, cluster_.now_unix_s());
  }
  installed_ = *stored;
  return stored;
}

void Installer::install_certificate(const StoredCertificate& certificate, std::int64_t now_unix_s) {
  const auto installed = certificate_manager_.set_public_certificate(
      domain_, {certificate.chain_pem, certificate.key_pem}, now_unix_s);
  if (installed) {
    spdlog::info("using the public certificate for {}, which expires at {}", domain_,
                 format_utc(certificate.not_after_unix_s));
  } else {
    spdlog::error("cannot use the public certificate for {}: {}", domain_, installed.error());
  }
}

void Installer::store_copy(const StoredCertificate& certificate) const {
  const std::string pem = certificate.key_pem + certificate.chain_pem;
  if (copy_file_.empty() || base::read_regular_file(copy_file_).value_or("") == pem) {
    return;
  }
  if (const auto written = tls::write_tls_file(copy_file_, pem); !written) {
    spdlog::warn("{}; browsers may show a certificate warning for a moment after this node's next start",
                 written.error());
  }
}

// Installs the answers for both HTTP-01 and TLS-ALPN-01, although the order uses only one of these challenge
// types. The extra answer is harmless, because the answers contain no secret and the ACME server asks for
// only one of them.
void Installer::install_challenge(const StoredOrder& order, std::int64_t now_unix_s) {
  certificate_manager_.set_http_challenge(order.token, order.key_authorization);
  if (order.key_authorization.empty()) {
    certificate_manager_.clear_challenge_certificate();
    return;
  }
  const auto installed = certificate_manager_.set_challenge_certificate(
      domain_, tls::create_challenge_certificate(domain_, order.key_authorization, now_unix_s));
  if (!installed) {
    spdlog::error("cannot answer the ACME challenge for {}: {}", domain_, installed.error());
  }
}

}  // namespace parley::operations::public_certificate

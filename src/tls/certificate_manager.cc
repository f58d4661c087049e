#include "tls/certificate_manager.h"

#include <cstdlib>

#include "tls/certificate_files.h"
#include "tls/join_token.h"

namespace parley::tls {

Result<std::shared_ptr<CertificateManager>> CertificateManager::open(CertificateManagerOptions options,
                                                                     std::int64_t now_unix_s) {
  auto cas = CaSet::load(options.folder);
  if (!cas) {
    return std::unexpected(cas.error());
  }
  auto certificate_manager = std::make_shared<CertificateManager>(std::move(options), *std::move(cas));
  if (const auto refreshed = certificate_manager->refresh(now_unix_s); !refreshed) {
    return std::unexpected(refreshed.error());
  }
  return certificate_manager;
}

Context CertificateManager::for_peers() const {
  const std::scoped_lock lock(mutex_);
  return *for_peers_;
}

Context CertificateManager::for_clients() const {
  const std::scoped_lock lock(mutex_);
  return *for_clients_;
}

CertificateProblem CertificateManager::problem() const {
  const std::scoped_lock lock(mutex_);
  return problem_;
}

CertificateProblem CertificateManager::check_files(const Credential& files, const Context& serving,
                                                   std::int64_t now_unix_s) const {
  // The chain in `files` is verified against the system's roots, the cluster's CA, and any root in the chain
  // that is currently loaded (`file_credential_`). Clients that accept the loaded chain already trust its
  // root. So if `files` holds a renewed certificate, its chain may omit that root.
  const std::string roots =
      cas_.current().credential().chain_pem + (file_credential_ ? file_credential_->chain_pem : "");
  CertificateProblem found = verify_chain(files, roots, now_unix_s);
  if (found.kind < ProblemKind::wrong_name && !serving.is_valid_for_host(options_.web_app_host)) {
    found = {ProblemKind::wrong_name, "is not valid for " + options_.web_app_host + " (--advertise-http)"};
  }
  if (found.kind != ProblemKind::none) {
    found.text.insert(0, "the certificate in " + options_.chain_file + " ");
  }
  return found;
}

CertificateProblem CertificateManager::check_in_use(std::int64_t now_unix_s) const {
  if (const std::string dates = check_dates(cas_.current().credential().chain_pem, now_unix_s);
      !dates.empty()) {
    return {ProblemKind::invalid_cluster_ca,
            "the cluster's CA in " + ca_certificate_file(options_.folder) + " " + dates +
                ", so nodes and clients reject its certificates; a CA is valid for 20 years, so this "
                "machine's clock is probably wrong; correct the clock"};
  }
  if (public_credential_) {
    CertificateProblem found = verify_chain(*public_credential_, {}, now_unix_s);
    if (found.kind != ProblemKind::none) {
      found.text.insert(0, "the public certificate for " + host_certificates_.public_certificate->host + " ");
      return found;
    }
  }
  if (file_credential_) {
    return check_files(*file_credential_, for_clients(), now_unix_s);
  }
  if (!for_clients().is_valid_for_host(options_.web_app_host)) {
    return {ProblemKind::wrong_name, options_.web_app_host +
                                         " (--advertise-http) is outside the domains that the cluster's CA "
                                         "may certify, so browsers reject the certificate; if that name is "
                                         "correct, it needs a certificate from --acme or --certificate"};
  }
  return {};
}

void CertificateManager::publish_problem(std::int64_t now_unix_s) {
  CertificateProblem found = check_in_use(now_unix_s);
  const std::scoped_lock lock(mutex_);
  problem_ = std::move(found);
}

void CertificateManager::publish_client_context() {
  Context context = default_for_clients_->with(host_certificates_);
  const std::scoped_lock lock(mutex_);
  for_clients_ = std::move(context);
}

Result<void> CertificateManager::renew_node_certificate(const CaSet& cas, std::int64_t now_unix_s) {
  const Credential own = cas.current().issue_certificate(options_.node, options_.hosts, now_unix_s);
  const auto peers =
      Context::for_peers(own, cas.current().credential().chain_pem,
                         cas.is_rotating() ? cas.trusted().back().credential().chain_pem : std::string());
  const auto clients = Context::for_server(own);
  if (!peers || !clients) {
    return std::unexpected(options_.folder + ": " + (peers ? clients.error() : peers.error()));
  }
  renewed_unix_s_ = now_unix_s;
  if (options_.chain_file.empty()) {
    default_for_clients_ = *clients;
    publish_client_context();
  }
  const std::scoped_lock lock(mutex_);
  cas_ = cas;
  for_peers_ = *peers;
  return {};
}

Result<bool> CertificateManager::refresh(std::int64_t now_unix_s) {
  const std::scoped_lock update(update_mutex_);
  // Renew once a day, and also if the clock was set back to a day or more before the last renewal.
  if (!renewed_unix_s_ || std::abs(now_unix_s - *renewed_unix_s_) >= kDay_s) {
    if (const auto renewed = renew_node_certificate(cas(), now_unix_s); !renewed) {
      return std::unexpected(renewed.error());
    }
  }
  auto is_new = options_.chain_file.empty() ? Result<bool>(false) : reload_files(now_unix_s);
  are_files_refused_ = !is_new.has_value();
  if (!is_new && !file_credential_) {
    return is_new;  // Fail at once, because there is no previously loaded certificate to fall back on.
  }
  publish_problem(now_unix_s);
  return is_new;
}

Result<bool> CertificateManager::reload_files(std::int64_t now_unix_s) {
  const auto credential = load_credential(options_.chain_file, options_.key_file);
  if (!credential) {
    return std::unexpected(credential.error());
  }
  if (*credential == file_credential_) {
    return false;
  }
  const auto context = Context::for_server(*credential);
  if (!context) {
    return std::unexpected(options_.chain_file + " with " + options_.key_file + ": " + context.error());
  }
  // check_files() returns a certificate's worst defect, for example that it has expired or that its issuer is
  // missing. Keep the loaded certificate if the new files have a worse defect. Every refresh checks the files
  // again, so a certificate that is not valid yet is loaded once it becomes valid. At startup, accept the
  // files despite any such defect, because the cluster may need this node.
  if (file_credential_) {
    const CertificateProblem new_problem = check_files(*credential, *context, now_unix_s);
    if (new_problem.kind > check_files(*file_credential_, *default_for_clients_, now_unix_s).kind) {
      return std::unexpected(new_problem.text);
    }
  }
  file_credential_ = *credential;
  default_for_clients_ = *context;
  publish_client_context();
  return true;
}

Result<void> CertificateManager::set_public_certificate(const std::string& host, const Credential& credential,
                                                        std::int64_t now_unix_s) {
  const auto context = Context::for_server(credential);
  if (!context) {
    return std::unexpected(context.error());
  }
  if (!context->is_valid_for_host(host)) {
    return std::unexpected("the certificate is not valid for " + host);
  }
  const std::scoped_lock update(update_mutex_);
  public_credential_ = credential;
  host_certificates_.public_certificate = HostCertificates::Entry{host, *context};
  publish_client_context();
  publish_problem(now_unix_s);
  return {};
}

Result<void> CertificateManager::set_challenge_certificate(const std::string& host,
                                                           const Credential& credential) {
  const auto context = Context::for_challenge(credential);
  if (!context) {
    return std::unexpected(context.error());
  }
  const std::scoped_lock update(update_mutex_);
  host_certificates_.challenge = HostCertificates::Entry{host, *context};
  publish_client_context();
  return {};
}

void CertificateManager::clear_challenge_certificate() {
  const std::scoped_lock update(update_mutex_);
  host_certificates_.challenge.reset();
  publish_client_context();
}

void CertificateManager::set_http_challenge(std::string token, std::string response) {
  const std::scoped_lock lock(mutex_);
  http_challenge_token_ = std::move(token);
  http_challenge_response_ = std::move(response);
}

std::optional<std::string> CertificateManager::http_challenge_response(std::string_view token) const {
  const std::scoped_lock lock(mutex_);
  return !token.empty() && token == http_challenge_token_ ? std::optional(http_challenge_response_)
                                                          : std::nullopt;
}

CaSet CertificateManager::cas() const {
  const std::scoped_lock lock(mutex_);
  return cas_;
}

Result<void> CertificateManager::store_offered_ca(const CertificateAuthority& offered,
                                                  std::int64_t now_unix_s) {
  const std::scoped_lock update(update_mutex_);
  auto stored = cas_.store_offer(offered);
  if (stored) {
    const std::scoped_lock lock(mutex_);
    offered_unix_s_ = now_unix_s;
  }
  return stored;
}

Result<void> CertificateManager::change_cas(const std::function<Result<void>(CaSet&)>& step,
                                            std::int64_t now_unix_s) {
  const std::scoped_lock update(update_mutex_);
  CaSet changed = cas_;
  auto done = step(changed);
  if (done) {
    done = renew_node_certificate(changed, now_unix_s);
  }
  if (done) {
    const std::scoped_lock lock(mutex_);
    offered_unix_s_.reset();
  }
  return done;
}

bool CertificateManager::refuses_joins(std::int64_t now_unix_s) const {
  // Join tokens are refused for this long after the node has received an offer of a new CA, because a CA
  // rotation is about to begin. If none has begun by then, the offer has probably been abandoned.
  constexpr std::int64_t kPauseAfterOffer_s = 10;
  const std::scoped_lock lock(mutex_);
  return cas_.is_rotating() || is_rotation_unfinished_ ||
         (offered_unix_s_ && std::abs(now_unix_s - *offered_unix_s_) <= kPauseAfterOffer_s);
}

Result<std::string> CertificateManager::redeem_join_token(std::string_view request,
                                                          std::int64_t now_unix_s) const {
  // Read the CA before checking for a CA rotation. In the opposite order, a rotation could replace the CA
  // right after the check, and a token that was issued for the old CA would obtain the new one.
  const CertificateAuthority ca = cas().current();
  if (refuses_joins(now_unix_s)) {
    return std::unexpected("it sent a join token while the cluster's CA is being rotated");
  }
  return answer_join_request(options_.folder, ca, request, now_unix_s);
}

}  // namespace parley::tls

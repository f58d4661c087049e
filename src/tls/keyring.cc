#include "tls/keyring.h"

#include <cstdlib>

#include "tls/certificate_files.h"
#include "tls/join_token.h"

namespace parley::tls {

Result<std::shared_ptr<Keyring>> Keyring::open(KeyringOptions options, std::int64_t now_unix_s) {
  auto ca = load_ca(options.folder);
  if (!ca) {
    return std::unexpected(ca.error());
  }
  auto keyring = std::make_shared<Keyring>(std::move(options), *std::move(ca));
  if (const auto refreshed = keyring->refresh(now_unix_s); !refreshed) {
    return std::unexpected(refreshed.error());
  }
  return keyring;
}

Context Keyring::for_peers() const {
  const std::scoped_lock lock(mutex_);
  return *for_peers_;
}

Context Keyring::for_clients() const {
  const std::scoped_lock lock(mutex_);
  return *for_clients_;
}

CertificateProblem Keyring::problem() const {
  const std::scoped_lock lock(mutex_);
  return problem_;
}

CertificateProblem Keyring::check_files(const Credential& files, const Context& serving,
                                        std::int64_t now_unix_s) const {
  // The chain in use also supplies roots. A client that accepts that chain will accept a renewed chain under
  // the same root, even if the renewed file omits the root.
  const std::string roots =
      ca_.credential().chain_pem + (file_credential_ ? file_credential_->chain_pem : "");
  CertificateProblem found = verify_chain(files, roots, now_unix_s);
  if (found.kind < ProblemKind::wrong_name && !serving.is_valid_for_host(options_.web_app_host)) {
    found = {ProblemKind::wrong_name, "is not valid for " + options_.web_app_host + " (--advertise-http)"};
  }
  if (found.kind != ProblemKind::none) {
    found.text.insert(0, "the certificate in " + options_.chain_file + " ");
  }
  return found;
}

CertificateProblem Keyring::check_in_use(std::int64_t now_unix_s) const {
  if (const std::string dates = check_dates(ca_.credential().chain_pem, now_unix_s); !dates.empty()) {
    return {ProblemKind::invalid_cluster_ca,
            "the cluster's CA in " + ca_certificate_file(options_.folder) + " " + dates +
                ", so nodes and clients reject its certificates; correct this machine's clock, or create a "
                "new CA with `parley cluster init-tls`"};
  }
  if (file_credential_) {
    return check_files(*file_credential_, for_clients(), now_unix_s);
  }
  if (!for_clients().is_valid_for_host(options_.web_app_host)) {
    return {ProblemKind::wrong_name, options_.web_app_host +
                                         " (--advertise-http) is outside the domains that the cluster's CA "
                                         "may certify, so browsers reject the certificate"};
  }
  return {};
}

Result<void> Keyring::renew_node_certificate(std::int64_t now_unix_s) {
  const Credential own = ca_.issue_certificate(options_.node, options_.hosts, now_unix_s);
  const auto peers = Context::for_peers(own, ca_.credential().chain_pem);
  const auto clients = Context::for_server(own);
  if (!peers || !clients) {
    return std::unexpected(options_.folder + ": " + (peers ? clients.error() : peers.error()));
  }
  renewed_unix_s_ = now_unix_s;
  const std::scoped_lock lock(mutex_);
  for_peers_ = *peers;
  if (options_.chain_file.empty()) {
    for_clients_ = *clients;
  }
  return {};
}

Result<bool> Keyring::refresh(std::int64_t now_unix_s) {
  // Renew once a day. The absolute value also triggers a renewal after the clock was set back.
  if (!renewed_unix_s_ || std::abs(now_unix_s - *renewed_unix_s_) >= kDay_s) {
    if (const auto renewed = renew_node_certificate(now_unix_s); !renewed) {
      return std::unexpected(renewed.error());
    }
  }
  auto is_new = options_.chain_file.empty() ? Result<bool>(false) : reload_files(now_unix_s);
  are_files_refused_ = !is_new.has_value();
  if (!is_new && !file_credential_) {
    return is_new;  // No certificate is in use yet.
  }
  CertificateProblem found = check_in_use(now_unix_s);
  const std::scoped_lock lock(mutex_);
  problem_ = std::move(found);
  return is_new;
}

Result<bool> Keyring::reload_files(std::int64_t now_unix_s) {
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
  // At startup any certificate is better than none, because the cluster needs this node to start. Later, a
  // certificate never replaces a better one. The files are checked at every refresh, so a renewal is used
  // once it is valid.
  if (file_credential_) {
    const CertificateProblem new_problem = check_files(*credential, *context, now_unix_s);
    if (new_problem.kind > check_files(*file_credential_, for_clients(), now_unix_s).kind) {
      return std::unexpected(new_problem.text);
    }
  }
  file_credential_ = *credential;
  const std::scoped_lock lock(mutex_);
  for_clients_ = *context;
  return true;
}

Result<std::string> Keyring::redeem_join_token(std::string_view secret, std::int64_t now_unix_s) const {
  if (const auto consumed = consume_join_token(options_.folder, secret, now_unix_s); !consumed) {
    return std::unexpected(consumed.error());
  }
  return ca_.credential().chain_pem + ca_.credential().key_pem;
}

}  // namespace parley::tls

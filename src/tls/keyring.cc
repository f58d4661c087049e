#include "tls/keyring.h"

#include <cstdlib>

#include "tls/certificate_files.h"
#include "tls/join_token.h"

namespace parley::tls {

Result<std::shared_ptr<Keyring>> Keyring::open(KeyringOptions options, std::int64_t now_unix_s) {
  auto authority = load_authority(options.folder);
  if (!authority) {
    return std::unexpected(authority.error());
  }
  auto keyring = std::make_shared<Keyring>(std::move(options), *std::move(authority));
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
  const std::string roots = authority_.credential().chain_pem + (from_files_ ? from_files_->chain_pem : "");
  CertificateProblem found = verify_chain(files, roots, now_unix_s);
  if (found.kind < ProblemKind::wrong_name && !serving.proves(options_.page_host)) {
    found = {ProblemKind::wrong_name, "is not for " + options_.page_host + " (--advertise-http)"};
  }
  if (found.kind != ProblemKind::none) {
    found.text.insert(0, "the certificate in " + options_.chain_file + " ");
  }
  return found;
}

CertificateProblem Keyring::check_in_use(std::int64_t now_unix_s) const {
  if (const std::string dates = check_dates(authority_.credential().chain_pem, now_unix_s); !dates.empty()) {
    return {ProblemKind::invalid_cluster_ca,
            "the cluster's authority in " + certificate_file(options_.folder) + " " + dates +
                ", so nodes and clients reject its certificates; correct this machine's clock, or create a "
                "new authority with `parley cluster init-tls`"};
  }
  if (from_files_) {
    return check_files(*from_files_, for_clients(), now_unix_s);
  }
  if (!for_clients().proves(options_.page_host)) {
    return {ProblemKind::wrong_name, options_.page_host +
                                         " (--advertise-http) is outside the domain of the cluster's "
                                         "authority, so browsers refuse it"};
  }
  return {};
}

Result<void> Keyring::renew(std::int64_t now_unix_s) {
  const Credential own = authority_.certify(options_.node, options_.hosts, now_unix_s);
  const auto peers = Context::among_peers(own, authority_.credential().chain_pem);
  const auto clients = Context::serving(own);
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
    if (const auto renewed = renew(now_unix_s); !renewed) {
      return std::unexpected(renewed.error());
    }
  }
  auto is_new = options_.chain_file.empty() ? Result<bool>(false) : take_files(now_unix_s);
  are_files_refused_ = !is_new.has_value();
  if (!is_new && !from_files_) {
    return is_new;  // No certificate is in use yet.
  }
  CertificateProblem found = check_in_use(now_unix_s);
  const std::scoped_lock lock(mutex_);
  problem_ = std::move(found);
  return is_new;
}

Result<bool> Keyring::take_files(std::int64_t now_unix_s) {
  const auto credential = load_credential(options_.chain_file, options_.key_file);
  if (!credential) {
    return std::unexpected(credential.error());
  }
  if (*credential == from_files_) {
    return false;
  }
  const auto context = Context::serving(*credential);
  if (!context) {
    return std::unexpected(options_.chain_file + " with " + options_.key_file + ": " + context.error());
  }
  // At startup any certificate is better than none, because the cluster needs this node to start. Later, a
  // certificate never replaces a better one. The files are checked at every refresh, so a renewal is used
  // once it is valid.
  if (from_files_) {
    const CertificateProblem of_new = check_files(*credential, *context, now_unix_s);
    if (of_new.kind > check_files(*from_files_, for_clients(), now_unix_s).kind) {
      return std::unexpected(of_new.text);
    }
  }
  from_files_ = *credential;
  const std::scoped_lock lock(mutex_);
  for_clients_ = *context;
  return true;
}

Result<std::string> Keyring::redeem(std::string_view secret, std::int64_t now_unix_s) const {
  if (const auto spent = spend_code(options_.folder, secret, now_unix_s); !spent) {
    return std::unexpected(spent.error());
  }
  return authority_.credential().chain_pem + authority_.credential().key_pem;
}

}  // namespace parley::tls

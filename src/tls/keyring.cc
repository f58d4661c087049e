#include "tls/keyring.h"

#include <cstdlib>

#include "tls/codes.h"
#include "tls/folder.h"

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

std::string Keyring::objection(const Context& shown, std::int64_t now_unix_s) const {
  if (options_.chain_file.empty()) {
    return shown.proves(options_.page_host) ? ""
                                            : options_.page_host +
                                                  " (--advertise-http) is outside the domain of the "
                                                  "cluster's authority, so browsers refuse it";
  }
  if (shown.own().expires_unix_s < now_unix_s) {
    return "the certificate in " + options_.chain_file + " has expired";
  }
  return shown.proves(options_.page_host) ? ""
                                          : "the certificate in " + options_.chain_file + " is not for " +
                                                options_.page_host + " (--advertise-http)";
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
  // Also when the clock was put back.
  if (!renewed_unix_s_ || std::abs(now_unix_s - *renewed_unix_s_) >= kDay_s) {
    if (const auto renewed = renew(now_unix_s); !renewed) {
      return std::unexpected(renewed.error());
    }
  }
  if (options_.chain_file.empty()) {
    return false;
  }
  auto is_new = take_files(now_unix_s);
  are_files_refused_ = !is_new.has_value();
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
  // At the start any is better than none: the other nodes need this one.
  if (const std::string why = objection(*context, now_unix_s);
      !why.empty() && from_files_ && objection(for_clients(), now_unix_s).empty()) {
    return std::unexpected(why);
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

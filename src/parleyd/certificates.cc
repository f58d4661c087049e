#include "parleyd/certificates.h"

#include <spdlog/spdlog.h>

#include <ctime>
#include <set>
#include <utility>

#include "base/listening.h"

namespace parley::parleyd {
namespace {

std::vector<std::string> hosts_of(const Options& options) {
  std::set<std::string> hosts = {"localhost", "127.0.0.1", "::1"};
  for (const base::Address& address : {options.advertise_http.at, options.advertise_client,
                                       options.advertise_peer, options.http, options.client}) {
    if (!base::is_every_address(address)) {
      hosts.insert(address.host);
    }
  }
  return {hosts.begin(), hosts.end()};
}

}  // namespace

std::expected<Certificates, std::string> Certificates::open(const Options& options) {
  Certificates certificates;
  if (options.tls_folder.empty()) {
    return certificates;
  }
  auto keyring = tls::Keyring::open({.node = options.id,
                                     .folder = options.tls_folder,
                                     .hosts = hosts_of(options),
                                     .page_host = options.advertise_http.at.host,
                                     .chain_file = options.certificate_file,
                                     .key_file = options.key_file},
                                    std::time(nullptr));
  if (!keyring) {
    return std::unexpected(keyring.error());
  }
  certificates.keyring_ = *std::move(keyring);
  return certificates;
}

std::string Certificates::objection() const {
  return keyring_ ? keyring_->objection(keyring_->for_clients(), std::time(nullptr)) : "";
}

void Certificates::look_after() {
  if (!keyring_) {
    return;
  }
  const auto is_new = keyring_->refresh(std::time(nullptr));
  if (is_new.value_or(false)) {
    spdlog::info("a new certificate is shown");
  }
  const std::string trouble =
      is_new ? objection() : is_new.error() + "; the certificate before is still shown";
  if (std::exchange(told_, trouble) != trouble && !trouble.empty()) {
    spdlog::warn("{}", trouble);
  }
}

}  // namespace parley::parleyd

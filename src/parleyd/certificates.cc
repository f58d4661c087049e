#include "parleyd/certificates.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <ctime>
#include <set>
#include <utility>

#include "base/net/listen_address.h"
#include "parleyd/folder_owner.h"
#include "tls/certificate_files.h"

namespace parley::parleyd {
namespace {

std::vector<std::string> certificate_hosts(const Options& options) {
  std::set<std::string> hosts = {"localhost", "127.0.0.1", "::1"};
  for (const base::Address& address : {options.advertise_http.host_port, options.advertise_client,
                                       options.advertise_peer, options.http, options.client}) {
    if (!base::is_wildcard_address(address)) {
      hosts.insert(address.host);
    }
  }
  return {hosts.begin(), hosts.end()};
}

tls::Result<void> present_stored_certificate(tls::CertificateManager& certificate_manager,
                                             const operations::PublicCertificateSettings& acme) {
  const auto copy = tls::load_credential(acme.copy_file, acme.copy_file);
  if (!copy) {
    return std::unexpected(copy.error());
  }
  const std::time_t now_unix_s = std::time(nullptr);
  if (const std::string dates = tls::check_dates(copy->chain_pem, now_unix_s); !dates.empty()) {
    return std::unexpected("the certificate " + dates);
  }
  return certificate_manager.set_public_certificate(acme.domain, *copy, now_unix_s);
}

}  // namespace

std::expected<Certificates, std::string> Certificates::open(const Options& options) {
  Certificates certificates;
  if (options.tls_folder.empty()) {
    return certificates;
  }
  auto certificate_manager =
      tls::CertificateManager::open({.node = options.id,
                                     .folder = options.tls_folder,
                                     .hosts = certificate_hosts(options),
                                     .web_app_host = options.advertise_http.host_port.host,
                                     .chain_file = options.certificate_file,
                                     .key_file = options.key_file},
                                    std::time(nullptr));
  if (!certificate_manager) {
    return std::unexpected(certificate_manager.error());
  }
  certificates.certificate_manager_ = *std::move(certificate_manager);
  return certificates;
}

tls::CertificateProblem Certificates::problem() const {
  return certificate_manager_ ? certificate_manager_->problem() : tls::CertificateProblem();
}

void Certificates::load_public_certificate_copy(const operations::PublicCertificateSettings& acme) {
  if (!certificate_manager_ || ::access(acme.copy_file.c_str(), F_OK) != 0) {
    return;
  }
  if (const auto loaded = present_stored_certificate(*certificate_manager_, acme); !loaded) {
    spdlog::info("ignoring the copy of the public certificate in {}: {}", acme.copy_file, loaded.error());
  }
}

void Certificates::refresh() {
  if (!certificate_manager_) {
    return;
  }
  const auto was_replaced = certificate_manager_->refresh(std::time(nullptr));
  if (was_replaced.value_or(false)) {
    spdlog::info("loaded a new certificate");
  }
  const std::string warning =
      was_replaced ? problem().text : was_replaced.error() + "; still using the previous certificate";
  if (std::exchange(last_warning_, warning) != warning && !warning.empty()) {
    spdlog::warn("{}", warning);
  }
}

std::expected<std::vector<std::string>, std::string> check_certificates(const Options& options) {
  const auto certificates = Certificates::open(options);
  if (!certificates) {
    return std::unexpected(certificates.error());
  }
  std::vector<std::string> warnings;
  if (const auto problem = certificates->problem(); problem.kind == tls::ProblemKind::missing_issuer) {
    warnings.push_back(problem.text);
  } else if (problem.kind == tls::ProblemKind::wrong_name && options.acme) {
    // This check sees only the certificate that the cluster's CA has issued. The public certificate will
    // replace that certificate, so a wrong name causes only a warning.
    warnings.push_back(
        "the cluster's CA may not certify " + options.acme->domain +
        ", so clients can use that name only once the node has the public certificate from --acme");
  } else if (problem.kind != tls::ProblemKind::none) {
    return std::unexpected(problem.text);
  }
  const auto owner = other_owner_of(options.data_folder);
  if (!owner || options.tls_folder.empty()) {
    return warnings;
  }
  if (const auto switched = switch_user(*owner); !switched) {
    warnings.push_back("could not check whether the service can read the certificates: " + switched.error());
  } else if (const auto as_service = Certificates::open(options); !as_service) {
    const std::string message = "the user " + owner->name + ", who owns " + options.data_folder +
                                ", cannot start the node: " + as_service.error();
    // The owner could not open the certificates. That is an error if the owner can access the data folder. If
    // the owner cannot, the service probably sees different paths than this command, as in a container. The
    // check then proves nothing, so its failure is only a warning.
    if (::access(options.data_folder.c_str(), X_OK) == 0) {
      return std::unexpected(message);
    }
    warnings.push_back(message);
  }
  return warnings;
}

}  // namespace parley::parleyd

#include "operations/ca_rotation/ca_offer.h"

#include <fmt/format.h>

#include <chrono>

namespace parley::operations {
namespace {

// offer_ca() sends each member two requests. The first, which asks whether the member can rotate, contains
// only the fingerprint of the old CA. The second contains that fingerprint, followed by the new CA in PEM.
constexpr std::size_t kOfferFingerprintBytes = 32;
constexpr std::chrono::seconds kOfferTimeout{5};
constexpr std::string_view kCannotRotate = "CANNOT_ROTATE";

std::unexpected<base::Error> cannot_rotate(std::string message) {
  return std::unexpected(
      base::refused(base::Code::failed_precondition, std::string(kCannotRotate), std::move(message)));
}

base::Error explain_offer_failure(base::NodeId member, const base::Error& error) {
  if (error.reason == "NO_TLS" || error.reason == kCannotRotate) {
    return base::refused(error.code, error.reason,
                         fmt::format("Node {} cannot rotate the CA. {}", member.value(), error.message));
  }
  if (error.code == base::Code::unimplemented) {
    return base::refused(
        base::Code::failed_precondition, "UPGRADE_UNFINISHED",
        fmt::format("Node {} runs a release that cannot rotate the CA. Upgrade it first.", member.value()));
  }
  return base::refused(
      base::Code::unavailable, "NOT_REACHED",
      fmt::format("Node {0} did not respond, and every member must receive the new CA. Start "
                  "that node, or remove it with `parley cluster remove {0}`.",
                  member.value()));
}

}  // namespace

base::Result<void> check_uses_only_tls(const tls::CertificateManager* certificate_manager,
                                       bool allows_plaintext) {
  if (certificate_manager != nullptr && !allows_plaintext) {
    return {};
  }
  return std::unexpected(
      base::refused(base::Code::failed_precondition, "NO_TLS",
                    certificate_manager == nullptr
                        ? "The node runs without --tls, so it has no CA."
                        : "The node runs with --insecure, so it would send the new key unencrypted, and any "
                          "machine could still connect to it. Restart it without that setting."));
}

base::Result<void> offer_ca(ClusterAccess& cluster, const std::set<base::NodeId>& members,
                            const tls::CertificateAuthority& old_ca,
                            const tls::CertificateAuthority& new_ca) {
  for (const std::string& request : {old_ca.fingerprint(), old_ca.fingerprint() + new_ca.to_pem_with_key()}) {
    for (const base::NodeId member : members) {
      if (const auto response = cluster.ask(member, kCaOfferTopic, request, kOfferTimeout); !response) {
        return std::unexpected(explain_offer_failure(member, response.error()));
      }
    }
  }
  return {};
}

base::Result<void> receive_ca_offer(tls::CertificateManager& certificate_manager, std::string_view request,
                                    std::int64_t now_unix_s) {
  const tls::CaSet cas = certificate_manager.cas();
  if (cas.is_rotating() || !request.starts_with(cas.current().fingerprint())) {
    return cannot_rotate("The node has not finished an earlier rotation, or has another CA. See its log.");
  }
  if (const auto writable = cas.check_writable(); !writable) {
    return cannot_rotate("The node's user must be able to change its TLS folder: " + writable.error() + ".");
  }
  const std::string pem(request.substr(kOfferFingerprintBytes));
  if (pem.empty()) {
    return {};
  }
  const auto offered = tls::CertificateAuthority::from_pem({pem, pem});
  const auto stored =
      offered ? certificate_manager.store_offered_ca(*offered, now_unix_s) : std::unexpected(offered.error());
  if (!stored) {
    return cannot_rotate("The node could not store the new CA: " + stored.error() + ".");
  }
  return {};
}

}  // namespace parley::operations

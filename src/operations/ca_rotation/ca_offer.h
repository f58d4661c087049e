// An offer gives a member the new CA, including its private key, before a CA rotation begins. The member
// stores the offer, but trusts that CA only once the rotation record names it.
//
// An offer is a direct request, so the new CA's key never enters the log.
//
// A machine that has the old CA's key can impersonate a member. But that machine cannot obtain the new CA's
// key just by connecting to the offer's sender, because a direct request uses only the connection that the
// sender has dialled to the member's address. The machine would have to make the sender dial it, which is
// harder but possible (see docs/security.md).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "operations/cluster/cluster_access.h"
#include "tls/certificate_manager.h"

namespace parley::operations {

inline constexpr std::string_view kCaOfferTopic = "ca_offer";

// Checks that this node uses TLS and accepts no plaintext connections, which a CA rotation requires. Fails
// with NO_TLS otherwise. `certificate_manager` is null if the node runs without TLS.
[[nodiscard]] base::Result<void> check_uses_only_tls(const tls::CertificateManager* certificate_manager,
                                                     bool allows_plaintext);

// Asks all `members` whether they can replace `old_ca`. Only if all of them can, sends `new_ca` to each.
// Blocks while it waits for their responses. Call it only after check_uses_only_tls() has succeeded, because
// the offer contains a private key.
[[nodiscard]] base::Result<void> offer_ca(ClusterAccess& cluster, const std::set<base::NodeId>& members,
                                          const tls::CertificateAuthority& old_ca,
                                          const tls::CertificateAuthority& new_ca);

// Handles a request from offer_ca() on the receiving member. The request either asks whether the member can
// replace its CA, or delivers the new CA.
[[nodiscard]] base::Result<void> receive_ca_offer(tls::CertificateManager& certificate_manager,
                                                  std::string_view request, std::int64_t now_unix_s);

}  // namespace parley::operations

// CaSet holds the CAs that a node trusts, and keeps them in the node's TLS folder. Normally that is one CA.
// During a CA rotation (docs/operate/rotate-ca.md), the set goes through these steps:
//
//   step             the node trusts   its certificates are from   files besides authority.crt and .key
//   store_offer()    old               old                         offered-FINGERPRINT.pem
//   trust_offer()    old and new       old                         next-authority.pem
//   switch_to()      old and new       new                         previous-authority.pem
//   drop_other()     new               new                         none
//
// Each of these extra files holds a certificate and its key, so that one rename stores both. After a crash in
// any step, load() returns the set from before or after the step, and the step can be repeated.
//
// Not thread-safe. The methods that return a Result block on disk I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/certificate_authority.h"

namespace parley::tls {

class CaSet {
 public:
  // Reads the CAs from a node's TLS folder. It writes nothing, so it is safe while a node uses that folder.
  [[nodiscard]] static Result<CaSet> load(const std::string& folder);

  // The CA from which the node issues its certificates.
  [[nodiscard]] const CertificateAuthority& current() const { return current_; }
  // Returns the current CA, followed by the other CA if a rotation is in progress.
  [[nodiscard]] std::vector<CertificateAuthority> trusted() const;
  [[nodiscard]] bool trusts(std::string_view fingerprint) const;
  [[nodiscard]] bool is_rotating() const { return next_ || previous_; }

  [[nodiscard]] Result<void> check_writable() const;
  // Stores a CA that may replace the current one, without trusting it.
  [[nodiscard]] Result<void> store_offer(const CertificateAuthority& offered) const;
  // Begins to trust the offered CA with this fingerprint. Deletes all other offers, and all join tokens.
  [[nodiscard]] Result<void> trust_offer(std::string_view fingerprint);
  // Makes the trusted CA with this fingerprint the current one.
  [[nodiscard]] Result<void> switch_to(std::string_view fingerprint);
  // Deletes every CA except the current one, and all join tokens.
  [[nodiscard]] Result<void> drop_other();

 private:
  CaSet(std::string folder, CertificateAuthority current)
      : folder_(std::move(folder)), current_(std::move(current)) {}

  std::string folder_;
  CertificateAuthority current_;
  // The second CA that is trusted during a CA rotation: `next_` is the new CA before switch_to(), and
  // `previous_` is the old CA after it. At most one of the two is set.
  std::optional<CertificateAuthority> next_;
  std::optional<CertificateAuthority> previous_;
};

}  // namespace parley::tls

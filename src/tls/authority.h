// Authority: what makes a machine one of the cluster's (docs/security.md). Every node has all of it and
// certifies itself: so no machine is special, and nobody has to renew anything. Owned by: nobody, a value.
// Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tls/types.h"

namespace parley::tls {

class Authority {
 public:
  // `domains`: browsers believe it for no other names than these, those below them, and localhost. Empty: for
  // all.
  [[nodiscard]] static Result<Authority> make(const std::vector<std::string>& domains,
                                              std::int64_t now_unix_s);
  [[nodiscard]] static Result<Authority> read(const Credential& credential);

  [[nodiscard]] const Credential& credential() const { return credential_; }
  // SHA-256 of its certificate.
  [[nodiscard]] std::string fingerprint() const;
  [[nodiscard]] bool may_certify(const std::string& host) const;
  // With a new key, for those of `hosts` that it may certify.
  [[nodiscard]] Credential certify(base::NodeId node, const std::vector<std::string>& hosts,
                                   std::int64_t now_unix_s) const;

 private:
  explicit Authority(Credential credential) : credential_(std::move(credential)) {}
  Credential credential_;
};

}  // namespace parley::tls

// Keyring: the certificates that a node shows now. Its own is made at the start and each day, and is never on
// a disk; the organisation's follows its files. Owned by: the program, shared with the doors. refresh(): one
// thread that may wait for the disk; the rest: any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/authority.h"
#include "tls/context.h"
#include "tls/verify.h"

namespace parley::tls {

struct KeyringOptions {
  base::NodeId node;
  std::string folder;              // of the authority
  std::vector<std::string> hosts;  // by which clients and browsers call this node
  std::string page_host;           // the one of browsers
  std::string chain_file;          // the organisation's; empty: clients are shown the node's own
  std::string key_file;
};

class Keyring {
 public:
  [[nodiscard]] static Result<std::shared_ptr<Keyring>> open(KeyringOptions options, std::int64_t now_unix_s);
  Keyring(KeyringOptions options, Authority authority)
      : options_(std::move(options)), authority_(std::move(authority)) {}

  [[nodiscard]] Context for_peers() const;
  [[nodiscard]] Context for_clients() const;

  // The most severe problem with the certificates in use, as of the last refresh().
  [[nodiscard]] CertificateProblem problem() const;

  // True: the organisation's files hold another certificate, which is shown from now on. After an error the
  // one before is still shown.
  [[nodiscard]] Result<bool> refresh(std::int64_t now_unix_s);
  // At the last refresh(). A start with these files may fail.
  [[nodiscard]] bool are_files_refused() const { return are_files_refused_; }

  // What a new machine is told for the secret of its code.
  [[nodiscard]] Result<std::string> redeem(std::string_view secret, std::int64_t now_unix_s) const;

 private:
  [[nodiscard]] Result<void> renew(std::int64_t now_unix_s);
  [[nodiscard]] Result<bool> take_files(std::int64_t now_unix_s);
  [[nodiscard]] CertificateProblem check_files(const Credential& files, const Context& serving,
                                               std::int64_t now_unix_s) const;
  [[nodiscard]] CertificateProblem check_in_use(std::int64_t now_unix_s) const;

  const KeyringOptions options_;
  const Authority authority_;
  std::optional<std::int64_t> renewed_unix_s_;
  std::optional<Credential> from_files_;
  std::atomic<bool> are_files_refused_{false};
  mutable std::mutex mutex_;
  std::optional<Context> for_peers_;  // both guarded by mutex_, and there once it is open
  std::optional<Context> for_clients_;
  CertificateProblem problem_;  // guarded by mutex_
};

}  // namespace parley::tls

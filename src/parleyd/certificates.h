// Certificates: keeps a node's keyring up to date, and tells the log what an operator has to know of it.
// Owned by: main. The main thread.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "parleyd/options.h"
#include "tls/keyring.h"

namespace parley::parleyd {

class Certificates {
 public:
  [[nodiscard]] static std::expected<Certificates, std::string> open(const Options& options);

  // None: without --tls.
  [[nodiscard]] std::shared_ptr<const tls::Keyring> keyring() const { return keyring_; }
  [[nodiscard]] tls::CertificateProblem problem() const;
  // Every second or so.
  void look_after();

 private:
  std::shared_ptr<tls::Keyring> keyring_;
  std::string told_;
};

// For check-config. Returns warnings, or the reason why the service cannot start or clients will reject it.
// If root calls it for another user's data folder, the process becomes that user, to see what the service
// sees.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> check_certificates(const Options& options);

}  // namespace parley::parleyd

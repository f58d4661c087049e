// Certificates: keeps a node's keyring up to date, and tells the log what an operator has to know of it.
// Owned by: main. The main thread.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "parleyd/options.h"
#include "tls/keyring.h"

namespace parley::parleyd {

class Certificates {
 public:
  [[nodiscard]] static std::expected<Certificates, std::string> open(const Options& options);

  // None: without --tls.
  [[nodiscard]] std::shared_ptr<const tls::Keyring> keyring() const { return keyring_; }
  // Why browsers would refuse what is shown now; empty: they would not.
  [[nodiscard]] std::string objection() const;
  // Every second or so.
  void look_after();

 private:
  std::shared_ptr<tls::Keyring> keyring_;
  std::string told_;
};

}  // namespace parley::parleyd

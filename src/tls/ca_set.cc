#include "tls/ca_set.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "base/os/atomic_file.h"
#include "base/os/file_descriptor.h"
#include "tls/certificate_files.h"

namespace parley::tls {
namespace {

constexpr std::string_view kOfferFilePrefix = "offered-";

std::string next_ca_file(const std::string& folder) { return folder + "/next-authority.pem"; }
std::string previous_ca_file(const std::string& folder) { return folder + "/previous-authority.pem"; }
std::string offer_file(const std::string& folder, std::string_view fingerprint) {
  return folder + "/" + std::string(kOfferFilePrefix) + base::to_hex(fingerprint) + ".pem";
}

bool file_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

// Returns nullopt if the file does not exist.
Result<std::optional<CertificateAuthority>> load_ca_file(const std::string& path) {
  const auto credential = load_credential(path, path);
  if (!credential) {
    if (file_exists(path)) {
      return std::unexpected(credential.error());
    }
    return std::nullopt;
  }
  auto ca = CertificateAuthority::from_pem(*credential);
  if (!ca) {
    return std::unexpected(path + ": " + ca.error());
  }
  return *std::move(ca);
}

Result<void> sync_tls_folder(const std::string& folder) {
  const base::FileDescriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened.fd() < 0 || (::fsync(opened.fd()) != 0 && errno != EINVAL)) {
    return base::file_error("sync", folder);
  }
  return {};
}

Result<void> remove_durably(const std::string& folder, const std::string& path) {
  if (::unlink(path.c_str()) != 0) {
    return errno == ENOENT ? Result<void>() : base::file_error("remove", path);
  }
  return sync_tls_folder(folder);
}

bool is_offer_or_token(std::string_view name) {
  return name.starts_with(kOfferFilePrefix) || name.starts_with(kJoinTokenFilePrefix);
}

// Returns true for the files to delete at the end of a CA rotation: offers, join tokens, and temporary files
// left by a crash while a CA's file was being written. Those temporary files may contain a private key.
bool is_rotation_leftover(std::string_view name) {
  return is_offer_or_token(name) || (name.contains("authority.") && name.contains(".part-"));
}

Result<void> remove_matching(const std::string& folder, bool (*matches)(std::string_view name)) {
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(folder, error)) {
    if (matches(file.path().filename().native())) {
      if (auto removed = remove_durably(folder, file.path()); !removed) {
        return removed;
      }
    }
  }
  return error ? std::unexpected("cannot list " + folder + ": " + error.message()) : Result<void>();
}

// Makes space for one more offer. Offers can pile up, because a failed attempt to start a rotation can leave
// one behind. Keeping only the newest offer would not be enough, because several nodes may start rotations at
// the same time, and any of those rotations may succeed.
void remove_oldest_offers(const std::string& folder) {
  constexpr std::size_t kMaxOffers = 16;
  std::error_code ignored;
  std::vector<std::pair<std::filesystem::file_time_type, std::string>> offers;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    if (file.path().filename().native().starts_with(kOfferFilePrefix)) {
      offers.emplace_back(file.last_write_time(ignored), file.path().native());
    }
  }
  std::ranges::sort(offers);
  for (std::size_t oldest = 0; offers.size() - oldest >= kMaxOffers; ++oldest) {
    std::filesystem::remove(offers[oldest].second, ignored);
  }
}

// Finishes switching to the new CA in a CA rotation, if a switch has begun: writes `current` to authority.key
// and authority.crt, and deletes next-authority.pem, which holds the new CA until then.
//
// A crash between writing the key and the certificate would leave a pair that does not match. load() must
// therefore be able to detect an unfinished switch. A switch begins by saving the old CA as
// previous-authority.pem, so the switch is unfinished while that file and next-authority.pem both exist.
// load() then ignores authority.key and authority.crt, and reads the current CA from next-authority.pem.
Result<void> complete_switch(const std::string& folder, const CertificateAuthority& current) {
  if (!file_exists(next_ca_file(folder)) || !file_exists(previous_ca_file(folder))) {
    return {};
  }
  auto done = write_tls_file(ca_key_file(folder), current.credential().key_pem);
  if (done) {
    done = write_tls_file(ca_certificate_file(folder), current.credential().chain_pem, kPublicFileMode);
  }
  return done ? remove_durably(folder, next_ca_file(folder)) : done;
}

}  // namespace

Result<CaSet> CaSet::load(const std::string& folder) {
  auto next = load_ca_file(next_ca_file(folder));
  auto previous = load_ca_file(previous_ca_file(folder));
  if (!next || !previous) {
    return std::unexpected(next ? previous.error() : next.error());
  }
  const bool is_switch_incomplete = next->has_value() && previous->has_value();
  auto current = is_switch_incomplete ? Result<CertificateAuthority>(**next) : load_ca(folder);
  if (!current) {
    return std::unexpected(current.error());
  }
  CaSet cas(folder, *std::move(current));
  cas.previous_ = *std::move(previous);
  if (!is_switch_incomplete) {
    cas.next_ = *std::move(next);
  }
  return cas;
}

std::vector<CertificateAuthority> CaSet::trusted() const {
  std::vector<CertificateAuthority> all = {current_};
  if (is_rotating()) {
    all.push_back(next_ ? *next_ : *previous_);
  }
  return all;
}

bool CaSet::trusts(std::string_view fingerprint) const {
  return current_.fingerprint() == fingerprint || (next_ && next_->fingerprint() == fingerprint) ||
         (previous_ && previous_->fingerprint() == fingerprint);
}

Result<void> CaSet::check_writable() const {
  if (::access(folder_.c_str(), W_OK) != 0) {
    return base::file_error("write to", folder_);
  }
  return {};
}

Result<void> CaSet::store_offer(const CertificateAuthority& offered) const {
  remove_oldest_offers(folder_);
  return write_tls_file(offer_file(folder_, offered.fingerprint()), offered.to_pem_with_key());
}

Result<void> CaSet::trust_offer(std::string_view fingerprint) {
  if (!trusts(fingerprint)) {
    const std::string offer = offer_file(folder_, fingerprint);
    if (is_rotating()) {
      return std::unexpected("this node still trusts a second CA from an earlier rotation");
    }
    // A missing offer file (ENOENT) is not an error here, because an earlier, interrupted call may have
    // renamed the file already. The code below checks that the renamed file holds the expected CA.
    if (::rename(offer.c_str(), next_ca_file(folder_).c_str()) != 0 && errno != ENOENT) {
      return base::file_error("rename", offer);
    }
    auto next = load_ca_file(next_ca_file(folder_));
    if (!next) {
      return std::unexpected(next.error());
    }
    if (!next->has_value() || (*next)->fingerprint() != fingerprint) {
      return std::unexpected(
          "this node does not have the new CA, because it joined or lost its TLS folder after the rotation "
          "began; remove it with `parley cluster remove`, and add it again after the rotation");
    }
    next_ = *std::move(next);
  }
  const auto synced = sync_tls_folder(folder_);
  return synced ? remove_matching(folder_, is_offer_or_token) : synced;
}

Result<void> CaSet::switch_to(std::string_view fingerprint) {
  if (current_.fingerprint() != fingerprint) {
    if (!next_ || next_->fingerprint() != fingerprint) {
      return std::unexpected("this node does not trust the new CA yet");
    }
    if (auto written = write_tls_file(previous_ca_file(folder_), current_.to_pem_with_key()); !written) {
      return written;
    }
    previous_ = std::exchange(current_, *next_);
    next_.reset();
  }
  return complete_switch(folder_, current_);
}

// The file of the CA that is being dropped is deleted last. If the node crashes before that, it restarts with
// the CA rotation still in progress, and calls this function again.
Result<void> CaSet::drop_other() {
  auto done = complete_switch(folder_, current_);
  if (done) {
    done = remove_matching(folder_, is_rotation_leftover);
  }
  if (!done) {
    return done;
  }
  for (const std::string& path : {next_ca_file(folder_), previous_ca_file(folder_)}) {
    if (auto removed = remove_durably(folder_, path); !removed) {
      return removed;
    }
  }
  next_.reset();
  previous_.reset();
  return {};
}

}  // namespace parley::tls

#include "tls/certificate_files.h"

#include <sys/stat.h>

#include <cerrno>

#include "base/os/atomic_file.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

std::string key_file_in(const std::string& folder) { return folder + "/authority.key"; }

Result<void> fill(base::NewFile& file, const std::string& text) {
  auto done = file.give_to_folder_owner();
  if (done) {
    done = file.write(text);
  }
  return done ? file.keep() : done;
}

}  // namespace

Result<Credential> load_credential(const std::string& chain_file, const std::string& key_file) {
  auto chain = base::read_text_file(chain_file);
  auto key = base::read_text_file(key_file);
  if (!chain || !key) {
    return std::unexpected(chain ? key.error() : chain.error());
  }
  return Credential{*std::move(chain), *std::move(key)};
}

Result<Authority> load_authority(const std::string& folder) {
  if (::access(certificate_file(folder).c_str(), F_OK) != 0 && errno == ENOENT) {
    return std::unexpected("there is no authority in " + folder +
                           "; on a cluster's first machine `parley cluster init-tls " + folder +
                           "` makes one, and there `parley cluster code` says how another one gets it");
  }
  const auto credential = load_credential(certificate_file(folder), key_file_in(folder));
  if (!credential) {
    return std::unexpected(credential.error());
  }
  auto authority = Authority::read(*credential);
  return authority ? authority : std::unexpected(folder + ": " + authority.error());
}

Result<Authority> store_authority(const std::string& folder, const std::function<Result<Authority>()>& get) {
  for (const std::string& path : {certificate_file(folder), key_file_in(folder)}) {
    if (::access(path.c_str(), F_OK) == 0) {
      return std::unexpected(path + " is there already, and stays as it is");
    }
  }
  if (::mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST) {
    return base::file_trouble("make", folder);
  }
  auto key = base::NewFile::begin(key_file_in(folder));
  auto certificate = base::NewFile::begin(certificate_file(folder), 0644);
  if (!key || !certificate) {
    return std::unexpected(key ? certificate.error() : key.error());
  }
  auto authority = get();
  if (!authority) {
    return authority;
  }
  auto done = fill(*key, authority->credential().key_pem);
  if (done) {
    done = fill(*certificate, authority->credential().chain_pem);
  }
  return done ? authority : std::unexpected(done.error());
}

Result<Trust> load_trust(const std::string& file) {
  const auto text = base::read_text_file(file);
  if (!text) {
    return std::unexpected(text.error());
  }
  const auto authorities = read_certificates(*text);
  if (!authorities) {
    return std::unexpected(file + ": " + authorities.error());
  }
  Trust trust;
  for (const Certificate& authority : *authorities) {
    trust.authorities_pem += to_pem(*authority);
  }
  return trust;
}

}  // namespace parley::tls

#include "tls/certificate_files.h"

#include <sys/stat.h>

#include <cerrno>

#include "base/os/atomic_file.h"
#include "base/os/read_file.h"
#include "base/text/shell_quoting.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

Result<void> write_and_keep(base::AtomicFileWriter& file, std::string_view text) {
  auto done = file.chown_to_folder_owner();
  if (done) {
    done = file.write(text);
  }
  return done ? file.commit() : done;
}

}  // namespace

Result<void> write_tls_file(const std::string& path, std::string_view text, mode_t mode) {
  auto file = base::AtomicFileWriter::create(path, mode);
  return file ? write_and_keep(*file, text) : std::unexpected(file.error());
}

Result<Credential> load_credential(const std::string& chain_file, const std::string& key_file) {
  auto chain = base::read_text_file(chain_file);
  auto key = base::read_text_file(key_file);
  if (!chain || !key) {
    return std::unexpected(chain ? key.error() : chain.error());
  }
  return Credential{*std::move(chain), *std::move(key)};
}

Result<CertificateAuthority> load_ca(const std::string& folder) {
  if (::access(ca_certificate_file(folder).c_str(), F_OK) != 0 && errno == ENOENT) {
    return std::unexpected(
        "there is no cluster CA in " + folder +
        "; on the cluster's first machine, create one with `parley cluster init-tls " +
        base::quote_for_shell_if_needed(folder) +
        "`; to add another machine, run `parley cluster code` on the first and follow its instructions");
  }
  const auto credential = load_credential(ca_certificate_file(folder), ca_key_file(folder));
  if (!credential) {
    return std::unexpected(credential.error());
  }
  auto ca = CertificateAuthority::from_pem(*credential);
  return ca ? ca : std::unexpected(folder + ": " + ca.error());
}

Result<CertificateAuthority> store_ca(const std::string& folder,
                                      const std::function<Result<CertificateAuthority>()>& obtain_ca) {
  for (const std::string& path : {ca_certificate_file(folder), ca_key_file(folder)}) {
    if (::access(path.c_str(), F_OK) == 0) {
      return std::unexpected(path +
                             " already exists and was left unchanged; if no cluster or backup needs this CA "
                             "any more, move all files out of " +
                             folder + " and try again");
    }
  }
  if (::mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST) {
    return base::file_error("create", folder);
  }
  auto key = base::AtomicFileWriter::create(ca_key_file(folder));
  auto certificate = base::AtomicFileWriter::create(ca_certificate_file(folder), kPublicFileMode);
  if (!key || !certificate) {
    return std::unexpected(key ? certificate.error() : key.error());
  }
  auto ca = obtain_ca();
  if (!ca) {
    return ca;
  }
  auto done = write_and_keep(*key, ca->credential().key_pem);
  if (done) {
    done = write_and_keep(*certificate, ca->credential().chain_pem);
  }
  return done ? ca : std::unexpected(done.error());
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
  for (const Certificate& ca : *authorities) {
    trust.authorities_pem += to_pem(*ca);
  }
  return trust;
}

}  // namespace parley::tls

#include "parleyd/config_check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <optional>
#include <system_error>

#include "base/net/host_resolver.h"
#include "base/os/read_file.h"
#include "parleyd/certificates.h"
#include "parleyd/folder_owner.h"

namespace parley::parleyd {
namespace {

// Checks that `owner` can read `options.operations_files`. `owner` owns the data folder, so the service
// normally runs as that user. Parsing the settings has read these files already, but it did so as root, which
// proves nothing about `owner`.
std::expected<void, std::string> check_operations_files(const Options& options,
                                                        const std::optional<FolderOwner>& owner) {
  if (!owner || options.operations_files.empty()) {
    return {};
  }
  // Skip reading the files if the process cannot switch to the service's user (`owner`), or if that user
  // cannot access the data folder. In the second case the service probably sees different paths, as in a
  // container, so a failure to read them here would mean nothing.
  const bool is_owner = ::geteuid() == owner->user || switch_user(*owner).has_value();
  if (!is_owner || ::access(options.data_folder.c_str(), X_OK) != 0) {
    return {};
  }
  for (const std::string& path : options.operations_files) {
    if (const auto text = base::read_text_file(path); !text) {
      return std::unexpected(fmt::format("the user {}, who owns {}, cannot start the node: {}", owner->name,
                                         options.data_folder, text.error()));
    }
  }
  return {};
}

// Returns a warning if the data folder cannot be written. A missing folder is fine, because the node creates
// it.
std::optional<std::string> find_data_folder_problem(const std::string& folder) {
  // Appending "/." makes the check fail with ENOTDIR if `folder` is an ordinary file.
  if (::access((folder + "/.").c_str(), W_OK) == 0 || errno == ENOENT) {
    return std::nullopt;
  }
  if (errno == ENOTDIR) {
    return fmt::format("--data: {} is not a folder, so the node cannot start", folder);
  }
  const std::string cause = std::generic_category().message(errno);
  return fmt::format("--data: this user cannot write to the folder {}: {}", folder, cause);
}

}  // namespace

bool resolves_to_loopback(const std::string& host) {
  constexpr std::chrono::seconds kLookupTimeout(1);
  const auto found = base::HostResolver().resolve(host, std::chrono::steady_clock::now() + kLookupTimeout);
  return found && std::ranges::all_of(*found, [](const std::string& address) {
           return base::Address{.host = address}.is_loopback();
         });
}

std::vector<std::string> collect_warnings(const Options& options) {
  std::vector<std::string> warnings;
  for (const base::Address& address : exposed_addresses(options)) {
    if (resolves_to_loopback(address.host)) {
      warnings.push_back(base::to_string(address) +
                         " resolves to a loopback address, so other machines cannot connect to it; use this "
                         "machine's network address");
    } else if (options.accepts_plaintext()) {
      warnings.push_back(base::to_string(address) +
                         " can be reached from other machines, and its traffic is not encrypted");
    }
  }
  if (!options.tls_folder.empty() && options.insecure) {
    warnings.emplace_back(
        "--insecure also admits nodes without a certificate; remove it once all nodes use --tls");
  }
  if (::access(options.tls_folder.c_str(), W_OK) != 0 && (errno == EACCES || errno == EROFS)) {
    warnings.push_back(options.tls_folder +
                       " is not writable, so this node cannot accept join tokens (one-time codes)");
  }
  if (const auto other = find_peer_port_mismatch(options)) {
    warnings.push_back("--peer: " + *other);
  }
  if (const auto wrong_port = find_wrong_port_in_cluster(options)) {
    warnings.push_back("--cluster: " + *wrong_port);
  }
  if (!options.accepts_plaintext() && options.advertise_http.scheme == base::WebScheme::http) {
    warnings.emplace_back(
        "--advertise-http: links will begin with http://, but this node accepts only https://; correct the "
        "address unless a proxy is in front of this node");
  }
  return warnings;
}

int check_config(const Options& options) {
  // Look up the folder's owner first. other_owner_of() works only as root, and check_certificates() may give
  // up root's rights.
  const auto owner = other_owner_of(options.data_folder);
  const auto warnings = check_certificates(options);
  const auto checked = warnings ? check_operations_files(options, owner) : std::unexpected(warnings.error());
  if (!checked) {
    fmt::print(stderr, "parleyd: {}\n", checked.error());
    return EXIT_FAILURE;
  }
  for (const std::string& warning : *warnings) {
    fmt::print(stderr, "warning: {}\n", warning);
  }
  for (const std::string& warning : collect_warnings(options)) {
    fmt::print(stderr, "warning: {}\n", warning);
  }
  if (const auto problem = find_data_folder_problem(options.data_folder)) {
    fmt::print(stderr, "warning: {}\n", *problem);
  }
  fmt::print("good: {}\n", describe_node(options));
  return 0;
}

}  // namespace parley::parleyd

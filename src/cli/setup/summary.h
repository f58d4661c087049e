// The result that `parley setup` prints, for people and as JSON. Thread-safe.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "cli/setup/local_node.h"

namespace parley::cli::setup {

enum class CertificateSource : std::uint8_t { none, private_ca, file, acme };

struct Summary {
  std::string url;
  NodeState node;
  bool has_changed = false;
  bool starts_at_boot = false;
  bool is_rehearsal = false;
  pid_t node_process = 0;  // Zero if unknown.

  CertificateSource certificate_source = CertificateSource::none;
  PublicCertificateState public_certificate;
  bool uses_acme_staging = false;
  std::string why_private_ca;
  std::string ca_file;

  std::string backup_location;  // Empty if backups are off.
  bool is_backup_location_default = false;
  bool is_backup_folder_unreachable = false;  // The node's user may not enter one of its parent folders.
  std::string backup_key_file;
  bool has_new_backup_key = false;

  // The invitation link with which the first admin registers. Empty if this machine has joined an existing
  // cluster, or if the chat already has accounts.
  std::string admin_link;
};

// Returns the lines that describe the node and the next steps, without the admin's link. Paragraphs are
// wrapped to `columns`.
[[nodiscard]] std::vector<std::string> format_summary(const Summary& summary, std::size_t columns);
[[nodiscard]] std::string summary_json(const Summary& summary);

}  // namespace parley::cli::setup

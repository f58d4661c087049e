// Request is what the operator asked of `parley setup`, and Machine is what the command found on the machine.
// Together they determine the plan (plan.h). Both are plain values.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/net/web_address.h"
#include "cli/context/node_settings.h"
#include "cli/setup/join_line.h"
#include "cli/setup/shared_settings.h"

namespace parley::cli::setup {

struct RestoreRequest {
  std::string location;  // A backup file, a folder or an s3:// address. Paths are absolute.
  std::string name;      // Empty for the newest backup.
  bool is_real = false;  // False for a rehearsal.
  bool skips_damaged_files = false;

  [[nodiscard]] std::string source() const { return location + " " + name; }
};

// Without `join` and `restore`, the request is to create a chat or to change this machine's settings.
struct Request {
  std::string settings_file;
  std::optional<base::WebAddress> chat;
  std::optional<JoinLine> join;
  std::optional<RestoreRequest> restore;
  bool starts_over = false;

  std::string address;  // The host at which other machines reach this one. Empty if it must be detected.
  // The ports on which the node is to listen. Each is zero if the command line does not specify it.
  std::uint16_t http_port = 0;
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  // The requested redirect port: a port number, or "off". Empty if the command line does not specify it.
  std::string redirect_port;
  // The requested changes to the node's settings. They come from flags that are named after a setting.
  // For example, --acme changes the setting `acme`.
  SettingChanges settings;
  // Some flags, such as --backup-key-file, take the path of a file. This map holds the contents of those
  // files. Each key is the name of a setting in kSharedFiles.
  SettingValues files;
  std::string backup_key_source;  // The path in --backup-key-file, for use in messages.
  // A fresh key, used if the machine has no backup key yet. Empty without --encrypt-backups.
  std::string new_backup_key;
  SharedSettings shared;  // The shared settings that the inviter has sent. Set only together with `join`.

  // Each of these three paths is empty if the command line does not specify it.
  std::string data_folder;
  std::string tls_folder;
  std::string log_file;
  bool may_use_systemd = true;
  // The value of --wait. It replaces the default limit on how long to wait for the public certificate. In a
  // join, it also replaces the limits on how long to wait until the cluster's leader is found, and until the
  // node is ready.
  std::optional<std::chrono::seconds> wait;
};

struct Paths {
  std::string settings_file;
  std::string settings_folder;
  std::string data;
  std::string tls;
  std::string default_backups;
  std::string log_file;  // The file that receives the node's output. Used only without systemd.
  std::string parleyd;

  // Returns the path of a file that names the backup from which the current data was restored. The file holds
  // RestoreRequest::source(), so that a repeated `parley setup` can see that the restore is done.
  [[nodiscard]] std::string restore_marker() const { return settings_folder + "/restored-from"; }
};

// The user as whom the node runs.
struct ServiceUser {
  uid_t user = 0;
  gid_t group = 0;
};

struct Machine {
  Paths paths;
  bool uses_systemd = false;
  ServiceUser service_user;

  std::string settings_text;
  SettingValues settings;
  // The contents of the files that settings such as `backup-key-file` refer to. Each key is the name of a
  // setting in kSharedFiles. Unreadable files are left out.
  SettingValues files;

  bool has_data = false;
  // The data folder holds other files of an earlier node, such as marker files or uploaded files.
  bool has_leftovers = false;
  bool was_removed = false;  // The data belongs to a node that its cluster has removed.
  // The number of cluster members in this machine's membership record (base/membership_record.h). Zero if the
  // machine has no such record.
  std::size_t recorded_members = 0;
  // Identifies the backup from which the data was restored, as Paths::restore_marker() records it. Empty if
  // the data was not restored.
  std::string restored_from;
  bool is_running = false;
  std::string cluster_id;  // Empty unless the node is running and belongs to a cluster.

  std::string ca_fingerprint;  // Empty if the machine has no CA.
  bool ca_covers_domain = false;

  // The machine's IP addresses without loopback and link-local ones, in the order of find_own_addresses().
  // For a join, the list begins with the address from which this machine connects to the inviter.
  std::vector<std::string> addresses;
  std::vector<std::string> domain_addresses;  // What the chat's domain resolves to.
  bool restores_from_folder = false;
  bool is_restore_source_missing = false;
};

// Returns the error of a step that could not be done. `reason` identifies the cause for scripts.
[[nodiscard]] inline std::unexpected<base::Error> refusal(std::string reason, std::string message) {
  return std::unexpected(
      base::refused(base::Code::failed_precondition, std::move(reason), std::move(message)));
}

}  // namespace parley::cli::setup

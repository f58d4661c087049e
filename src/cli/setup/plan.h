// Decides what `parley setup` will do. The functions in this file use only their arguments, and neither
// inspect nor change the machine. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/setup/request.h"

namespace parley::cli::setup {

// Where the node's data comes from.
enum class DataStep : std::uint8_t {
  keep,    // The machine is set up already. Keep its data, and change only the requested settings.
  create,  // A new chat.
  adopt,   // Keep a single node's existing chat, and finish setting it up, as after an interrupted setup.
  restore,
  join,
};

struct Warning {
  std::string reason;  // Identifies the warning for scripts.
  std::string text;
};

struct Plan {
  DataStep data_step = DataStep::keep;
  bool sets_data_aside = false;
  bool sets_ca_aside = false;
  // True if the machine has no CA that it can keep. Setup then stores a CA: the cluster's CA if the machine
  // joins a cluster, and otherwise a newly created CA.
  bool needs_ca = false;

  SettingChanges changes;  // The settings whose new values differ from those in the settings file.
  SettingValues settings;  // All settings after the changes.
  SettingValues files;     // The contents of the files to write, by path.
  bool creates_backup_key = false;

  // The reason why the chat uses a certificate from the cluster's CA instead of ACME. Setup prints this
  // reason in its final summary. Empty if ACME is on, or if there is no particular reason.
  std::string why_private_ca;
  std::vector<Warning> warnings;

  [[nodiscard]] bool changes_nothing() const {
    return data_step == DataStep::keep && changes.empty() && files.empty();
  }
};

// Returns the changes that are needed to carry out `request` on `machine`. Fails if the request contradicts
// itself, or would harm something that already exists on the machine.
[[nodiscard]] base::Result<Plan> make_plan(const Request& request, const Machine& machine);

// Returns the address in a setting such as `http`. A wildcard host, which listens on all addresses, is
// returned as "*". The port is zero if the setting is absent or holds no address.
[[nodiscard]] base::Address listen_address_of(const SettingValues& settings, const std::string& key);
// Returns the address at which browsers reach the chat, or nullopt if the settings name none.
[[nodiscard]] std::optional<base::WebAddress> chat_address_of(const SettingValues& settings);
// True if a setting such as `acme` is present, and its value is not "off".
[[nodiscard]] bool is_turned_on(const SettingValues& settings, const std::string& key);
// True if `acme` names Let's Encrypt's staging server, whose certificates browsers do not trust.
[[nodiscard]] bool uses_acme_staging(const SettingValues& settings);
// Returns the folder in `backup-to`, or an empty string if backups are off or go to S3.
[[nodiscard]] std::string backup_folder_of(const SettingValues& settings);

}  // namespace parley::cli::setup

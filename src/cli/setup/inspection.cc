#include "cli/setup/inspection.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <future>

#include "base/membership_record.h"
#include "base/net/listen_address.h"
#include "base/os/read_file.h"
#include "base/text/trim_and_split.h"
#include "cli/setup/data_step.h"
#include "cli/setup/local_node.h"
#include "cli/setup/network_probes.h"
#include "tls/ca_set.h"
#include "tls/certificate_files.h"

namespace parley::cli::setup {
namespace {

// Loads the CA in the same way as the node, which can cope with a crash in the middle of a CA rotation.
tls::Result<tls::CertificateAuthority> load_current_ca(const std::string& folder) {
  return tls::CaSet::load(folder).transform([](const tls::CaSet& cas) { return cas.current(); });
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

bool holds_leftovers(const std::string& data) {
  std::error_code ignored;
  return std::ranges::any_of(std::filesystem::directory_iterator(data, ignored), [&](const auto& entry) {
    const std::string name = entry.path().filename();
    return std::ranges::any_of(kLeftoverPrefixes,
                               [&name](const char* prefix) { return name.starts_with(prefix); });
  });
}

// Returns true if the folder holds a node's data. Being non-empty is not enough, because a folder whose data
// was set aside keeps its empty subfolders and a lock file.
bool holds_node_data(const std::string& data) {
  std::error_code ignored;
  const auto contains = [&ignored](const std::string& folder, const auto& matches) {
    return std::ranges::any_of(std::filesystem::directory_iterator(folder, ignored),
                               [&](const auto& entry) { return matches(entry.path().filename().string()); });
  };
  return contains(data + "/log",
                  [](const std::string& name) { return name != "lock" && name != "lost+found"; }) ||
         contains(data,
                  [](const std::string& name) { return name.starts_with("state") && name.ends_with(".db"); });
}

Paths choose_paths(const Request& request, const SettingValues& settings) {
  const bool is_packaged = request.settings_file == kPackagedSettingsFile;
  const std::string folder = std::filesystem::path(request.settings_file).parent_path();
  const auto choose = [&](const std::string& flag, const char* key, const char* packaged, const char* name) {
    if (!flag.empty()) {
      return flag;
    }
    return settings.contains(key) ? settings.at(key) : is_packaged ? packaged : folder + "/" + name;
  };
  std::error_code ignored;
  return {.settings_file = request.settings_file,
          .settings_folder = folder,
          .data = choose(request.data_folder, "data", kPackagedDataFolder, "data"),
          .tls = choose(request.tls_folder, "tls", "/etc/parley/tls", "tls"),
          .default_backups = choose("", "", "/var/backups/parley", "backups"),
          .log_file = choose(request.log_file, "", "/var/log/parleyd.log", "parleyd.log"),
          .parleyd = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path() / "parleyd"};
}

ServiceUser choose_service_user(const Machine& machine) {
  if (::geteuid() != 0) {
    return {::geteuid(), ::getegid()};
  }
  const passwd* const packaged =
      machine.paths.settings_file == kPackagedSettingsFile ? ::getpwnam("parley") : nullptr;
  if (packaged != nullptr && (machine.uses_systemd || !machine.has_data)) {
    return {packaged->pw_uid, packaged->pw_gid};
  }
  struct stat folder{};
  if (::stat((machine.paths.data + (machine.has_data ? "/log" : "")).c_str(), &folder) == 0) {
    return {folder.st_uid, folder.st_gid};
  }
  return {};
}

base::Result<void> read_settings_into(Machine& machine, const std::string& file) {
  const auto text = base::read_regular_file(file);
  if (!text && text.error().kind != base::ReadFailure::Kind::not_found) {
    return refusal("SETTINGS", file + " is not a readable file");
  }
  machine.settings_text = text.value_or("");
  const auto settings = parse_node_settings(machine.settings_text);
  if (!settings) {
    return refusal("SETTINGS", fmt::format("{}, {}; correct that line first", file, settings.error()));
  }
  machine.settings = *settings;
  for (const SharedFile& shared : kSharedFiles) {
    if (const auto contents = base::read_regular_file(value_of(*settings, shared.key))) {
      machine.files[shared.key] = *contents;
    }
  }
  return {};
}

// Returns a text that identifies this machine to the inviting node, so that only this machine can use the
// join token again. It includes the addresses, because machines cloned from one image share a machine id.
std::string machine_identity(const Machine& machine) {
  std::vector<std::string> addresses = find_own_addresses();
  // IPv6 addresses are left out, because a machine may replace its temporary ones at any time.
  std::erase_if(addresses, [](const std::string& address) { return address.contains(':'); });
  return fmt::format("{} {} {} {}", base::read_text_file("/etc/machine-id").value_or(""),
                     base::read_regular_file("/etc/hostname").value_or(""), machine.paths.settings_file,
                     fmt::join(addresses, " "));
}

std::unexpected<base::Error> inviter_unreachable(const base::Address& inviter, std::string_view cause) {
  return std::unexpected(base::refused(
      base::Code::unavailable, "INVITER_UNREACHABLE",
      fmt::format("cannot reach the inviting node at {} ({}). Check that the node is running, and that "
                  "firewalls allow TCP port {} between the machines. If its machine has another address, run "
                  "`parley setup --address ADDRESS` and `parley cluster invite` there",
                  base::to_string(inviter), cause, inviter.port)));
}

}  // namespace

base::Result<base::FileDescriptor> lock_machine(const Request& request) {
  if (request.settings_file == kPackagedSettingsFile && ::geteuid() != 0) {
    return refusal("NOT_ROOT", "setting up this machine needs root; run the command again with sudo");
  }
  const std::string folder = std::filesystem::path(request.settings_file).parent_path();
  base::FileDescriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.fd() < 0 || ::access(folder.c_str(), W_OK) != 0) {
    return refusal(
        "SETTINGS",
        fmt::format("cannot write the settings into {}: {}; install Parley's package, or name a file "
                    "in a writable folder with --config",
                    folder, std::generic_category().message(errno)));
  }
  if (::flock(lock.fd(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return refusal("BUSY", "another `parley setup` is running on this machine; wait until it has finished");
  }
  return lock;
}

base::Result<Machine> inspect_machine(const Request& request) {
  Machine machine;
  if (const auto read = read_settings_into(machine, request.settings_file); !read) {
    return std::unexpected(read.error());
  }
  const Paths& paths = machine.paths = choose_paths(request, machine.settings);
  for (const auto& [key, chosen] : {std::pair("data", paths.data), std::pair("tls", paths.tls)}) {
    const std::string present = value_of(machine.settings, key);
    if (!present.empty() && present != chosen && holds_node_data(value_of(machine.settings, "data"))) {
      return refusal("ALREADY_SET_UP",
                     fmt::format("this machine's node uses {}, not {}; to move that folder, "
                                 "stop the node, move the folder and change `{}` in {}",
                                 present, chosen, key, paths.settings_file));
    }
  }
  if (::access(paths.parleyd.c_str(), X_OK) != 0) {
    return refusal("NO_PARLEYD", paths.parleyd + " is missing; install Parley's package again");
  }
  machine.uses_systemd = request.may_use_systemd && paths.settings_file == kPackagedSettingsFile &&
                         path_exists("/run/systemd/system");
  machine.has_data = holds_node_data(paths.data);
  machine.has_leftovers = holds_leftovers(paths.data);
  machine.was_removed = path_exists(paths.data + "/removed");
  machine.service_user = choose_service_user(machine);
  machine.recorded_members = base::read_membership_record(base::membership_record_path(paths.tls))
                                 .value_or(base::MembershipRecord())
                                 .size();
  machine.restored_from = base::read_regular_file(paths.restore_marker()).value_or("");
  machine.is_running = is_node_running(paths.data);
  if (machine.is_running) {
    machine.cluster_id = LocalNode(paths.data, {}).status().value_or(NodeState()).cluster_id;
  }
  if (path_exists(tls::ca_certificate_file(paths.tls)) || path_exists(paths.tls + "/authority.key")) {
    const auto ca = load_current_ca(paths.tls);
    // An unusable CA gets a placeholder instead of a fingerprint. The placeholder is not empty, so it shows
    // that the machine has a CA. It matches no real fingerprint, so the setup plan never keeps that CA.
    machine.ca_fingerprint = ca ? ca->fingerprint() : "unusable";
    if (!ca && !request.starts_over) {
      return refusal("AUTHORITY",
                     fmt::format("the CA in {} is incomplete or damaged ({}); put back both of its "
                                 "files. {}",
                                 paths.tls, ca.error(), advice_on_starting_over(request)));
    }
  }
  std::error_code ignored;
  machine.restores_from_folder =
      request.restore && std::filesystem::is_directory(request.restore->location, ignored);
  machine.is_restore_source_missing = request.restore && !request.restore->location.contains("://") &&
                                      !path_exists(request.restore->location);
  return machine;
}

void inspect_network(const Request& request, Machine& machine) {
  machine.addresses = find_own_addresses();
  const auto chat = request.chat ? request.chat : chat_address_of(machine.settings);
  if (chat && !request.join) {
    machine.domain_addresses = look_up_host(chat->host_port.host);
    const auto ca = load_current_ca(machine.paths.tls);
    machine.ca_covers_domain = ca && ca->may_certify(chat->host_port.host);
  }
}

base::Result<void> check_ports(const Request& request, const Machine& machine, Plan& plan) {
  // Returns the addresses on which a node with these settings listens, each with the key of its setting. A
  // missing setting gets parleyd's default.
  const auto listeners_of = [](SettingValues settings) {
    settings.insert({{"http", "127.0.0.1:8080"},
                     {"client", "127.0.0.1:7700"},
                     {"peer", "127.0.0.1:7701"},
                     {"redirect-http", is_turned_on(settings, "acme") ? "*:80" : "off"}});
    std::vector<std::pair<std::string, base::Address>> listeners;
    for (const char* key : {"http", "client", "peer", "redirect-http"}) {
      listeners.emplace_back(key, listen_address_of(settings, key));
    }
    return listeners;
  };
  const auto present = listeners_of(machine.settings);
  for (const auto& [key, address] : listeners_of(plan.settings)) {
    const bool is_held_by_own_node =
        machine.is_running &&
        std::ranges::any_of(present, [&address](const auto& own) { return own.second.port == address.port; });
    const auto tried =
        address.port == 0 || is_held_by_own_node ? std::expected<void, int>() : try_listening(address);
    if (tried) {
      continue;
    }
    const std::string problem =
        tried.error() == EADDRINUSE
            ? fmt::format("another program uses port {0} (`ss -ltnp sport = :{0}` names it)", address.port)
            : fmt::format("cannot listen on {}: {}", base::to_string(address),
                          base::describe_bind_error(tried.error()));
    if (key == "redirect-http" && request.redirect_port.empty() && !machine.settings.contains(key)) {
      plan.changes[key] = plan.settings[key] = "off";
      plan.warnings.push_back({"NO_REDIRECT", problem + ", so Parley will not redirect http:// to https://"});
      continue;
    }
    return refusal("PORT", fmt::format("{}; {}choose another port with --{}-port, or correct `{}` in {}",
                                       problem, tried.error() == EADDRINUSE ? "stop that program, " : "",
                                       key.substr(0, key.find('-')), key, machine.paths.settings_file));
  }
  return {};
}

base::Result<tls::CertificateAuthority> contact_inviter(Request& request, Machine& machine) {
  const JoinLine& line = *request.join;
  // The inviter may have just taken over the IP address of an old machine, for example after a restore. The
  // local ARP cache may then still point to the old machine. Linux takes about 8 seconds to notice the stale
  // entry, so the timeout must be longer than that.
  constexpr std::chrono::seconds kConnectTimeout{20};
  const auto own_address = find_address_towards(line.inviter, kConnectTimeout);
  if (!own_address) {
    return inviter_unreachable(line.inviter, own_address.error());
  }
  machine.addresses.insert(machine.addresses.begin(), *own_address);
  auto grant = tls::fetch_join_grant(line.inviter, line.token, machine_identity(machine),
                                     std::chrono::steady_clock::now() + std::chrono::seconds(20));
  if (!grant && grant.error().kind == tls::Failure::Kind::disconnected) {
    return inviter_unreachable(line.inviter, grant.error().message);
  }
  // The inviting node decides by its own clock whether the token has expired. This machine's clock is used
  // only to choose the message after the request has failed.
  if (!grant && std::time(nullptr) > line.expires_unix_s) {
    return refusal("JOIN_LINE_EXPIRED",
                   "this join line has expired, because a line is valid for one hour; run `parley cluster "
                   "invite` again for a new one");
  }
  if (!grant) {
    return refusal(
        "JOIN_LINE_REFUSED",
        fmt::format("this join line was used on another machine, or is no longer valid ({}: {}). Run "
                    "`parley cluster invite` again for a new one",
                    base::to_string(line.inviter), grant.error().message));
  }
  auto shared = decode_shared_settings(grant->payload);
  if (!shared || !shared->values.contains("advertise-http")) {
    return refusal(
        "JOIN_LINE_REFUSED",
        "the inviting node sent no usable settings; check that it runs this release, and run `parley "
        "cluster invite` there again");
  }
  request.shared = *std::move(shared);
  return std::move(grant->ca);
}

std::vector<Warning> check_members_reachable(const Plan& plan) {
  const std::string listed = value_of(plan.settings, "join");
  std::vector<std::pair<std::string_view, std::future<std::expected<std::string, std::string>>>> probes;
  for (const std::string_view member : base::split_list(listed)) {
    probes.emplace_back(
        member, std::async(std::launch::async, find_address_towards,
                           base::parse_address(member).value_or(base::Address()), std::chrono::seconds(3)));
  }
  std::vector<Warning> warnings;
  for (auto& [member, probe] : probes) {
    if (!probe.get()) {
      warnings.push_back({"MEMBER_UNREACHABLE", fmt::format("cannot reach the member at {}; if its node is "
                                                            "running, a firewall blocks that port",
                                                            member)});
    }
  }
  return warnings;
}

}  // namespace parley::cli::setup

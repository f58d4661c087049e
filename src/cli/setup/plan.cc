#include "cli/setup/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/net/listen_address.h"
#include "base/text/ascii_case.h"
#include "base/text/trim_and_split.h"
#include "cli/setup/chat_address.h"
#include "cli/setup/data_step.h"

namespace parley::cli::setup {
namespace {

constexpr std::uint16_t kHttpsPort = 443;

bool is_loopback_host(const std::string& host) { return base::Address{.host = host}.is_loopback(); }

bool is_listed(const std::vector<std::string>& addresses, const std::string& address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

// Returns true if the node cannot access `path` when it runs as a service, because the package's systemd unit
// hides the folders listed here.
bool is_hidden_from_service(const std::string& path) {
  return std::ranges::any_of(std::array{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"},
                             [&path](const char* folder) { return (path + "/").starts_with(folder); });
}

// Computes the settings. A flag takes precedence over the settings file, and the file over the defaults. The
// defaults do not apply to a machine that is set up already and keeps its data. Otherwise, running setup
// again would re-enable features that the operator has turned off.
//
// A joining machine also receives the cluster's shared settings. The machine's own file takes precedence over
// them, with two exceptions: the cluster's `advertise-http` always wins, and with --start-over all shared
// settings win.
class SettingsPlanner {
 public:
  SettingsPlanner(const Request& request, const Machine& machine, Plan& plan)
      : request_(request), machine_(machine), plan_(plan), is_first_setup_(plan.data_step != DataStep::keep) {
    plan_.settings = machine.settings;
  }

  void plan() {
    plan_identity();
    if (plan_.data_step == DataStep::join) {
      plan_shared_settings();
    }
    plan_listener("http", request_.http_port, request_.join ? request_.join->http_port : chat().port);
    warn_if_links_use_another_port();
    warn_if_address_is_foreign();
    plan_listener("client", request_.client_port, 7700);
    plan_listener("peer", request_.peer_port, 7701);
    if (plan_.data_step == DataStep::join) {
      plan_join_addresses();
    }
    if (is_first_setup_ && !request_.join) {
      plan_default_certificate();
      plan_default_backups();
    }
    for (const auto& [key, value] : request_.settings) {
      set(key, value);
    }
    plan_files();
    plan_redirect();
    if (request_.settings.contains("acme") && !has("acme")) {
      plan_.why_private_ca = "--no-acme was given";
    }
    drop_unused_settings();
  }

 private:
  [[nodiscard]] bool has(const std::string& key) const { return plan_.settings.contains(key); }
  [[nodiscard]] base::Address chat() const {
    return chat_address_of(plan_.settings).value_or(base::WebAddress()).host_port;
  }

  void set(const std::string& key, const std::optional<std::string>& value) {
    if (value) {
      plan_.settings[key] = *value;
    } else {
      plan_.settings.erase(key);
    }
  }

  void plan_identity() {
    if (!is_first_setup_) {
      return;
    }
    set("data", machine_.paths.data);
    set("tls", machine_.paths.tls);
    set("join", std::nullopt);
    set("cluster", std::nullopt);
    if (request_.join) {
      set("id", std::to_string(request_.join->node.value()));
    } else if (request_.chat && (!has("advertise-http") || chat() != request_.chat->host_port)) {
      // The chat's public address is being set or changed. If the HTTP listener uses the port of the old
      // address, switch the listener to the port of the new address.
      if (const base::Address http = listen_address_of(plan_.settings, "http");
          http.port != 0 && http.port == chat().port) {
        set("http", base::to_string({http.host, request_.chat->host_port.port}));
      }
      set("advertise-http", base::origin_of(base::WebScheme::https, request_.chat->host_port));
    }
  }

  // Warns if the node's HTTP port differs from the port in the chat's public address, which links contain.
  // This is not an error, because a router or a proxy may forward the public port to the node's port.
  void warn_if_links_use_another_port() {
    if (!request_.join && request_.http_port != 0 && request_.http_port != chat().port) {
      plan_.warnings.push_back(
          {"LINKS_USE_ANOTHER_PORT",
           fmt::format("links will lead to port {0}, but the node listens on port {1}; unless something "
                       "forwards port {0} to this node, add :{1} to the domain",
                       chat().port, request_.http_port)});
    }
  }

  // Returns true if `host` is an IP address that belongs to none of this machine's interfaces.
  [[nodiscard]] bool is_foreign_address(const std::string& host) const {
    return is_ip_literal(host) && !is_loopback_host(host) && !is_listed(machine_.addresses, host);
  }

  // A foreign --address is not an error, because a router may forward that address to this machine.
  void warn_if_address_is_foreign() {
    if (is_foreign_address(request_.address)) {
      plan_.warnings.push_back(
          {"FOREIGN_ADDRESS",
           fmt::format("--address names {}, which is not an address of this machine; unless a router "
                       "forwards that address to this machine, the other nodes cannot reach this node",
                       request_.address)});
    }
  }

  void plan_shared_settings() {
    const SettingValues& shared = request_.shared.values;
    for (const std::string key : kSharedKeys) {
      const auto value = shared.contains(key) ? std::optional(shared.at(key)) : std::nullopt;
      if (!has(key) || request_.starts_over || key == "advertise-http") {
        set(key, value);
      } else if (value && *value != plan_.settings.at(key)) {
        plan_.warnings.push_back(
            {"SETTING_DIFFERS",
             fmt::format("this machine keeps its own value of `{}`, which differs from the "
                         "cluster's",
                         key)});
      }
    }
    if (request_.starts_over) {
      for (const SharedFile& file : kSharedFiles) {
        set(file.key, std::nullopt);
      }
    }
  }

  // Sets `join` to the members' peer addresses, except this machine's own. The list contains that address if
  // this machine has taken over the address of a lost member, or was that member. The peer listener must have
  // been planned already.
  void plan_join_addresses() {
    base::Address peer = listen_address_of(plan_.settings, "peer");
    if (peer.host == "*") {
      peer.host = own_address();
    }
    const std::string listed = value_of(request_.shared.values, "join");
    std::vector<std::string_view> members = base::split_list(listed);
    for (const base::Address& own : {peer, listen_address_of(plan_.settings, "advertise-peer")}) {
      std::erase(members, base::to_string(own));
    }
    set("join", members.empty() ? base::to_string(request_.join->inviter)
                                : fmt::format("{}", fmt::join(members, ",")));
  }

  // Returns the host at which other machines reach this one.
  [[nodiscard]] std::string own_address() const {
    if (!request_.address.empty()) {
      return request_.address;
    }
    const auto named = std::ranges::find_first_of(machine_.addresses, machine_.domain_addresses);
    if (!request_.join && named != machine_.addresses.end() && !named->contains(':')) {
      return *named;
    }
    return machine_.addresses.empty() ? "127.0.0.1" : machine_.addresses.front();
  }

  // Returns the host on which the node listens: "*", unless --address names a loopback address. Listening on
  // all addresses lets the node start even after the machine's address has changed.
  [[nodiscard]] std::string listen_host() const {
    return is_loopback_host(request_.address) ? request_.address : "*";
  }

  void plan_listener(const std::string& key, std::uint16_t asked_port, std::uint16_t default_port) {
    base::Address listen = listen_address_of(plan_.settings, key);
    // If --address is given, the listener's host is replaced with listen_host(). The exception is the `http`
    // listener of a node behind a reverse proxy, because the operator has chosen that listener's host to suit
    // the proxy.
    const bool is_moved = !request_.address.empty() && (key != "http" || !has("proxies"));
    const bool is_asked = asked_port != 0 || is_moved;
    if (!is_asked && !is_first_setup_) {
      return;
    }
    if (is_asked || !has(key)) {
      listen = {.host = is_moved || !has(key) ? listen_host() : listen.host,
                .port = asked_port != 0 ? asked_port
                        : has(key)      ? listen.port
                                        : default_port};
      set(key, base::to_string(listen));
    }
    const std::string advertise_key = "advertise-" + key;
    if (key == "http" || (!has(advertise_key) && listen.host != "*")) {
      return;
    }
    const std::string advertised = listen_address_of(plan_.settings, advertise_key).host;
    if (is_asked || advertised.empty()) {
      set(advertise_key,
          base::to_string({is_moved || advertised.empty() ? own_address() : advertised, listen.port}));
    } else if (is_foreign_address(advertised)) {
      plan_.warnings.push_back(
          {"FOREIGN_ADDRESS",
           fmt::format("`{}` names {}, which is not an address of this machine; if that is "
                       "wrong, run `parley setup --address {}`",
                       advertise_key, advertised, own_address())});
    }
  }

  void plan_default_certificate() {
    const std::string acme = value_of(plan_.settings, "acme");
    if (has("certificate") || request_.settings.contains("acme") ||
        (!acme.empty() && !acme.starts_with("letsencrypt"))) {
      return;
    }
    plan_.why_private_ca = why_not_public(chat().host);
    if (plan_.why_private_ca.empty() && acme.empty() && has("proxies")) {
      plan_.why_private_ca = "a reverse proxy is in front of this node";
    } else if (plan_.why_private_ca.empty() && acme.empty() && chat().port != kHttpsPort) {
      plan_.why_private_ca =
          fmt::format("Let's Encrypt checks a domain on port 443, but the chat uses port {}", chat().port);
    } else if (plan_.why_private_ca.empty() && acme.empty() && replaces_chat_at_same_address()) {
      plan_.why_private_ca = "this address was set up without ACME (--acme letsencrypt turns it on)";
    }
    set("acme",
        plan_.why_private_ca.empty() ? std::optional(acme.empty() ? "letsencrypt" : acme) : std::nullopt);
  }

  // Returns true if a restore or --start-over replaces a chat that had the same address. In that case, if the
  // old settings lack `acme`, the caller leaves ACME off. The caller assumes that the operator had opted out
  // with --no-acme, because that flag leaves no other trace in the settings.
  [[nodiscard]] bool replaces_chat_at_same_address() const {
    const auto former = chat_address_of(machine_.settings);
    return (request_.restore || request_.starts_over) && former && former->host_port == chat();
  }

  // Chooses `backup-to` if it is not set. After a restore, the choice is the bucket or folder from which the
  // chat was restored, unless the node runs as a systemd service that cannot access the folder. In all other
  // cases, the choice is the default folder.
  void plan_default_backups() {
    const std::string source = request_.restore ? request_.restore->location : "";
    const bool continues =
        source.starts_with("s3://") ||
        (machine_.restores_from_folder && !(machine_.uses_systemd && is_hidden_from_service(source)));
    plan_.settings.try_emplace("backup-to", continues ? source : machine_.paths.default_backups);
  }

  void plan_files() {
    SettingValues wanted = request_.files;
    if (plan_.data_step == DataStep::join) {
      for (const auto& [key, contents] : request_.shared.files) {
        if (!has(key)) {
          wanted.try_emplace(key, contents);
        }
      }
    }
    if (!request_.new_backup_key.empty() && !has("backup-key-file")) {
      plan_.creates_backup_key = wanted.try_emplace("backup-key-file", request_.new_backup_key).second;
    }
    for (const SharedFile& file : kSharedFiles) {
      if (wanted.contains(file.key) &&
          (!has(file.key) || value_of(machine_.files, file.key) != wanted.at(file.key))) {
        const std::string path = machine_.paths.settings_folder + "/" + file.name;
        set(file.key, path);
        plan_.files[path] = wanted.at(file.key);
      }
    }
  }

  void plan_redirect() {
    std::string port = request_.redirect_port;
    if (port.empty() && is_first_setup_ && !has("redirect-http")) {
      port = value_of(request_.shared.values, "redirect-http");
    }
    // With ACME, parleyd opens the redirect port on all addresses by default. If the web app listens only on
    // loopback, the operator does not expect a public port. So setup turns the redirect port off in that
    // case, but only on a first setup or when this run turns ACME on. A machine that already uses ACME keeps
    // its redirect port.
    const base::Address http = listen_address_of(plan_.settings, "http");
    if (port.empty() && is_turned_on(plan_.settings, "acme") && !has("redirect-http") && http.is_loopback() &&
        (is_first_setup_ || !is_turned_on(machine_.settings, "acme"))) {
      port = "off";
    }
    if (!port.empty()) {
      const std::string address = base::to_string(http);
      set("redirect-http", port == "off" ? port : address.substr(0, address.rfind(':') + 1) + port);
    }
  }

  // Removes the settings that depend on a feature which is off, because parleyd would reject them.
  void drop_unused_settings() {
    const std::pair<const char*, std::vector<const char*>> features[] = {
        {"acme", {"acme-email", "acme-ca"}}, {"backup-to", {"backup-every", "backup-keep"}}};
    for (const auto& [feature, keys] : features) {
      if (has(feature) || (!is_first_setup_ && !machine_.settings.contains(feature))) {
        continue;
      }
      for (const char* key : keys) {
        plan_.files.erase(value_of(plan_.settings, key));
        set(key, std::nullopt);
      }
    }
  }

  const Request& request_;
  const Machine& machine_;
  Plan& plan_;
  const bool is_first_setup_;
};

base::Result<void> check_planned_settings(const Machine& machine, const Plan& plan) {
  const std::string host = chat_address_of(plan.settings).value_or(base::WebAddress()).host_port.host;
  const std::string acme = value_of(plan.settings, "acme");
  if (plan.changes.contains("acme") && !acme.empty() &&
      (is_ip_literal(host) || (acme.starts_with("letsencrypt") && !why_not_public(host).empty()))) {
    return refusal("PRIVATE_NAME", fmt::format("ACME cannot provide a certificate, because {}; use a public "
                                               "domain, or leave out --acme",
                                               why_not_public(host)));
  }
  for (const std::string& folder : {machine.paths.data, machine.paths.tls, backup_folder_of(plan.settings)}) {
    if (machine.uses_systemd && !plan.changes_nothing() && is_hidden_from_service(folder)) {
      return refusal("HIDDEN_FOLDER",
                     fmt::format("the service cannot use {}, because systemd hides home and "
                                 "temporary folders from it; choose a folder in /srv or /mnt",
                                 folder));
    }
  }
  return {};
}

void warn_about_dns(const Machine& machine, Plan& plan) {
  const std::string host = chat_address_of(plan.settings).value_or(base::WebAddress()).host_port.host;
  const std::vector<std::string>& found = machine.domain_addresses;
  if (host.empty() || is_loopback_host(host) || plan.settings.contains("proxies") ||
      std::ranges::any_of(found, [&machine](const std::string& address) {
        return is_listed(machine.addresses, address) || is_loopback_host(address);
      })) {
    return;
  }
  const std::string own = machine.addresses.empty() ? "" : " (" + machine.addresses.front() + ")";
  plan.warnings.push_back(
      {"DNS",
       found.empty()
           ? fmt::format("{} has no DNS record yet; create one that leads to this machine{}", host, own)
           : fmt::format("{} leads to {}, not to this machine{}; correct that, unless a router forwards "
                         "the port to this machine",
                         host, fmt::join(found, ", "), own)});
}

// Adds a warning if the request changes an S3 setting on a machine that uses a file store. The operator
// usually means the --s3-* flags only for the backups, but the file store uses the same settings. The request
// is not refused, because the file store's address or credentials may really have changed.
void warn_if_file_store_is_affected(const Request& request, const Machine& machine, Plan& plan) {
  if (!is_turned_on(machine.settings, "file-store") || !is_turned_on(plan.settings, "file-store")) {
    return;
  }
  std::vector<std::string> changed;
  for (const char* key : {"s3-endpoint", "s3-region", "s3-credentials-file", "s3-ca"}) {
    const bool has_flag = request.settings.contains(key) || request.files.contains(key);
    if (has_flag && plan.changes.contains(key)) {
      changed.push_back(fmt::format("`{}` (previously {})", key,
                                    machine.settings.contains(key) ? machine.settings.at(key) : "not set"));
    } else if (has_flag && plan.files.contains(value_of(plan.settings, key))) {
      changed.push_back(fmt::format("`{}`", key));
    }
  }
  if (!changed.empty()) {
    plan.warnings.push_back(
        {"FILE_STORE_AFFECTED",
         fmt::format("the file store at {} uses the same S3 settings as the backups, and this command "
                     "changes {}. Uploads and downloads on this node will fail unless the new values also "
                     "work for the file store. Check that with `parley cluster file-store`, and if it "
                     "reports a problem, run `parley setup` with the previous values. If a setting was not "
                     "set before, delete it from the settings file and restart the node",
                     plan.settings.at("file-store"), fmt::join(changed, ", "))});
  }
}

}  // namespace

base::Result<Plan> make_plan(const Request& request, const Machine& machine) {
  auto plan = plan_data_and_ca(request, machine);
  if (!plan) {
    return plan;
  }
  SettingsPlanner(request, machine, *plan).plan();
  for (const auto& [key, value] : machine.settings) {
    if (!plan->settings.contains(key)) {
      plan->changes[key] = std::nullopt;
    }
  }
  for (const auto& [key, value] : plan->settings) {
    if (!machine.settings.contains(key) || machine.settings.at(key) != value) {
      plan->changes[key] = value;
    }
  }
  if (const auto checked = check_planned_settings(machine, *plan); !checked) {
    return std::unexpected(checked.error());
  }
  warn_if_file_store_is_affected(request, machine, *plan);
  if (uses_acme_staging(plan->settings)) {
    plan->warnings.push_back({"ACME_STAGING",
                              "browsers do not trust certificates from Let's Encrypt's staging server; after "
                              "the trial, run `parley setup --acme letsencrypt` on every machine"});
  }
  // Check that the domain resolves to this machine, but only for a single server. In a cluster, the domain
  // need not resolve to every member.
  if (!request.join && machine.recorded_members <= 1) {
    warn_about_dns(machine, *plan);
  }
  return plan;
}

base::Address listen_address_of(const SettingValues& settings, const std::string& key) {
  const std::string text(base::trimmed(value_of(settings, key)));
  base::Address address =
      base::parse_address(text.starts_with(':') ? "*" + text : text).value_or(base::Address());
  if (base::is_wildcard_address(address)) {
    address.host = "*";
  }
  return address;
}

std::optional<base::WebAddress> chat_address_of(const SettingValues& settings) {
  const std::string text = value_of(settings, "advertise-http");
  auto address = base::parse_web_address(base::trimmed(text));
  if (address && settings.contains("tls") && !text.contains("://") &&
      value_of(settings, "insecure") != "true") {
    address->scheme = base::WebScheme::https;
  }
  return address ? std::optional(*address) : std::nullopt;
}

bool is_turned_on(const SettingValues& settings, const std::string& key) {
  return settings.contains(key) && settings.at(key) != "off";
}

bool uses_acme_staging(const SettingValues& settings) {
  const std::string acme = base::to_lower_ascii(base::trimmed(value_of(settings, "acme")));
  return acme == "letsencrypt-staging" || acme == "https://acme-staging-v02.api.letsencrypt.org/directory";
}

std::string backup_folder_of(const SettingValues& settings) {
  const std::string location = value_of(settings, "backup-to");
  return location == "off" || location.contains("://") ? "" : location;
}

}  // namespace parley::cli::setup

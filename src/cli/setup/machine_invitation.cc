#include "cli/setup/machine_invitation.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/cluster_size_limit.h"
#include "base/os/read_file.h"
#include "cli/setup/local_node.h"

namespace parley::cli::setup {
namespace {

base::Result<SettingValues> read_inviter_settings(const std::string& file) {
  if (file == kPackagedSettingsFile && ::geteuid() != 0) {
    return refusal("NOT_ROOT", "inviting a machine needs root; run the command again with sudo");
  }
  const auto text = base::read_text_file(file);
  if (!text) {
    return refusal("NOT_SET_UP",
                   text.error() + "; run this command on a machine that `parley setup` has set up");
  }
  const auto settings = parse_node_settings(*text);
  if (!settings) {
    return refusal("SETTINGS", fmt::format("{}, {}", file, settings.error()));
  }
  // The loop below also detects a missing `tls`, but it advises running `parley setup`. That would not help
  // here, because the node is already set up without TLS.
  const bool is_set_up = std::ranges::any_of(std::array{"advertise-http", "cluster", "join", "insecure"},
                                             [&](const char* key) { return settings->contains(key); });
  if (is_set_up && !settings->contains("tls")) {
    return refusal(
        "NOT_SET_UP",
        fmt::format("inviting a machine needs TLS, but {} has no `tls`; first follow \"Turn on TLS in a "
                    "running cluster\" in the manual's page \"Manage certificates\", or start the new node "
                    "by hand with the settings `id`, `peer`, `join` and `insecure`",
                    file));
  }
  for (const char* key : {"data", "tls", "advertise-http"}) {
    if (!settings->contains(key)) {
      return refusal(
          "NOT_SET_UP",
          fmt::format("this machine is not set up for inviting others, because {} has no `{}`; run `parley "
                      "setup` first, or run this command on another member of the cluster",
                      file, key));
    }
  }
  return *settings;
}

base::Result<SharedSettings> collect_shared_settings(const SettingValues& settings, const NodeState& state,
                                                     base::NodeId invited) {
  SharedSettings shared;
  for (const char* key : kSharedKeys) {
    if (settings.contains(key)) {
      shared.values[key] = settings.at(key);
    }
  }
  if (settings.contains("redirect-http")) {
    const std::uint16_t port = listen_address_of(settings, "redirect-http").port;
    shared.values["redirect-http"] = port == 0 ? "off" : std::to_string(port);
  }
  std::vector<std::string> peers;
  for (const MemberState& member : state.members) {
    if (member.id != invited && !member.peer_address.empty()) {
      peers.push_back(member.peer_address);
    }
  }
  shared.values["join"] = fmt::format("{}", fmt::join(peers, ","));
  for (const SharedFile& file : kSharedFiles) {
    if (!settings.contains(file.key)) {
      continue;
    }
    const auto contents = base::read_regular_file(settings.at(file.key), tls::kMaxJoinPayloadBytes);
    if (!contents) {
      return refusal("SETTINGS",
                     fmt::format("cannot read {}, which the setting `{}` names and the new machine needs",
                                 settings.at(file.key), file.key));
    }
    shared.files[file.key] = *contents;
  }
  return shared;
}

// Fails if a CA rotation is in progress, because nodes refuse joins until every member has completed it. The
// check asks the node instead of looking at this machine's TLS folder, because this node may have completed
// its own steps while other members have not.
base::Result<void> check_no_ca_rotation(const LocalNode& node) {
  auto is_rotating = node.is_rotating_ca();
  if (is_rotating.value_or(false)) {
    return refusal("CA_ROTATING",
                   "the cluster's CA is being rotated, and no machine can join until that has finished; wait "
                   "for it with `parley cluster rotate-ca --wait`, and then invite again");
  }
  // Go on if the node answered that no rotation is in progress. Also go on after `unimplemented`, which
  // means that the node runs an older release, because such a cluster cannot rotate its CA.
  if (is_rotating || is_rotating.error().code == base::Code::unimplemented) {
    return {};
  }
  is_rotating.error().outcome = base::Outcome::refused;
  return std::unexpected(is_rotating.error());
}

base::Result<base::NodeId> choose_invited_id(const LocalNode& node, const NodeState& state,
                                             base::NodeId asked) {
  const MemberState* const holder = state.find(asked);
  if (holder != nullptr && (holder->is_healthy || asked == state.id)) {
    return refusal("ID_IN_USE",
                   fmt::format("node {} is running; leave out --id to get an unused id", asked.value()));
  }
  if (holder == nullptr && state.members.size() >= base::kMaxClusterNodes) {
    return refusal("CLUSTER_FULL",
                   fmt::format("a cluster can have at most {} nodes; remove one first with `parley "
                               "cluster remove`",
                               base::kMaxClusterNodes));
  }
  if (!asked.is_none()) {
    return asked;
  }
  auto reserved = node.reserve_node_id();
  if (!reserved && reserved.error().reason == "UPGRADE_UNFINISHED") {
    reserved.error().message += "; until then, choose an unused id yourself with --id";
  }
  // Report every failure as refused, which tells the operator that the command can be repeated. That is safe
  // even if the reservation did succeed, because the reserved id then simply stays unused.
  if (!reserved) {
    reserved.error().outcome = base::Outcome::refused;
  }
  return reserved;
}

}  // namespace

base::Result<MachineInvitation> invite_machine(const std::string& settings_file, base::NodeId node,
                                               const std::stop_token& stop) {
  const auto settings = read_inviter_settings(settings_file);
  if (!settings) {
    return std::unexpected(settings.error());
  }
  const LocalNode local(settings->at("data"), stop);
  auto state = local.status();
  if (!state) {
    state.error().message += state.error().reason == "NO_NODE" ? "; start it with `parley setup`" : "";
    return std::unexpected(state.error());
  }
  const MemberState* const self = state->find(state->id);
  const auto inviter = base::parse_address(self != nullptr ? self->peer_address : "");
  if (!inviter) {
    return refusal("NOT_MEMBER",
                   "this machine's node has not joined its cluster yet; run this command on a member");
  }
  if (const auto checked = check_no_ca_rotation(local); !checked) {
    return std::unexpected(checked.error());
  }
  const auto shared = collect_shared_settings(*settings, *state, node);
  const auto id = shared ? choose_invited_id(local, *state, node) : std::unexpected(shared.error());
  if (!id) {
    return std::unexpected(id.error());
  }
  const std::time_t now = std::time(nullptr);
  const auto token = tls::create_join_token(settings->at("tls"), now, encode_shared_settings(*shared));
  if (!token) {
    return refusal("AUTHORITY", token.error());
  }
  const std::uint16_t http_port = listen_address_of(*settings, "http").port;
  MachineInvitation invitation{.line = {.inviter = *inviter,
                                        .token = *token,
                                        .node = *id,
                                        .expires_unix_s = now + tls::kJoinTokenLifetime_s,
                                        .http_port = http_port == 0 ? std::uint16_t{8080} : http_port,
                                        .cluster_tag = cluster_tag_of(state->cluster_id)}};
  if (inviter->is_loopback()) {
    invitation.warnings.push_back(
        {"LOOPBACK",
         fmt::format("other machines cannot reach this node at {}; to change that, run `parley setup "
                     "--address ADDRESS` with this machine's network address, and invite again",
                     base::to_string(*inviter))});
  }
  return invitation;
}

}  // namespace parley::cli::setup

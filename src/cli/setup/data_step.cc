#include "cli/setup/data_step.h"

#include <fmt/format.h>

namespace parley::cli::setup {
namespace {

std::unexpected<base::Error> conflict(const Request& request, const std::string& problem) {
  return refusal("ALREADY_SET_UP", problem + ". " + advice_on_starting_over(request));
}

std::unexpected<base::Error> refusal_for_removed_node(const Request& request, const Machine& machine) {
  const std::string problem =
      machine.paths.data + " holds the data of a node that was removed from its cluster";
  if (request.join || request.restore) {
    return conflict(request, problem);
  }
  return refusal(
      "ALREADY_SET_UP",
      problem +
          ". To rejoin, run `parley cluster invite` on a member, paste the printed command here, "
          "and add --start-over. On its own, --start-over begins a new, empty chat. In both cases, "
          "the old data is set aside without being deleted");
}

// Returns the id of the machine's node, for use in a message. If the settings have a chat address but no
// `id`, the node has the default id 1. If they have neither, the id is unknown, and this returns "ID".
std::string describe_node_id(const Machine& machine) {
  if (machine.settings.contains("id")) {
    return machine.settings.at("id");
  }
  return chat_address_of(machine.settings) ? "1" : "ID";
}

bool has_ca_of(const JoinLine& line, const Machine& machine) {
  return machine.ca_fingerprint.starts_with(line.token.fingerprint);
}

base::Result<DataStep> step_for_join(const Request& request, const Machine& machine) {
  const JoinLine& line = *request.join;
  const std::string id = machine.settings.contains("id") ? machine.settings.at("id") : "1";
  const bool is_in_that_cluster =
      !machine.cluster_id.empty() && cluster_tag_of(machine.cluster_id) == line.cluster_tag;
  // A node that is stopped or still joining reports no cluster id. Assume that such a node belongs to the
  // join line's cluster if the machine has that cluster's CA.
  const bool seems_in_that_cluster =
      machine.cluster_id.empty() && has_ca_of(line, machine) && !machine.was_removed && !request.starts_over;
  if (machine.has_data && id == std::to_string(line.node.value()) &&
      (is_in_that_cluster || seems_in_that_cluster)) {
    return DataStep::keep;
  }
  if (is_in_that_cluster) {
    return refusal("ALREADY_MEMBER",
                   fmt::format("this machine is already node {0} of that cluster; paste the "
                               "line on the machine that you want to add. If node {0} has been removed, "
                               "stop it, and run the line here again with --start-over",
                               id));
  }
  if (request.starts_over) {
    return DataStep::join;
  }
  if (machine.has_data) {
    return conflict(request,
                    machine.paths.data + " holds the data of another node, but a joining node must be empty");
  }
  if (!machine.ca_fingerprint.empty() && !has_ca_of(line, machine)) {
    return conflict(request, machine.paths.tls + " holds a different CA than the cluster's");
  }
  return DataStep::join;
}

base::Result<DataStep> step_for_restore(const Request& request, const Machine& machine) {
  if (!machine.has_data || request.starts_over) {
    if (machine.is_restore_source_missing) {
      return refusal("RESTORE", request.restore->location +
                                    " does not exist; copy the backups to this machine, or mount their disk");
    }
    return DataStep::restore;
  }
  if (machine.restored_from == request.restore->source()) {
    return chat_address_of(machine.settings) ? DataStep::keep : DataStep::adopt;
  }
  return conflict(request,
                  machine.paths.data + " holds a chat already, but a restore needs an empty data folder");
}

base::Result<DataStep> step_for_new_chat(const Request& request, const Machine& machine) {
  if (request.starts_over) {
    return DataStep::create;
  }
  if (machine.has_data && chat_address_of(machine.settings)) {
    return DataStep::keep;
  }
  if (!machine.has_data && machine.recorded_members > 1) {
    return conflict(
        request,
        fmt::format("this machine is a member of a cluster, but {} is empty. To let its node rejoin, run "
                    "`parley cluster invite --id {}` on another member, and paste the line that it prints on "
                    "this machine. Alternatively, run `parleyd --config {}` here, stop it with Ctrl-C once "
                    "it has logged \"ready:\", and repeat this command",
                    machine.paths.data, describe_node_id(machine), machine.paths.settings_file));
  }
  if (machine.settings.contains("join") || machine.settings.contains("cluster") ||
      machine.recorded_members > 1) {
    return conflict(
        request,
        "this machine is configured as a member of a cluster. To let it join, run `parley cluster invite` on "
        "another member");
  }
  if (!machine.has_data && machine.recorded_members > 0) {
    return conflict(
        request,
        fmt::format("this machine has run a chat before, but {} is empty. Check that its disk is mounted, or "
                    "use --restore",
                    machine.paths.data));
  }
  return machine.has_data ? DataStep::adopt : DataStep::create;
}

std::string advice_for_new_address(const Machine& machine) {
  const bool is_ca_limited = !machine.ca_fingerprint.empty() && !machine.ca_covers_domain;
  return fmt::format("To move that chat to another address, change `advertise-http` in {}{}",
                     machine.paths.settings_file,
                     is_ca_limited ? ". The new name also needs the setting `acme` or `certificate`, because "
                                     "the cluster's CA is limited to another domain"
                                   : "");
}

}  // namespace

std::string advice_on_starting_over(const Request& request) {
  if (request.join || request.restore) {
    return "To replace what is on this machine, add --start-over, which stops the node and sets its data "
           "aside without deleting it";
  }
  return "Add --start-over only if you want a new, empty chat. The old data is then set aside without being "
         "deleted. If other nodes continue the old chat, they count this machine as a member until you run "
         "`parley cluster remove` there";
}

base::Result<Plan> plan_data_and_ca(const Request& request, const Machine& machine) {
  if (machine.was_removed && !request.starts_over) {
    return refusal_for_removed_node(request, machine);
  }
  const auto step = request.join      ? step_for_join(request, machine)
                    : request.restore ? step_for_restore(request, machine)
                                      : step_for_new_chat(request, machine);
  if (!step) {
    return std::unexpected(step.error());
  }
  Plan plan{.data_step = *step};
  if (*step == DataStep::keep) {
    const auto present = chat_address_of(machine.settings);
    if (request.chat && present && present->host_port != request.chat->host_port) {
      return conflict(request, fmt::format("this machine already serves the chat at {}. {}",
                                           base::url_of(*present), advice_for_new_address(machine)));
    }
    return plan;
  }
  // Decide whether the machine's existing CA can stay. A CA "covers the domain" if it may issue a certificate
  // for the chat's domain.
  // - For a join, it stays if it is the CA of the cluster to join.
  // - For a restore, it stays if it covers the domain, because users' devices may trust it.
  // - For a new chat, it stays if it covers the domain, but not with --start-over: a new chat must share no
  //   key with the chat that it replaces.
  const bool has_ca = !machine.ca_fingerprint.empty();
  const bool can_keep_ca = request.join
                               ? has_ca_of(*request.join, machine)
                               : machine.ca_covers_domain && (request.restore || !request.starts_over);
  if (has_ca && !can_keep_ca && !request.starts_over) {
    return conflict(request, fmt::format("the CA in {} is limited to another domain", machine.paths.tls));
  }
  plan.sets_data_aside = request.starts_over && (machine.has_data || machine.has_leftovers);
  plan.sets_ca_aside = has_ca && !can_keep_ca;
  plan.needs_ca = !has_ca || !can_keep_ca;
  return plan;
}

}  // namespace parley::cli::setup

#include "cli/setup/post_start_steps.h"

#include <fmt/format.h>

#include "base/text/shell_quoting.h"
#include "cli/setup/leader_wait.h"
#include "cli/setup/node_service.h"
#include "http_client/get.h"
#include "tls/certificate_files.h"

namespace parley::cli::setup {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds kReadyLimit = 60s;
constexpr std::chrono::seconds kCatchUpLimit = 1h;
constexpr std::chrono::seconds kCertificateLimit = 30s;

class Completion {
 public:
  Completion(const Request& request, const Machine& machine, const Plan& plan, const Reporter& reporter)
      : request_(request),
        machine_(machine),
        plan_(plan),
        reporter_(reporter),
        node_(machine.paths.data, reporter.stop) {}

  base::Result<Summary> run() {
    summary_.url = base::url_of(chat_address_of(plan_.settings).value_or(base::WebAddress()));
    for (const auto step : {&Completion::wait_for_leader, &Completion::wait_until_ready,
                            &Completion::settle_restore, &Completion::check_registration}) {
      if (const auto done = (this->*step)(); !done) {
        return std::unexpected(explain(done.error()));
      }
    }
    describe_certificate();
    summary_.node = state_;
    summary_.has_changed = !plan_.changes_nothing();
    summary_.backup_location =
        is_turned_on(plan_.settings, "backup-to") ? plan_.settings.at("backup-to") : "";
    summary_.is_backup_location_default = summary_.backup_location == machine_.paths.default_backups;
    summary_.is_backup_folder_unreachable =
        NodeService(machine_).is_locked_out_of(backup_folder_of(plan_.settings));
    summary_.backup_key_file = value_of(plan_.settings, "backup-key-file");
    summary_.has_new_backup_key = plan_.creates_backup_key;
    summary_.starts_at_boot = machine_.uses_systemd;
    summary_.node_process = NodeService(machine_).process_id();
    return summary_;
  }

 private:
  [[nodiscard]] base::Error explain(const base::Error& error) const {
    const bool is_interrupted = reporter_.stop.stop_requested();
    return base::outcome_unknown(
        is_interrupted ? base::Code::cancelled : base::Code::unavailable,
        is_interrupted ? "INTERRUPTED" : error.reason,
        fmt::format("{}\n{} The node's log is in {}.", is_interrupted ? "interrupted" : error.message,
                    describe_remaining_work(), NodeService(machine_).log_location()));
  }

  [[nodiscard]] std::string describe_remaining_work() const {
    const bool is_running = is_node_running(machine_.paths.data);
    const bool has_joined =
        request_.join && (plan_.data_step == DataStep::join ||
                          cluster_tag_of(state_.cluster_id) == request_.join->cluster_tag);
    if (!has_joined) {
      return fmt::format("The node is installed, and {}. Run the same command again to finish.",
                         is_running ? "keeps running" : "has stopped");
    }
    return fmt::format(
        "The cluster has added this machine as node {0}, so nothing was reversed. The node has yet to catch "
        "up with the chat and its files. {1}. To take the machine out instead, run `parley cluster remove "
        "{0}` on another member.",
        request_.join->node.value(),
        is_running ? "It keeps running and does that by itself; run the same command again to wait for it"
                   : "It has stopped; run the same command again to start it");
  }

  base::Result<void> wait_for_leader() {
    auto state = wait_for_leader_contact(request_, machine_, plan_, reporter_, [](const NodeState& node) {
      return node.knows_leader && node.find(node.id) != nullptr;
    });
    if (!state) {
      return std::unexpected(state.error());
    }
    state_ = *std::move(state);
    if (request_.join && !state_.cluster_id.empty() &&
        cluster_tag_of(state_.cluster_id) != request_.join->cluster_tag) {
      return refusal("OTHER_CLUSTER",
                     "this machine's node belongs to another cluster than the join line; add "
                     "--start-over to set its data aside.");
    }
    return {};
  }

  // Returns true if the local node's /readyz reports ready. Among other things, the node must have copied all
  // files, and must be a voter unless it is the second node of two.
  [[nodiscard]] bool is_ready() const {
    base::Address client = listen_address_of(plan_.settings, "client");
    client = {client.host.empty() || client.host == "*" ? "127.0.0.1" : client.host,
              client.port == 0 ? std::uint16_t{7700} : client.port};
    return http_client::get(client, "/readyz", std::chrono::steady_clock::now() + 5s)
        .value_or("")
        .contains(R"("ready":true)");
  }

  base::Result<void> wait_until_ready() {
    const bool is_joining = plan_.data_step == DataStep::join;
    if (is_joining) {
      reporter_.begin_step("Copying the chat from the other nodes");
    }
    bool is_running = true;
    bool has_reported_vote = !is_joining;
    const auto has_ended = [&] {
      const bool was_ready = is_ready();
      is_running = refresh_node_state(machine_, reporter_.stop, state_);
      const MemberState* const self = state_.find(state_.id);
      if (!was_ready && self != nullptr && self->is_voter && !std::exchange(has_reported_vote, true)) {
        reporter_.begin_step("This node votes now; copying the uploaded files");
      }
      return was_ready || !is_running;
    };
    const std::chrono::seconds limit = request_.join ? request_.wait.value_or(kCatchUpLimit) : kReadyLimit;
    if (!poll_until(has_ended, limit, reporter_.stop) || !is_running) {
      return refusal("NOT_READY",
                     fmt::format("the node is not ready yet{}; `parley cluster doctor` says why.",
                                 state_.trouble.empty() ? "" : " (" + state_.trouble + ")"));
    }
    return {};
  }

  base::Result<void> settle_restore() {
    if (request_.restore && request_.restore->is_real) {
      return confirm_restore();
    }
    summary_.is_rehearsal = node_.is_rehearsal().value_or(request_.restore.has_value());
    return {};
  }

  // Confirming a restore replaces any keys that the cluster cannot decrypt, but the response does not report
  // that. So this function asks the node about its keys before and after the call, in order to warn the
  // operator. Readable keys are never replaced, so they need no second check.
  base::Result<void> confirm_restore() {
    const KeyState before = node_.key_state();
    auto confirmed = node_.confirm_restore();
    if (confirmed && before != KeyState::readable) {
      warn_about_keys(infer_key_change(before, node_.key_state()));
    }
    return confirmed;
  }

  void warn_about_keys(KeyChange change) {
    if (change == KeyChange::unknown) {
      reporter_.warn({"KEYS_NOT_CHECKED", kKeysNotCheckedWarning});
    } else if (change == KeyChange::still_unreadable) {
      reporter_.warn({"KEYS_UNREADABLE", kKeysUnreadableWarning});
    } else if (change == KeyChange::replaced) {
      reporter_.warn(
          {"KEYS_REPLACED",
           "the restored cluster could not decrypt its keys for push, webhooks and logins, and has created "
           "new ones. Outgoing hooks need new secrets, and authenticator apps and single sign-on must be set "
           "up again. To recover the old keys instead, run this command again with --start-over, which "
           "discards what was written since this restore. Either add the original cluster's key with "
           "--backup-key-file FILE and a new location with --backup-to, or first copy its TLS folder over " +
               machine_.paths.tls});
    }
  }

  base::Result<void> check_registration() {
    if (request_.join) {
      return {};
    }
    const auto is_open = node_.is_registration_open();
    const auto has_accounts = is_open ? node_.has_accounts() : is_open;
    if (!has_accounts) {
      return std::unexpected(has_accounts.error());
    }
    // A chat that has accounts needs no invitation for a first admin. If its registration is open, warn but
    // leave it open, because an admin may have opened it on purpose.
    if (*has_accounts) {
      if (*is_open) {
        reporter_.warn({"OPEN_REGISTRATION",
                        "anyone who reaches this chat can register; `parley admin registration "
                        "invitation` changes that"});
      }
      return {};
    }
    if (auto closed = *is_open ? node_.require_invitations() : base::Result<void>(); !closed) {
      return closed;
    }
    warn_about_earlier_invitations();
    const auto code = node_.create_invitation();
    if (!code) {
      return std::unexpected(code.error());
    }
    summary_.admin_link = summary_.url + "#/invite/" + *code;
    return {};
  }

  // While the chat has no accounts, any invitation makes its first user the admin. Earlier invitations are
  // not revoked automatically, because the operator may already have passed one on.
  void warn_about_earlier_invitations() {
    for (const std::uint64_t id : node_.invitation_ids().value_or(std::vector<std::uint64_t>())) {
      reporter_.warn(
          {"EARLIER_INVITATION",
           fmt::format("an earlier invitation link is still valid, and the first person to register "
                       "becomes the admin; if you lost that link, run `parley admin revoke {} "
                       "--data {}`",
                       id, base::quote_for_shell_if_needed(machine_.paths.data))});
    }
  }

  // Records in the summary which kind of certificate the node uses. With ACME, this function may first wait
  // for the public certificate. Ctrl-C ends that wait without failing the setup, because the chat works
  // without that certificate.
  void describe_certificate() {
    summary_.ca_file = tls::ca_certificate_file(machine_.paths.tls);
    summary_.why_private_ca = plan_.why_private_ca;
    summary_.certificate_source = !plan_.settings.contains("tls")          ? CertificateSource::none
                                  : plan_.settings.contains("certificate") ? CertificateSource::file
                                  : is_turned_on(plan_.settings, "acme")   ? CertificateSource::acme
                                                                           : CertificateSource::private_ca;
    if (summary_.certificate_source != CertificateSource::acme) {
      return;
    }
    summary_.uses_acme_staging = uses_acme_staging(plan_.settings);
    PublicCertificateState& certificate = summary_.public_certificate;
    const auto has_result = [&] {
      certificate = node_.public_certificate().value_or(certificate);
      return certificate.is_issued || !certificate.last_error.empty();
    };
    if (!has_result() && !summary_.is_rehearsal && !request_.join) {
      reporter_.begin_step("Waiting for the certificate");
      (void)poll_until(has_result, request_.wait.value_or(kCertificateLimit), reporter_.stop);
    }
  }

  const Request& request_;
  const Machine& machine_;
  const Plan& plan_;
  const Reporter& reporter_;
  const LocalNode node_;
  NodeState state_;
  Summary summary_;
};

}  // namespace

base::Result<Summary> complete_setup(const Request& request, const Machine& machine, const Plan& plan,
                                     const Reporter& reporter) {
  return Completion(request, machine, plan, reporter).run();
}

}  // namespace parley::cli::setup

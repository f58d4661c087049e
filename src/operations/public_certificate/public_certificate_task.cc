#include "operations/public_certificate/public_certificate_task.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/hex.h"
#include "operations/ca_rotation/rotation_record.h"
#include "operations/public_certificate/acme_order_steps.h"
#include "operations/public_certificate/advice.h"
#include "operations/public_certificate/key_retirement.h"

namespace parley::operations {
namespace {

using public_certificate::Step;

// How often a node checks for a new certificate or a due step. Each check reads the local state twice.
constexpr std::chrono::milliseconds kCertificateCheckInterval{1'000};
// How soon to retry while the node's state cannot be read, as is the case just after a start. The wait is
// short because the state holds the public certificate. Until the state is read, a node without a local copy
// of the public certificate presents a certificate from the private CA instead, and browsers show a warning.
constexpr std::chrono::milliseconds kUnreadableStateRetry{100};

void perform_certificate_step(Step step, public_certificate::StepContext& context) {
  switch (step) {
    case Step::none:
      break;
    case Step::switch_server:
      switch_server(context);
      break;
    case Step::retire_account:
      retire_account(context);
      break;
    case Step::start_order:
      start_order(context);
      break;
    case Step::advance_order:
      advance_order(context);
      break;
    case Step::distrust_former_keys:
      distrust_former_keys(context);
      break;
    case Step::check_renewal_window:
      check_renewal_window(context);
      break;
  }
}

}  // namespace

PublicCertificateTask::PublicCertificateTask(PublicCertificateSettings settings, ClusterAccess& cluster,
                                             const SecretRecords& secrets, const RestoreGuard& restore_guard,
                                             tls::CertificateManager& certificate_manager,
                                             outbound::Sender& sender)
    : settings_(std::move(settings)),
      cluster_(cluster),
      secrets_(secrets),
      restore_guard_(restore_guard),
      sender_(sender),
      installer_(settings_, cluster, secrets, certificate_manager),
      status_{.domain = settings_.domain} {
  cluster_.set_handler(public_certificate::secret_name(settings_.domain),
                       [this](base::NodeId, const std::string&) { return install_and_report(); });
}

base::Result<std::string> PublicCertificateTask::install_and_report() {
  const auto installed = installer_.refresh();
  if (!installed) {
    return std::unexpected(installed.error());
  }
  return to_json_text(public_certificate::NodeReport{.installed_version = installed->version.value(),
                                                     .answers_http = settings_.answers_http,
                                                     .directory_url = settings_.directory_url});
}

std::chrono::milliseconds PublicCertificateTask::run_once(const std::stop_token& stop) {
  const auto local = installer_.refresh();
  const auto rotation = read_rotation(cluster_, node::ReadMode::stale);
  if (!local || !rotation) {
    return kUnreadableStateRetry;
  }
  const Situation situation{settings_, rotation->finished_rotations, cluster_.now_unix_s()};
  const bool is_due = due_step(local->state, situation) != Step::none;
  const bool has_new_version = std::exchange(seen_version_, local->version) != local->version;
  if (has_new_version) {
    // Some node has saved the State, so an earlier failure of this node to save it is out of date.
    failed_saves_ = 0;
    save_error_.clear();
  }
  if (has_new_version || !is_due || !due_since_unix_s_) {
    due_since_unix_s_ = situation.now_unix_s;
  }
  publish_status(local->state, situation, is_due ? obstacle(local->state) : "");
  if (!is_due) {
    session_ = {};  // Drop the cached ACME directory, which may change before the next renewal.
    return kCertificateCheckInterval;
  }
  const bool has_advanced = !is_paused() && restore_guard_.may_act() &&
                            public_certificate::is_responsible(cluster_, settings_.domain, stop) &&
                            advance(stop);
  return has_advanced ? std::chrono::milliseconds(0) : kCertificateCheckInterval;
}

bool PublicCertificateTask::advance(const std::stop_token& stop) {
  // Read the State and then the CA rotation record. Both reads are linearizable, so they fail on a node that
  // is cut off from the majority, and such a node sends no ACME requests. The rotation record is read second,
  // so that its number of finished rotations is at least the generation of every key in the State (see
  // state.h).
  const auto stored =
      public_certificate::read_state(secrets_, settings_.domain, node::ReadMode::linearizable);
  if (!stored) {
    return false;
  }
  const auto rotation = read_rotation(cluster_, node::ReadMode::linearizable);
  if (!rotation) {
    return false;
  }
  // An unreadable State is normally replaced with a new one. During a CA rotation, wait instead, because this
  // node may be about to receive the key that decrypts it. A rotation record that a restore copied from
  // another cluster is no reason to wait, because that rotation never finishes.
  if (stored->is_unreadable && rotation->is_in_progress() &&
      rotation->cluster_id == base::to_string(cluster_.status().cluster_id)) {
    return false;
  }
  const Situation situation{settings_, rotation->finished_rotations, cluster_.now_unix_s()};
  acme::Client client(sender_, {settings_.directory_url, settings_.trusted_cas_pem}, session_,
                      situation.now_unix_s, stop);
  State state = stored->state;
  public_certificate::StepContext context{.state = state,
                                          .version = stored->version,
                                          .stalled_s = stored->version == seen_version_ ? stalled_s() : 0,
                                          .situation = situation,
                                          .client = client,
                                          .cluster = cluster_,
                                          .stop = stop};
  perform_certificate_step(due_step(state, situation), context);
  if (stop.stop_requested()) {
    // The stop may have cancelled a request, which `state` would then record as a failure. A cancelled
    // request must not count as a failure, so do not save `state`.
    return false;
  }
  if (state == stored->state) {
    pause(context.wait_s);
    return false;
  }
  if (!save(state, *stored)) {
    return false;
  }
  if (state.certificate.chain_pem != stored->state.certificate.chain_pem) {
    spdlog::info("obtained a public certificate for {}", settings_.domain);
  } else if (state.backoff != stored->state.backoff && !state.backoff.error.empty()) {
    spdlog::warn("no new public certificate for {}; the next attempt is at {}. {}", settings_.domain,
                 public_certificate::format_utc(next_attempt_time(state, situation)), state.backoff.error);
  }
  return true;
}

bool PublicCertificateTask::save(const State& state, const public_certificate::VersionedState& before) {
  const auto written = secrets_.write({.name = public_certificate::secret_name(settings_.domain),
                                       .value = to_json_text(state),
                                       .version = before.version});
  if (written && before.is_unreadable) {
    spdlog::warn(
        "the stored public certificate cannot be read with this cluster's CA, as happens after a restore; "
        "ordering a new one");
  }
  if (written || written.error().reason == kRecordChanged) {
    failed_saves_ = 0;
    save_error_.clear();
    return written.has_value();
  }
  // Normally `state.backoff` slows down the requests to the ACME server, but the save failed, so the backoff
  // was not stored. Pause this node's task instead. If the task has contacted the ACME server, the pause
  // doubles with each failed save, up to a limit.
  constexpr unsigned kMaxDoublings = 8;
  const bool has_sent_requests = session_.directory.has_value() || !state.backoff.error.empty();
  pause(has_sent_requests ? std::int64_t{1} << std::min(failed_saves_++, kMaxDoublings) : 1);
  save_error_ = "The progress of the order cannot be saved: " + written.error().message;
  return false;
}

void PublicCertificateTask::pause(std::int64_t wait_s) {
  paused_unix_s_ = cluster_.now_unix_s();
  pause_end_unix_s_ = paused_unix_s_ + wait_s;
}

std::int64_t PublicCertificateTask::stalled_s() const {
  return cluster_.now_unix_s() - due_since_unix_s_.value_or(cluster_.now_unix_s());
}

// Returns true during the wait that pause() began. The pause also ends if the clock is set back to before its
// start.
bool PublicCertificateTask::is_paused() const {
  const std::int64_t now_unix_s = cluster_.now_unix_s();
  return paused_unix_s_ <= now_unix_s && now_unix_s < pause_end_unix_s_;
}

std::string PublicCertificateTask::obstacle(const State& state) const {
  if (restore_guard_.is_rehearsal().value_or(false)) {
    return "This cluster was restored from a backup, so it does not contact the ACME server. If it replaces "
           "the original cluster, run `parley cluster confirm-restore`.";
  }
  // Switching to another ACME server takes a moment even if all nodes have the new setting. During that
  // moment, the server in the State differs from the server in this node's settings. Report that difference
  // only if it lasts longer than this time.
  constexpr std::int64_t kSwitchTime_s = 5;
  if (!state.directory_url.empty() && state.directory_url != settings_.directory_url &&
      stalled_s() > kSwitchTime_s) {
    return "The cluster still uses the ACME server " + state.directory_url +
           ", which differs from this node's setting `acme`. Give every node the same setting.";
  }
  if (cluster_.status().is_leader && !save_error_.empty()) {
    return save_error_;
  }
  constexpr std::int64_t kStalled_s = 120;
  // Report a stall only after the stored retry time. A node ignores the backoff if its settings, such as the
  // proxy, differ from those that the leader had at the failure (see Backoff::settings_hash). Such a node
  // considers the next step due, so its `stalled_s()` grows while the leader is just waiting. That node
  // should report the error that caused the backoff, not a stall.
  if (stalled_s() > kStalled_s && state.backoff.retry_unix_s <= cluster_.now_unix_s()) {
    return "The work on the certificate has made no progress for over two minutes. Check that a majority of "
           "the nodes is running and has free disk space, and that every node runs this release. If so, the "
           "ACME server is slow, and the cluster keeps waiting for it.";
  }
  return "";
}

void PublicCertificateTask::publish_status(const State& state, const Situation& situation,
                                           std::string error) {
  const std::int64_t now_unix_s = situation.now_unix_s;
  if (error.empty() && renewal_time(state, situation) <= now_unix_s && state.order.url.empty() &&
      public_certificate::certificate_limit_end(state.history, now_unix_s) > now_unix_s) {
    error =
        "The cluster has obtained 5 certificates for this domain within a week, which is the limit of Let's "
        "Encrypt. It orders the next one as soon as that limit allows.";
  }
  // This node's settings may name an ACME server to which the cluster has not switched yet. The error and the
  // retry time in the State then concern the old server, so leave them out of the status.
  const bool is_same_server = state.directory_url == settings_.directory_url;
  if (error.empty() && is_same_server) {
    error = state.backoff.error;
  }
  PublicCertificateStatus status{
      .domain = settings_.domain, .last_error = std::move(error), .revocation_error = state.former.error};
  if (!state.certificate.chain_pem.empty()) {
    status.issued_unix_s = state.certificate.not_before_unix_s;
    status.expires_unix_s = state.certificate.not_after_unix_s;
    status.is_from_staging = state.certificate.directory_url == kStagingDirectoryUrl;
    status.is_from_other_server = state.certificate.directory_url != settings_.directory_url;
  }
  if (const std::int64_t next_unix_s = next_attempt_time(state, situation);
      is_same_server && next_unix_s > now_unix_s) {
    status.next_attempt_unix_s = next_unix_s;
  }
  const std::scoped_lock lock(status_mutex_);
  status_ = std::move(status);
}

PublicCertificateStatus PublicCertificateTask::status() const {
  const std::scoped_lock lock(status_mutex_);
  return status_;
}

}  // namespace parley::operations

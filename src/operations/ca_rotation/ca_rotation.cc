#include "operations/ca_rotation/ca_rotation.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "base/hex.h"
#include "operations/ca_rotation/ca_offer.h"
#include "operations/secrets/secret_records.h"
#include "tls/certificate_manager.h"

namespace parley::operations {
namespace {

constexpr std::chrono::milliseconds kRotationIdlePoll{1'000};
constexpr std::chrono::milliseconds kRotationActivePoll{100};
constexpr std::chrono::milliseconds kRotationRetry{500};
// A node that is removed during a rotation may already have the new CA's key, so the leader then begins a
// second rotation at the end of the first. If the second rotation cannot be started, the leader retries only
// after this longer delay, because each try can make members store another key.
constexpr std::chrono::milliseconds kSecondRotationRetry{5'000};

std::set<base::NodeId> rotation_members(const node::NodeStatus& status) {
  std::set<base::NodeId> ids;
  for (const node::MemberStatus& member : status.nodes) {
    ids.insert(member.id);
  }
  return ids;
}

bool was_recipient_removed(const RotationRecord& rotation, const std::set<base::NodeId>& members) {
  return !std::ranges::includes(members, rotation.recipients);
}

// Returns the members that keep the current phase from ending:
// - members that have not completed the phase;
// - if a recipient of the new CA was removed, also all members that are not recipients.
//
// A removed recipient still has the new CA's key, so a second rotation must follow this one. The second
// rotation will send its key to every member. But a member that is not a recipient may be the removed
// machine, which has joined again under a new id. So the current phase does not end until that member has
// been removed too.
std::vector<base::NodeId> awaited_members(const RotationRecord& rotation,
                                          const std::set<base::NodeId>& members) {
  std::vector<base::NodeId> awaited;
  for (const base::NodeId member : members) {
    if (!rotation.done.contains(member) ||
        (!rotation.recipients.contains(member) && was_recipient_removed(rotation, members))) {
      awaited.push_back(member);
    }
  }
  return awaited;
}

bool is_second_rotation_due(const RotationRecord& rotation, const std::set<base::NodeId>& members) {
  return rotation.phase == RotationPhase::retiring && was_recipient_removed(rotation, members) &&
         awaited_members(rotation, members).empty();
}

base::Result<void> change_trusted_cas(tls::CertificateManager& certificate_manager, std::int64_t now_unix_s,
                                      const std::function<tls::Result<void>(tls::CaSet&)>& step) {
  if (const auto changed = certificate_manager.change_cas(step, now_unix_s); !changed) {
    return std::unexpected(base::refused(base::Code::failed_precondition, "CANNOT_ROTATE", changed.error()));
  }
  return {};
}

base::Result<void> store_progress(ClusterAccess& cluster, const RotationRecord& rotation) {
  const auto written = write_rotation(cluster, rotation);
  return written ? base::Result<void>() : std::unexpected(written.error());
}

// A rotation must not be recorded as finished if a recipient of the new key has been removed. But the leader
// may have decided to finish `rotation` just before such a removal, and its write of that decision may still
// be on its way. This function stores the record again with the same contents, which gives the record a new
// version. The leader's compare-and-set then fails, and the leader checks the members again. Returns the
// newest record, which is finished if the leader's write came first.
base::Result<RotationRecord> cancel_pending_finish(ClusterAccess& cluster, const RotationRecord& rotation) {
  if (const auto stored = store_progress(cluster, rotation);
      !stored && stored.error().reason != kRecordChanged) {
    return std::unexpected(stored.error());
  }
  return read_rotation(cluster, node::ReadMode::linearizable);
}

}  // namespace

CaRotation::CaRotation(ClusterAccess& cluster, CaRotationSettings settings)
    : cluster_(cluster), settings_(std::move(settings)) {
  // The handler does not refer to this object, because `cluster` may call it after this object is gone.
  cluster.set_handler(
      std::string(kCaOfferTopic),
      [certificate_manager = settings_.certificate_manager, allows_plaintext = settings_.allows_plaintext](
          base::NodeId /*from*/, const std::string& request) -> base::Result<std::string> {
        auto done = check_uses_only_tls(certificate_manager.get(), allows_plaintext);
        if (done) {
          // The certificate manager refuses joins for a few seconds after this offer, and measures that
          // pause with the machine's clock. So pass the machine's time rather than the cluster's.
          done = receive_ca_offer(*certificate_manager, request, std::time(nullptr));
        }
        return done ? base::Result<std::string>() : std::unexpected(done.error());
      });
}

base::Result<RotationStatus> CaRotation::start() {
  if (const auto usable =
          check_uses_only_tls(settings_.certificate_manager.get(), settings_.allows_plaintext);
      !usable) {
    return std::unexpected(usable.error());
  }
  auto earlier = read_rotation(cluster_, node::ReadMode::linearizable);
  if (earlier && earlier->phase == RotationPhase::retiring && is_active(*earlier)) {
    earlier = cancel_pending_finish(cluster_, *earlier);
  }
  if (!earlier) {
    return std::unexpected(earlier.error());
  }
  const auto begun = is_active(*earlier) ? earlier : begin_after(*earlier);
  if (begun) {
    return describe(*begun);
  }
  // begin_after() has failed, but a rotation may have begun anyway. Another call may have begun one
  // meanwhile, or begin_after() may have stored its record although it returned an error.
  const auto latest = read_rotation(cluster_, node::ReadMode::linearizable);
  if (latest && latest->version != earlier->version) {
    return describe(*latest);
  }
  return std::unexpected(begun.error());
}

base::Result<RotationStatus> CaRotation::status(node::ReadMode mode) const {
  if (!settings_.certificate_manager) {
    return std::unexpected(check_uses_only_tls(nullptr, settings_.allows_plaintext).error());
  }
  const auto rotation = read_rotation(cluster_, mode);
  if (!rotation) {
    return std::unexpected(rotation.error());
  }
  // The certificate manager refuses joins during a rotation. If an up-to-date read shows that no rotation is
  // active, allow joins again now instead of at the task's next poll, because the caller may add a machine at
  // once.
  if (mode == node::ReadMode::linearizable && !is_active(*rotation)) {
    settings_.certificate_manager->set_rotation_unfinished(false);
  }
  return describe(*rotation);
}

bool CaRotation::is_active(const RotationRecord& rotation) const {
  if (!settings_.certificate_manager || !rotation.is_in_progress() ||
      rotation.cluster_id != base::to_string(cluster_.status().cluster_id)) {
    return false;
  }
  const std::string current = settings_.certificate_manager->cas().current().fingerprint();
  return current == rotation.old_ca || current == rotation.new_ca;
}

RotationStatus CaRotation::describe(const RotationRecord& rotation) const {
  if (rotation.is_in_progress() && !is_active(rotation)) {
    return {};
  }
  return {.phase = rotation.phase,
          .waiting_for = rotation.is_in_progress()
                             ? awaited_members(rotation, rotation_members(cluster_.status()))
                             : std::vector<base::NodeId>(),
          .fingerprint_hex = base::to_hex(rotation.new_ca)};
}

base::Result<RotationRecord> CaRotation::begin_after(const RotationRecord& earlier) {
  const node::NodeStatus status = cluster_.status();
  const tls::CertificateAuthority old_ca = settings_.certificate_manager->cas().current();
  const tls::CertificateAuthority new_ca = old_ca.create_successor(cluster_.now_unix_s());
  RotationRecord rotation{.phase = RotationPhase::distributing,
                          .cluster_id = base::to_string(status.cluster_id),
                          .old_ca = old_ca.fingerprint(),
                          .new_ca = new_ca.fingerprint(),
                          .recipients = rotation_members(status),
                          .finished_rotations = earlier.finished_rotations,
                          .version = earlier.version};
  if (const auto offered = offer_ca(cluster_, rotation.recipients, old_ca, new_ca); !offered) {
    return std::unexpected(offered.error());
  }
  if (rotation_members(cluster_.status()) != rotation.recipients) {
    return std::unexpected(base::refused(base::Code::aborted, "CANNOT_ROTATE",
                                         "A node has just joined or left the cluster. Try again."));
  }
  if (const auto stored = store_progress(cluster_, rotation); !stored) {
    return std::unexpected(stored.error());
  }
  spdlog::info("began a CA rotation; the new CA has the SHA-256 hash {}", base::to_hex(rotation.new_ca));
  return rotation;
}

std::chrono::milliseconds CaRotation::run_once(const std::stop_token& /*stop*/) {
  if (!settings_.certificate_manager) {
    return std::chrono::hours(1);
  }
  // While no rotation is in progress, poll with stale reads, which send nothing to other nodes.
  if (!settings_.certificate_manager->cas().is_rotating()) {
    const auto seen = read_rotation(cluster_, node::ReadMode::stale);
    if (seen) {
      settings_.certificate_manager->set_rotation_unfinished(is_active(*seen));
    }
    if (!seen || !is_active(*seen)) {
      return kRotationIdlePoll;
    }
  }
  const auto rotation = read_rotation(cluster_, node::ReadMode::linearizable);
  const auto result = rotation ? advance(*rotation) : std::unexpected(rotation.error());
  log_failure(result);
  if (result || result.error().reason == kRecordChanged) {
    return kRotationActivePoll;
  }
  return rotation && is_second_rotation_due(*rotation, rotation_members(cluster_.status()))
             ? kSecondRotationRetry
             : kRotationRetry;
}

base::Result<void> CaRotation::advance(RotationRecord rotation) {
  settings_.certificate_manager->set_rotation_unfinished(is_active(rotation));
  if (!is_active(rotation)) {
    if (!settings_.certificate_manager->cas().is_rotating()) {
      return {};
    }
    // This node still has two CAs, but no rotation is active: the cluster was restored or recovered during a
    // rotation. The other members of that rotation are gone, so abandon it and keep only the current CA.
    auto dropped = drop_other_ca();
    if (dropped) {
      spdlog::warn("abandoned an unfinished CA rotation; run `parley cluster rotate-ca` again");
    }
    return dropped;
  }
  const node::NodeStatus status = cluster_.status();
  if (!rotation.done.contains(status.self)) {
    if (auto performed = perform_step(rotation); !performed || !settings_.renew_peer_connections()) {
      return performed;
    }
    rotation.done.insert(status.self);
    return store_progress(cluster_, rotation);
  }
  // A phase must not end before every member has completed it. Only the leader is sure to know the newest
  // list of members, so only the leader begins the next phase. The leader first waits until that list is
  // committed. Otherwise a change of leader could undo a removal, and bring back a member that has not
  // completed the phase.
  if (status.is_leader && !status.is_changing_membership &&
      awaited_members(rotation, rotation_members(status)).empty()) {
    return begin_next_phase(std::move(rotation));
  }
  return {};
}

base::Result<void> CaRotation::begin_next_phase(RotationRecord rotation) {
  const bool is_last_phase = rotation.phase == RotationPhase::retiring;
  if (is_last_phase && was_recipient_removed(rotation, rotation_members(cluster_.status()))) {
    if (auto usable = check_uses_only_tls(settings_.certificate_manager.get(), settings_.allows_plaintext);
        !usable) {
      return usable;
    }
    const auto begun = begin_after(rotation);
    return begun ? base::Result<void>() : std::unexpected(begun.error());
  }
  rotation.phase = static_cast<RotationPhase>(std::to_underlying(rotation.phase) + 1);
  rotation.done.clear();
  rotation.finished_rotations += is_last_phase ? 1 : 0;
  auto stored = store_progress(cluster_, rotation);
  if (stored && is_last_phase) {
    settings_.certificate_manager->set_rotation_unfinished(false);
    spdlog::info("the CA rotation has finished; every member refuses the old CA");
  }
  return stored;
}

// Each phase repeats the steps of the earlier phases. On a node that has already done those steps, repeating
// them changes nothing. A node that has somehow missed a phase either catches up in this way or reports why
// it cannot.
base::Result<void> CaRotation::perform_step(const RotationRecord& rotation) {
  auto changed =
      change_trusted_cas(*settings_.certificate_manager, cluster_.now_unix_s(), [&rotation](tls::CaSet& cas) {
        const auto trusted = cas.trust_offer(rotation.new_ca);
        return trusted && rotation.phase >= RotationPhase::switching ? cas.switch_to(rotation.new_ca)
                                                                     : trusted;
      });
  return changed && rotation.phase == RotationPhase::retiring ? drop_other_ca() : changed;
}

base::Result<void> CaRotation::drop_other_ca() {
  if (auto resealed = SecretRecords(cluster_, settings_.certificate_manager).reseal_all(); !resealed) {
    return resealed;
  }
  return change_trusted_cas(*settings_.certificate_manager, cluster_.now_unix_s(),
                            [](tls::CaSet& cas) { return cas.drop_other(); });
}

void CaRotation::log_failure(const base::Result<void>& result) {
  // Two kinds of error are not logged: losing a compare-and-set to another member, which is normal, and a
  // problem of the node such as a missing leader, which the node reports itself.
  if (result || result.error().reason == kRecordChanged ||
      result.error().node_problem != base::NodeProblem::none) {
    return;
  }
  if (std::exchange(last_warning_, result.error().message) != result.error().message) {
    spdlog::warn("the CA rotation cannot continue on this node, and will be retried: {}", last_warning_);
  }
}

}  // namespace parley::operations

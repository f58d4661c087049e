#include "blobs/upload_quorum_replicator.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace parley::blobs {
namespace {

// The limit for unacknowledged blob data per peer. The log's messages use the same connection, and so never
// wait behind more than this.
constexpr std::size_t kWindowBytes = 2 * base::kChunkBytes;
constexpr std::chrono::seconds kProbeAfter{1};
// For how long, and for how many blobs, sending continues after a quorum is reached. A node that is slower
// than this fetches the blob in its next scrubber round.
constexpr std::chrono::seconds kOfferedOnFor{2};
constexpr std::size_t kMaxOfferedOn = 64;

}  // namespace

void Spreader::put(const Blob& blob, Time deadline, PutDone done) {
  Spread& spread = spreads_[ports_.next_ask()] = {blob, deadline, std::move(done), {}};
  for (const base::NodeId other : ports_.members().others) {
    offer(other);
  }
  spread.answers[ports_.members().self] = store_.keep(blob);  // Overlaps with the other nodes' writes.
}

void Spreader::on_kept(base::NodeId from, AskId ask, Kept kept) {
  unanswered_[from].erase(ask);
  if (const auto spread = spreads_.find(ask); spread != spreads_.end()) {
    spread->second.answers[from] = kept;
  }
}

void Spreader::offer(base::NodeId to) {
  const Time now = ports_.now();
  auto& unanswered = unanswered_[to];
  std::size_t sent_bytes = 0;
  for (auto& [ask, sent] : unanswered) {
    // The blob may be lost, or the connection may just be slow. To find out, send a small probe on the same
    // connection. If the probe is answered first, the blob or its response was lost.
    if (sent.probed_at <= now && ports_.send(to, {ask, Check{}})) {
      sent.probed_at = now + kProbeAfter;
    }
    sent_bytes += sent.size_bytes;
  }
  for (const bool is_awaited : {true, false}) {
    for (const auto& [ask, spread] : spreads_) {
      if ((spread.done != nullptr) != is_awaited || spread.answers.contains(to) || unanswered.contains(ask)) {
        continue;
      }
      const std::size_t size_bytes = std::max(base::kMinChargedBytes, spread.blob.data.size_bytes());
      sent_bytes += size_bytes;
      if (sent_bytes > kWindowBytes || !ports_.send(to, {ask, Keep{spread.blob}})) {
        return;
      }
      unanswered[ask] = {size_bytes, now + kProbeAfter};
    }
  }
}

std::optional<base::Result<void>> Spreader::outcome(const Spread& spread) {
  const auto& voters = ports_.members().voters;
  const auto count = [&](Kept kept) {
    return std::ranges::count_if(
        spread.answers, [&](const auto& one) { return one.second == kept && voters.contains(one.first); });
  };
  const auto majority = std::ssize(voters) / 2 + 1;
  if (count(Kept::on_disk) >= majority) {
    return base::Result<void>();
  }
  if (!voters.empty() && std::ssize(voters) - count(Kept::no_room) < majority) {
    return std::unexpected(
        base::refused(base::Code::failed_precondition, "NO_ROOM_FOR_FILES",
                      "The disks of this chat have no room for more files. Messages still work."));
  }
  if (std::ssize(voters) - count(Kept::no_room) - count(Kept::failed) < majority ||
      spread.deadline <= ports_.now()) {
    return std::unexpected(base::refused(
        base::Code::unavailable, "TOO_FEW_COPIES",
        "Too few nodes could store this part of the file: some are away, slow or full. Try again."));
  }
  return std::nullopt;
}

void Spreader::step() {
  if (spreads_.empty()) {
    return;
  }
  const auto& others = ports_.members().others;
  std::size_t offered_on = 0;
  for (auto at = spreads_.begin(); at != spreads_.end();) {
    Spread& spread = at->second;
    if (auto result = spread.done ? outcome(spread) : std::nullopt) {
      spread.deadline = *result ? ports_.now() + kOfferedOnFor : Time();
      std::exchange(spread.done, nullptr)(*std::move(result));
    }
    const bool is_over = !spread.done && (spread.answers.size() > others.size() ||
                                          spread.deadline <= ports_.now() || ++offered_on > kMaxOfferedOn);
    at = is_over ? spreads_.erase(at) : std::next(at);
  }
  for (const base::NodeId other : others) {
    offer(other);
  }
}

}  // namespace parley::blobs

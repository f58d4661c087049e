#include "blobs/upload_quorum_replicator.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace parley::blobs {
namespace {

// The limit for the uploaded data that may be on its way to a peer. It is small, because the log's messages
// use the same connection and have to wait behind that data.
constexpr std::size_t kConnectionWindowBytes = 2 * base::kChunkBytes;
// The limit for the blob data that a peer has not yet reported as stored, including the data on its way.
constexpr std::size_t kDiskWindowBytes = 16 * base::kChunkBytes;
constexpr std::chrono::seconds kProbeAfter{1};
// After a blob has reached a quorum, it is still sent to the other nodes for kSendAfterQuorumTime. At most
// kMaxSendsAfterQuorum such blobs are kept for sending. A node that misses a blob fetches it in its next
// scrubber round.
constexpr std::chrono::seconds kSendAfterQuorumTime{2};
constexpr std::size_t kMaxSendsAfterQuorum = 64;

}  // namespace

void Replicator::put(const Blob& blob, Time deadline, PutDone done) {
  const CorrelationId correlation_id = env_.next_correlation_id();
  uploads_[correlation_id] = {blob, deadline, std::move(done), {}};
  for (const base::NodeId other : env_.members().others) {
    send_pending(other);
  }
  writes_.add(blob, [this, correlation_id](PutResult put_result) {
    on_put_result(env_.members().self, correlation_id, put_result);
  });
}

void Replicator::on_put_result(base::NodeId from, CorrelationId correlation_id, PutResult put_result) {
  in_flight_[from].erase(correlation_id);
  if (const auto upload = uploads_.find(correlation_id); upload != uploads_.end()) {
    upload->second.results[from] = put_result;
  }
}

void Replicator::send_pending(base::NodeId to) {
  const Time now = env_.now();
  auto& in_flight = in_flight_[to];
  std::size_t sent_bytes = 0;
  std::size_t travelling_bytes = 0;
  for (auto& [correlation_id, sent] : in_flight) {
    // If the peer has not responded to a blob after kProbeAfter, the blob may be lost, or the connection may
    // just be slow. To find out, send a small probe on the same connection, where messages arrive in order.
    // The peer ignores the probe while it is writing the blob. So if the probe gets a response while the blob
    // still has none, the blob or its response was lost.
    if (sent.next_probe_at <= now && env_.send(to, {correlation_id, ScrubRequest{}})) {
      sent.next_probe_at = now + kProbeAfter;
    }
    sent_bytes += sent.size_bytes;
    travelling_bytes += sent.is_received ? 0 : sent.size_bytes;
  }
  for (const bool is_awaited : {true, false}) {
    for (const auto& [correlation_id, upload] : uploads_) {
      if ((upload.done != nullptr) != is_awaited || upload.results.contains(to) ||
          in_flight.contains(correlation_id)) {
        continue;
      }
      const std::size_t size_bytes = std::max(base::kMinChargedBytes, upload.blob.data.size_bytes());
      sent_bytes += size_bytes;
      travelling_bytes += size_bytes;
      if (sent_bytes > kDiskWindowBytes) {
        return;
      }
      if (travelling_bytes > kConnectionWindowBytes) {
        request_receipt(to);
        return;
      }
      if (!env_.send(to, {correlation_id, PutRequest{upload.blob}})) {
        return;
      }
      in_flight[correlation_id] = {size_bytes, now + kProbeAfter};
    }
  }
}

// Asks a peer for a *receipt*: a response that proves that the peer has received the blobs sent so far. The
// request is a FetchRequest for a blob that does not exist, because peers of every release answer a
// FetchRequest. Messages arrive in order, so the response shows that the earlier blobs have arrived.
void Replicator::request_receipt(base::NodeId to) {
  CorrelationId receipt_id;
  for (auto& [correlation_id, sent] : in_flight_[to]) {
    if (sent.receipt_id.is_none()) {
      receipt_id = receipt_id.is_none() ? env_.next_correlation_id() : receipt_id;
      sent.receipt_id = receipt_id;
    }
  }
  if (!receipt_id.is_none()) {
    // If no receipt arrives, each blob counts towards kConnectionWindowBytes until its PutResult arrives, or
    // until a probe shows that the blob or its PutResult was lost.
    env_.send(to, {receipt_id, FetchRequest{}});
  }
}

void Replicator::on_receipt(base::NodeId from, CorrelationId receipt_id) {
  for (auto& [correlation_id, sent] : in_flight_[from]) {
    sent.is_received = sent.is_received || (!receipt_id.is_none() && sent.receipt_id == receipt_id);
  }
}

std::optional<base::Result<void>> Replicator::quorum_result(const Upload& upload) {
  const auto& voters = env_.members().voters;
  const auto count = [&](PutResult put_result) {
    return std::ranges::count_if(upload.results, [&](const auto& entry) {
      return entry.second == put_result && voters.contains(entry.first);
    });
  };
  const auto majority = std::ssize(voters) / 2 + 1;
  if (count(PutResult::on_disk) >= majority) {
    return base::Result<void>();
  }
  if (!voters.empty() && std::ssize(voters) - count(PutResult::no_space) < majority) {
    return std::unexpected(
        base::refused(base::Code::failed_precondition, "NO_ROOM_FOR_FILES",
                      "The servers have no disk space for more files. You can still send messages."));
  }
  if (std::ssize(voters) - count(PutResult::no_space) - count(PutResult::failed) < majority ||
      upload.deadline <= env_.now()) {
    return std::unexpected(base::refused(base::Code::unavailable, "TOO_FEW_COPIES",
                                         "Too few nodes could store this part of the file, because some are "
                                         "offline, slow or full. Try again."));
  }
  return std::nullopt;
}

void Replicator::step() {
  if (uploads_.empty()) {
    return;
  }
  const auto& others = env_.members().others;
  std::size_t sends_after_quorum = 0;
  for (auto at = uploads_.begin(); at != uploads_.end();) {
    Upload& upload = at->second;
    if (auto result = upload.done ? quorum_result(upload) : std::nullopt) {
      upload.deadline = *result ? env_.now() + kSendAfterQuorumTime : Time();
      std::exchange(upload.done, nullptr)(*std::move(result));
    }
    const bool is_over =
        !upload.done && (upload.results.size() > others.size() || upload.deadline <= env_.now() ||
                         ++sends_after_quorum > kMaxSendsAfterQuorum);
    at = is_over ? uploads_.erase(at) : std::next(at);
  }
  for (const base::NodeId other : others) {
    send_pending(other);
  }
}

}  // namespace parley::blobs

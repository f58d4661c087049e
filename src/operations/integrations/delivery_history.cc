#include "operations/integrations/delivery_history.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <utility>
#include <vector>

#include "base/byte_reader.h"
#include "base/little_endian.h"
#include "parley/v1/api.pb.h"
#include "service/encoding/api_conversion.h"

namespace parley::operations {
namespace {

// A request on this topic holds a hook's id as 8 bytes. The response is a ListDeliveriesResponse.
constexpr const char* kDeliveriesTopic = "deliveries";
constexpr std::chrono::milliseconds kDeliveriesTimeout{2'000};
constexpr std::size_t kKeptAttempts = 20;
// The history keeps the attempts of at most this many hooks, and evicts the least recently used hook beyond
// that. The limit exceeds chat::kMaxHooks, so an evicted hook has usually been deleted already.
constexpr std::size_t kKeptHooks = 256;

// Writes the newest deliveries to `out`, followed by the newest failure if that is not among them.
void add_newest_deliveries(std::vector<v1::Delivery> deliveries, v1::ListDeliveriesResponse& out) {
  std::ranges::stable_sort(deliveries, std::greater(), [](const v1::Delivery& delivery) {
    return std::pair(delivery.at().seconds(), delivery.at().nanos());
  });
  bool has_failure = false;
  std::size_t rank = 0;
  for (v1::Delivery& delivery : deliveries) {
    const bool is_failure = !delivery.succeeded();
    if (rank++ < kKeptAttempts || (is_failure && !has_failure)) {
      *out.add_deliveries() = std::move(delivery);
      has_failure = has_failure || is_failure;
    }
  }
}

}  // namespace

DeliveryHistory::DeliveryHistory(ClusterAccess& cluster) : cluster_(cluster) {
  cluster_.set_handler(
      kDeliveriesTopic, [this](base::NodeId, const std::string& request) -> base::Result<std::string> {
        base::ByteReader reader(request);
        const chat::HookId hook(reader.take<std::uint64_t>());
        if (reader.failed()) {
          return std::unexpected(base::refused(base::Code::invalid_argument, "MALFORMED_REQUEST",
                                               "The request for deliveries names no hook."));
        }
        return encode_own_entries(hook);
      });
}

void DeliveryHistory::record(chat::HookId hook, service::DeliveryAttempt attempt) {
  if (hook.is_none() && attempt.has_succeeded) {
    return;
  }
  const std::scoped_lock lock(mutex_);
  Entries& entries = entries_by_hook_[hook];
  entries.last_use = ++record_count_;
  if (!attempt.has_succeeded) {
    entries.last_failure = attempt;
  }
  entries.newest.push_front(std::move(attempt));
  if (entries.newest.size() > kKeptAttempts) {
    entries.newest.pop_back();
  }
  if (entries_by_hook_.size() > kKeptHooks) {
    entries_by_hook_.erase(std::ranges::min_element(entries_by_hook_, {},
                                                    [](const auto& item) { return item.second.last_use; }));
  }
}

std::optional<service::DeliveryAttempt> DeliveryHistory::last_failure(chat::HookId hook) const {
  const std::scoped_lock lock(mutex_);
  const auto found = entries_by_hook_.find(hook);
  return found == entries_by_hook_.end() ? std::nullopt : found->second.last_failure;
}

std::string DeliveryHistory::encode_own_entries(chat::HookId hook) const {
  v1::ListDeliveriesResponse response;
  const std::scoped_lock lock(mutex_);
  if (const auto found = entries_by_hook_.find(hook); found != entries_by_hook_.end()) {
    const Entries& entries = found->second;
    for (const service::DeliveryAttempt& attempt : entries.newest) {
      service::convert(attempt, *response.add_deliveries());
    }
    if (entries.last_failure &&
        std::ranges::all_of(entries.newest, &service::DeliveryAttempt::has_succeeded)) {
      service::convert(*entries.last_failure, *response.add_deliveries());
    }
  }
  return response.SerializeAsString();
}

v1::ListDeliveriesResponse DeliveryHistory::collect(chat::HookId hook) {
  const node::NodeStatus status = cluster_.status();
  std::string request;
  base::append_le(request, hook.value());
  std::map<base::NodeId, std::future<base::Result<std::string>>> pending;
  pending[status.self] = std::async(
      std::launch::deferred, [this, hook] { return base::Result<std::string>(encode_own_entries(hook)); });
  for (const node::MemberStatus& member : status.nodes) {
    if (member.id != status.self) {
      pending[member.id] = std::async(std::launch::async, [this, &request, id = member.id] {
        return cluster_.ask(id, kDeliveriesTopic, request, kDeliveriesTimeout);
      });
    }
  }
  v1::ListDeliveriesResponse merged;
  std::vector<v1::Delivery> deliveries;
  for (auto& [member_id, future] : pending) {
    const base::Result<std::string> bytes = future.get();
    v1::ListDeliveriesResponse list;
    if (bytes && list.ParseFromString(*bytes)) {
      for (v1::Delivery& delivery : *list.mutable_deliveries()) {
        delivery.set_node_id(member_id.value());
        deliveries.push_back(std::move(delivery));
      }
    } else if (bytes || bytes.error().code != base::Code::unimplemented) {
      // Report the member as unreachable, unless it responded with UNIMPLEMENTED. That error comes from a
      // node of an older release, which has no deliveries to list.
      merged.add_unreachable_node_ids(member_id.value());
    }
  }
  add_newest_deliveries(std::move(deliveries), merged);
  return merged;
}

}  // namespace parley::operations

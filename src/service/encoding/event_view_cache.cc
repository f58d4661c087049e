#include "service/encoding/event_view_cache.h"

#include "parley/v1/api.pb.h"
#include "service/encoding/api_conversion.h"

namespace parley::service {

std::string EventViewCache::serialize(const chat::SharedEvent& event, chat::AccountId viewer) {
  const bool is_personal = has_personal_view(*event, viewer);
  const std::scoped_lock lock(mutex_);
  View& view = is_personal ? personal_ : common_;
  if (view.event != event || (is_personal && view.viewer != viewer)) {
    v1::WatchResponse response;
    convert(*event, viewer, response);
    view = {.event = event, .viewer = viewer, .bytes = response.SerializeAsString()};
  }
  return view.bytes;
}

std::string EventViewCache::serialize_heartbeat(base::Position position, const node::AsOf& as_of,
                                                bool writable) {
  const HeartbeatFields fields(position, as_of.position, as_of.age_ms, as_of.cluster_id, writable);
  const std::scoped_lock lock(mutex_);
  if (heartbeat_fields_ != fields) {
    v1::WatchResponse response;
    response.set_position(position.value());
    convert(as_of, *response.mutable_heartbeat()->mutable_as_of());
    response.mutable_heartbeat()->set_writable(writable);
    heartbeat_fields_ = fields;
    heartbeat_bytes_ = response.SerializeAsString();
  }
  return heartbeat_bytes_;
}

}  // namespace parley::service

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

}  // namespace parley::service

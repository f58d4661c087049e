#include "chat/model/delivery_types.h"

#include <algorithm>
#include <functional>

namespace parley::chat {

bool have_same_subject(const Notice& a, const Notice& b) {
  return a.conversation == b.conversation && a.topic == b.topic && a.is_edit == b.is_edit;
}

Notice merged(const Notice& a, const Notice& b) {
  Notice both = a;
  both.first = std::min(a.first, b.first);
  both.last = std::max(a.last, b.last);
  both.first_unix_ms = std::min(a.first_unix_ms, b.first_unix_ms);
  both.last_unix_ms = std::max(a.last_unix_ms, b.last_unix_ms);
  both.count = a.count + b.count;
  for (const MessageId id : b.newest) {
    if (id.is_none()) {
      break;
    }
    if (std::ranges::find(a.newest, id) != a.newest.end()) {
      // Both notices cover this message, so count it only once. This happens when one message is edited
      // twice.
      --both.count;
    } else if (id > both.newest.back()) {
      both.newest.back() = id;
      std::ranges::sort(both.newest, std::greater{});
    }
  }
  return both;
}

Notice part_after(const Notice& notice, Position position) {
  if (position < notice.first) {
    return notice;
  }
  Notice part = notice;
  part.first = position.next();
  if (notice.is_edit) {
    return part;
  }
  std::uint32_t listed = 0;
  for (MessageId& id : part.newest) {
    if (id.value() > position.value()) {
      ++listed;
    } else {
      id = MessageId();
    }
  }
  // `newest` holds the ids of the notice's last few messages. If one of its elements is now empty, then all
  // messages after `position` fit into `newest`, so `listed` is their exact number. Otherwise an unknown
  // number of unlisted messages may follow `position` too. The old count minus one is then an upper bound,
  // because `part` excludes at least the notice's first message, which is at or before `position` (see the
  // check above).
  part.count = listed == part.newest.size() ? std::max(listed, notice.count - 1) : listed;
  if (part.count == 1) {
    part.first_unix_ms = part.last_unix_ms;
  }
  return part;
}

}  // namespace parley::chat

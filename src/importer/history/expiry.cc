#include "importer/history/expiry.h"

#include <algorithm>

#include "chat/model/text_normalization.h"

namespace parley::importer {

Result<std::uint64_t> count_expired_messages(History& history, const RetentionPeriods& periods,
                                             std::chrono::system_clock::time_point now) {
  const auto key_of = [](const std::string& name) {
    return chat::check_room_name(name).value_or(chat::NormalizedName()).key;
  };
  std::map<std::string, std::chrono::days> by_room_key;
  for (const auto& [name, period] : periods.by_room_name) {
    by_room_key.emplace(key_of(name), period);
  }
  std::uint64_t total = 0;
  for (ConversationId id(1); id.value() <= history.directory().conversations().size(); id = id.next()) {
    const Conversation& conversation = history.directory().at(id);
    std::optional<std::chrono::days> period = periods.chat;
    if (const auto room = by_room_key.find(key_of(conversation.name));
        conversation.is_room() && room != by_room_key.end()) {
      period = std::min(room->second, period.value_or(room->second));
    }
    if (!period) {
      continue;
    }
    const auto count =
        history.count_sent_before(id, (now - *period).time_since_epoch() / std::chrono::microseconds(1));
    if (!count) {
      return std::unexpected(count.error());
    }
    total += *count;
  }
  return total;
}

}  // namespace parley::importer

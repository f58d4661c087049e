// Converts the types of src/chat and src/node into the protobuf messages of the public API. Internal to
// src/service, except that src/operations converts a DeliveryAttempt.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"
#include "chat/model/event.h"
#include "chat/model/types.h"
#include "chat/query/reader.h"
#include "node/api/chat_node.h"
#include "parley/v1/api.pb.h"
#include "service/encoding/delivery_attempt.h"

namespace parley::service {

void set_time(google::protobuf::Timestamp& out, std::int64_t unix_ms);
// Formats a session's id as the hexadecimal text that the API returns in the field `Session.id`.
[[nodiscard]] std::string format_session_id(chat::SessionId id);
void convert(const chat::Account& account, v1::Account& out);
// Converts the message as `viewer` sees it. Only the sender sees the request id.
void convert(const chat::Message& message, chat::AccountId viewer, v1::Message& out);
void convert(const chat::File& file, v1::File& out);
void convert(const chat::ConversationSummary& row, chat::AccountId viewer, v1::Conversation& out);
void convert(const chat::UnreadCount& row, v1::UnreadCount& out);
void convert(const chat::SearchHit& hit, chat::AccountId viewer, v1::Hit& out);
void convert(const chat::Profile& profile, bool is_online, v1::Profile& out);
void convert(const chat::RoomView& view, v1::Room& out);
void convert(const chat::JoinNotice& join, v1::Join& out);
void convert(const chat::ActivityItem& item, chat::AccountId viewer, v1::ActivityItem& out);
void convert(const chat::Preferences& preferences, v1::GetPreferencesResponse& out);
// Sets every field except `node_id`.
void convert(const DeliveryAttempt& attempt, v1::Delivery& out);
void convert(const node::TypingNotice& notice, v1::Typing& out);
void convert(const node::AsOf& as_of, v1::AsOf& out);
void convert(const base::Error& error, v1::ErrorInfo& out);
void convert(const chat::Event& event, chat::AccountId viewer, v1::WatchResponse& out);
// Returns true if convert() gives `viewer` an individual version of `event`. All viewers for whom the result
// is false get identical responses.
[[nodiscard]] bool has_personal_view(const chat::Event& event, chat::AccountId viewer);
// Sets every field except `version`.
void convert(const node::NodeStatus& status, v1::GetStatusResponse& out);

}  // namespace parley::service

#include "service/encoding/api_conversion.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "base/hex.h"
#include "base/little_endian.h"
#include "base/text/terminal_escaping.h"

namespace parley::service {
namespace {

v1::Role role_of(bool is_leader, bool is_candidate) {
  if (is_leader) {
    return v1::ROLE_LEADER;
  }
  return is_candidate ? v1::ROLE_CANDIDATE : v1::ROLE_FOLLOWER;
}

void convert_member(const node::MemberStatus& peer, v1::Node& out) {
  out.set_id(peer.id.value());
  out.set_role(role_of(peer.is_leader, peer.is_candidate));
  out.set_suffrage(peer.is_voter ? v1::SUFFRAGE_VOTER : v1::SUFFRAGE_LEARNER);
  out.set_peer_addr(peer.peer_address);
  out.set_client_addr(peer.client_address);
  out.set_http_addr(peer.http_address);
  out.set_match_index(peer.match_index);
  if (peer.last_contact_ms) {
    out.set_last_contact_ms(*peer.last_contact_ms);
  }
  out.set_healthy(peer.healthy);
  out.set_disk_full(peer.is_disk_full);
}

void add_ids(const auto& from, auto& out) {
  for (const auto id : from) {
    out.Add(id.value());
  }
}

void fill_quote(const chat::Quote& quote, v1::Quote& out) {
  out.set_message_id(quote.id.value());
  if (!quote.sender.is_none()) {
    out.set_sender(quote.sender_name);
    out.set_sender_id(quote.sender.value());
    out.set_text(quote.text);
    set_time(*out.mutable_sent_at(), quote.sent_at_unix_ms);
  }
}

void fill_thread(const chat::ThreadSummary& thread, v1::Thread& out) {
  out.set_reply_count(thread.reply_count);
  add_ids(thread.participants, *out.mutable_participant_ids());
  out.set_last_reply_id(thread.last_reply.id.value());
  if (!thread.last_reply.sender.is_none()) {
    fill_quote(thread.last_reply, *out.mutable_last_reply());
  }
}

void fill_details(const chat::MessageDetails& details, chat::AccountId viewer, v1::MessageDetails& out) {
  out.set_version(details.version.value());
  if (!details.reply_to.id.is_none()) {
    fill_quote(details.reply_to, *out.mutable_reply_to());
  }
  if (details.edited_at_unix_ms != 0) {
    set_time(*out.mutable_edited_at(), details.edited_at_unix_ms);
  }
  out.set_retracted(details.is_retracted);
  out.set_pinned(details.is_pinned);
  for (const chat::Reaction& reaction : details.reactions) {
    v1::Reaction& out_reaction = *out.add_reactions();
    out_reaction.set_emoji(reaction.emoji);
    out_reaction.set_count(static_cast<std::uint32_t>(reaction.accounts.size()));
    out_reaction.mutable_names()->Add(reaction.names.begin(), reaction.names.end());
    out_reaction.set_mine(std::ranges::find(reaction.accounts, viewer) != reaction.accounts.end());
  }
  for (const chat::File& file : details.files) {
    convert(file, *out.add_files());
  }
  for (const chat::AccountId account : details.mentioned) {
    account.is_none() ? out.set_mentions_all(true) : out.add_mentioned_ids(account.value());
  }
  out.set_mentions_here(details.mentions_here);
  out.set_thread_id(details.thread_id.value());
  out.set_thread_only(details.is_thread_only);
  if (details.thread) {
    fill_thread(*details.thread, *out.mutable_thread());
  }
}

// Returns true if `viewer` cannot see the message that `quote` shows. In a room, such a message lies before
// the part of the history that `viewer` may read. In a direct conversation, `quote.hidden_from` lists the
// accounts that cannot see the message. All recipients share one `event`, so the quote cannot be removed from
// the event itself. Instead, the conversion of the event for a particular viewer hides the quote.
bool is_hidden(const chat::Event& event, const chat::Quote& quote, chat::AccountId viewer) {
  if (event.room_members) {
    return !quote.id.is_none() && quote.id <= find_room_member(event.room_members, viewer)->visible_after;
  }
  return std::ranges::find(quote.hidden_from, viewer) != quote.hidden_from.end();
}

bool hides_quote(const chat::Event& event, const chat::Message& message, chat::AccountId viewer) {
  return message.details && is_hidden(event, message.details->reply_to, viewer);
}

bool hides_last_reply(const chat::Event& event, const chat::Message& message, chat::AccountId viewer) {
  return message.details && message.details->thread &&
         is_hidden(event, message.details->thread->last_reply, viewer);
}

bool is_personal_message(const chat::Event& event, const chat::Message& message, chat::AccountId viewer) {
  const auto has_reacted = [viewer](const chat::Reaction& reaction) {
    return std::ranges::find(reaction.accounts, viewer) != reaction.accounts.end();
  };
  return viewer == message.sender || hides_quote(event, message, viewer) ||
         hides_last_reply(event, message, viewer) ||
         (message.details && std::ranges::any_of(message.details->reactions, has_reacted));
}

void fill_event_message(const chat::Event& event, const chat::Message& message, chat::AccountId viewer,
                        v1::Message& out) {
  convert(message, viewer, out);
  if (hides_quote(event, message, viewer)) {
    out.mutable_details()->clear_reply_to();
    fill_quote({.id = message.details->reply_to.id}, *out.mutable_details()->mutable_reply_to());
  }
  if (hides_last_reply(event, message, viewer)) {
    out.mutable_details()->mutable_thread()->clear_last_reply();
  }
}

}  // namespace

void set_time(google::protobuf::Timestamp& out, std::int64_t unix_ms) {
  out.set_seconds(unix_ms / 1000);
  out.set_nanos(static_cast<std::int32_t>(unix_ms % 1000) * 1'000'000);
}

std::string format_session_id(chat::SessionId id) {
  std::string bytes;
  base::append_le(bytes, id.value());
  return base::to_hex(bytes);
}

void convert(const chat::Account& account, v1::Account& out) {
  out.set_name(account.name);
  out.set_id(account.id.value());
  set_time(*out.mutable_created_at(), account.created_at_unix_ms);
}

void convert(const chat::Message& message, chat::AccountId viewer, v1::Message& out) {
  out.set_id(message.id.value());
  out.set_sender(message.sender_name);
  if (!message.recipient.is_none()) {
    out.set_recipient(message.recipient_name);
  } else {
    out.set_room_id(message.conversation.value());
    if (!message.recipient_name.empty()) {
      out.mutable_details()->set_room(message.recipient_name);
    }
  }
  if (message.details) {
    fill_details(*message.details, viewer, *out.mutable_details());
  }
  if (message.is_from_bot) {
    out.mutable_details()->set_from_bot(true);
  }
  out.set_body(message.body);
  set_time(*out.mutable_sent_at(), message.sent_at_unix_ms);
  out.set_read(message.read);
  out.set_conversation_id(message.conversation.value());
  out.set_sender_id(message.sender.value());
  out.set_recipient_id(message.recipient.value());
  if (viewer == message.sender) {
    out.set_request_id(message.request_id);
  }
}

void convert(const chat::File& file, v1::File& out) {
  out.set_id(file.id.value());
  out.set_name(file.metadata.name);
  out.set_media_type(file.metadata.media_type);
  out.set_size_bytes(file.metadata.size_bytes);
  out.set_width(file.metadata.width);
  out.set_height(file.metadata.height);
  out.set_preview_bytes(file.metadata.preview_bytes);
  out.set_gone(file.is_deleted());
}

void convert(const chat::ConversationSummary& row, chat::AccountId viewer, v1::Conversation& out) {
  out.set_id(row.id.value());
  out.set_peer(row.peer_name);
  out.set_peer_gone(row.is_peer_deleted);
  if (!row.last_message.id.is_none()) {
    convert(row.last_message, viewer, *out.mutable_last_message());
  }
  out.set_unread_count(row.unread_count);
}

void convert(const chat::UnreadCount& row, v1::UnreadCount& out) {
  out.set_conversation_id(row.conversation.value());
  out.set_peer(row.peer_name);
  out.set_unread_count(row.unread_count);
}

void convert(const chat::SearchHit& hit, chat::AccountId viewer, v1::Hit& out) {
  convert(hit.message, viewer, *out.mutable_message());
  if (!hit.before.id.is_none()) {
    fill_quote(hit.before, *out.mutable_before());
  }
  if (!hit.after.id.is_none()) {
    fill_quote(hit.after, *out.mutable_after());
  }
}

void convert(const chat::Profile& profile, bool is_online, v1::Profile& out) {
  out.set_account_id(profile.account.value());
  out.set_name(profile.name);
  out.set_display_name(profile.display_name);
  out.set_about(profile.about);
  out.set_online(is_online);
  out.set_picture_id(profile.picture.value());
  out.set_gone(!profile.is_alive);
  out.set_bot(profile.is_bot);
}

void convert(const chat::RoomView& view, v1::Room& out) {
  out.set_id(view.room.id.value());
  out.set_name(view.room.name);
  out.set_topic(view.room.topic);
  out.set_by_invitation(view.room.by_invitation);
  out.set_hides_past(view.room.hides_past);
  out.set_archived(view.room.is_archived);
  out.set_member_count(view.room.member_count);
  out.set_picture_id(view.picture.value());
  out.set_is_default(view.room.is_default);
  out.set_group(view.room.is_group());
  add_ids(view.room.group_accounts, *out.mutable_group_account_ids());
  if (!view.membership) {
    return;
  }
  v1::Seat& seat = *out.mutable_seat();
  seat.set_owner(view.membership->is_owner);
  seat.set_muted(view.membership->is_muted);
  seat.set_read_up_to(view.membership->read_up_to.value());
  seat.set_unread_count(view.unread_count);
  seat.set_mention_count(view.mention_count);
  seat.set_activity_count(view.activity_count);
  if (!view.last_message.id.is_none()) {
    fill_quote(view.last_message, *seat.mutable_last_message());
  }
}

void convert(const chat::JoinNotice& join, v1::Join& out) {
  out.set_position(join.position.value());
  set_time(*out.mutable_at(), join.at_unix_ms);
  add_ids(join.accounts, *out.mutable_account_ids());
  out.set_count(join.count);
}

void convert(const chat::ActivityItem& item, chat::AccountId viewer, v1::ActivityItem& out) {
  out.set_kind(static_cast<v1::ActivityKind>(item.kind));
  convert(item.message, viewer, *out.mutable_message());
  out.set_unread(item.is_unread);
  out.set_order_id(item.order.value());
  out.set_unread_replies(item.unread_replies);
}

void convert(const chat::Preferences& preferences, v1::GetPreferencesResponse& out) {
  if (const auto& hours = preferences.quiet_hours) {
    out.mutable_quiet_hours()->set_start_minute(hours->start_minute);
    out.mutable_quiet_hours()->set_end_minute(hours->end_minute);
    out.mutable_quiet_hours()->set_time_zone(hours->time_zone);
  }
  for (const chat::ConversationPreference& preference : preferences.conversations) {
    v1::ConversationPreference& item = *out.add_conversations();
    item.set_conversation_id(preference.conversation.value());
    item.set_level(static_cast<v1::NotificationLevel>(preference.level));
    item.set_favorite(preference.is_favorite);
  }
  add_ids(preferences.saved_messages, *out.mutable_saved_message_ids());
}

void convert(const DeliveryAttempt& attempt, v1::Delivery& out) {
  set_time(*out.mutable_at(), attempt.at_unix_ms);
  out.set_succeeded(attempt.has_succeeded);
  out.set_message_id(attempt.message.value());
  out.set_http_status(attempt.http_status);
  out.set_duration_ms(attempt.duration_ms);
  // The problem text can contain any bytes from another server, for example from its certificate. Escape
  // invalid UTF-8, because a client would reject the whole response otherwise. Also cut the text, because a
  // node's list of deliveries must fit into one response to another node.
  constexpr std::size_t kMaxProblemChars = 500;
  const std::string problem = base::escape_invalid_utf8(attempt.problem);
  out.set_problem(std::string(base::utf8_prefix(problem, kMaxProblemChars)));
}

void convert(const node::TypingNotice& notice, v1::Typing& out) {
  out.set_conversation_id(notice.conversation.value());
  out.set_thread_id(notice.thread.value());
  out.set_account_id(notice.account.value());
}

void convert(const node::AsOf& as_of, v1::AsOf& out) {
  out.set_position(as_of.position.value());
  if (as_of.age_ms) {
    out.set_age_ms(*as_of.age_ms);
  }
  out.set_cluster_id(base::to_string(as_of.cluster_id));
}

bool has_personal_view(const chat::Event& event, chat::AccountId viewer) {
  if (viewer == event.author) {
    return true;
  }
  if (const auto* sent = std::get_if<chat::MessageSent>(&event.payload)) {
    return is_personal_message(event, sent->message, viewer);
  }
  const auto* changed = std::get_if<chat::MessageChanged>(&event.payload);
  return changed != nullptr && is_personal_message(event, changed->message, viewer);
}

// Whenever this function gives `viewer` an individual version of the event, has_personal_view() must return
// true. EventViewCache shares one response among all viewers for whom has_personal_view() returns false, so a
// missed case would send one viewer's version to other viewers.
void convert(const chat::Event& event, chat::AccountId viewer, v1::WatchResponse& out) {
  out.set_position(event.position.value());
  if (viewer == event.author) {
    out.set_request_id(event.request_id);
  }
  std::visit(
      [&]<class Content>(const Content& content) {
        if constexpr (std::is_same_v<Content, chat::MessageSent>) {
          fill_event_message(event, content.message, viewer, *out.mutable_message());
        } else if constexpr (std::is_same_v<Content, chat::MessagesRead>) {
          add_ids(content.message_ids, *out.mutable_read()->mutable_message_ids());
          out.mutable_read()->set_reader(content.reader_name);
        } else if constexpr (std::is_same_v<Content, chat::MessagesDeleted>) {
          add_ids(content.message_ids, *out.mutable_deleted()->mutable_message_ids());
          out.mutable_deleted()->set_conversation_id(content.conversation.value());
          add_ids(content.changed_ids, *out.mutable_deleted()->mutable_changed_message_ids());
        } else if constexpr (std::is_same_v<Content, chat::AccountDeleted>) {
          out.mutable_account_gone()->set_name(content.name);
          out.mutable_account_gone()->set_account_id(content.account.value());
        } else if constexpr (std::is_same_v<Content, chat::MessageChanged>) {
          v1::MessageChanged& changed = *out.mutable_message_changed();
          fill_event_message(event, content.message, viewer, *changed.mutable_message());
          changed.set_change(static_cast<v1::MessageChange>(content.change));
          changed.set_actor(content.actor_name);
          changed.set_emoji(content.emoji);
        } else if constexpr (std::is_same_v<Content, chat::RoomChanged>) {
          v1::RoomChanged& changed = *out.mutable_room_changed();
          convert(chat::RoomView{.room = content.room, .picture = content.picture}, *changed.mutable_room());
          changed.set_change(static_cast<v1::MemberChange>(content.change));
          changed.set_actor(content.actor_name);
          add_ids(content.accounts, *changed.mutable_account_ids());
          changed.set_room_deleted(content.is_room_deleted);
        } else if constexpr (std::is_same_v<Content, chat::MemberStateChanged>) {
          out.mutable_seat_changed()->set_room_id(content.room.value());
          out.mutable_seat_changed()->set_read_up_to(content.read_up_to.value());
          out.mutable_seat_changed()->set_muted(content.is_muted);
        } else if constexpr (std::is_same_v<Content, chat::ProfileChanged>) {
          convert(content.profile, false, *out.mutable_profile_changed());
        } else if constexpr (std::is_same_v<Content, chat::PersonalChange>) {
          v1::PersonalChange& change = *out.mutable_personal_change();
          change.set_kind(static_cast<v1::PersonalChangeKind>(content.kind));
          change.set_conversation_id(content.conversation.value());
          change.set_message_id(content.message.value());
        } else {
          // The only remaining event type ends the affected watches, and is never sent to a client.
          static_assert(std::is_same_v<Content, chat::SessionsEnded>);
        }
      },
      event.payload);
}

void convert(const node::NodeStatus& status, v1::GetStatusResponse& out) {
  out.set_cluster_id(base::to_string(status.cluster_id));
  out.set_node_id(status.self.value());
  out.set_role(role_of(status.is_leader, status.is_candidate));
  out.set_term(status.term);
  out.set_leader_id(status.leader.value());
  out.set_commit_index(status.commit_index);
  out.set_applied_index(status.applied_index);
  for (const auto& peer : status.nodes) {
    convert_member(peer, *out.add_nodes());
  }
  out.set_writable(status.writable);
  out.set_acknowledged_writes(status.acknowledged_writes);
  for (const auto& change : status.leader_changes) {
    auto& item = *out.add_leader_changes();
    item.set_term(change.term);
    item.set_leader_id(change.leader.value());
    set_time(*item.mutable_at(), change.at_unix_ms);
    if (change.gap_ms) {
      item.set_gap_ms(*change.gap_ms);
    }
  }
  convert(status.as_of, *out.mutable_as_of());
  out.set_log_entries(status.log_entries);
  out.set_trouble(status.trouble);
  out.set_disks_full(status.are_disks_full);
}

void convert(const base::Error& error, v1::ErrorInfo& out) {
  out.set_reason(error.reason);
  out.set_outcome(error.outcome == base::Outcome::unknown ? v1::OUTCOME_UNKNOWN : v1::OUTCOME_REFUSED);
  out.set_field(error.field);
  out.set_limit(error.limit);
  for (const auto id : error.message_ids) {
    out.add_message_ids(id);
  }
  out.set_retry_after_ms(error.retry_after_ms);
  if (error.server_time_unix_ms != 0) {
    set_time(*out.mutable_server_time(), error.server_time_unix_ms);
  }
  out.set_position(error.position.value());
}

}  // namespace parley::service

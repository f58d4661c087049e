#include "sim/cluster/activity_client.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/limits.h"

namespace parley::sim {
namespace {

constexpr const char* kReaderName = "reader";
constexpr const char* kActivityRecordName = "simulated";

// Inverts `flag` and returns its new value.
bool toggle(bool& flag) {
  flag = !flag;
  return flag;
}

}  // namespace

void ActivityClient::change_state() {
  constexpr std::array kChanges = {&ActivityClient::change_mentions, &ActivityClient::change_thread,
                                   &ActivityClient::change_settings, &ActivityClient::change_rooms,
                                   &ActivityClient::change_record};
  (this->*kChanges.at(rng_.below(kChanges.size())))();
}

bool ActivityClient::continue_setup() {
  if (reader_.account.is_none()) {
    create_account(reader_, kReaderName);
  } else if (writer_.account.is_none()) {
    create_account(writer_, "writer");
  } else if (bystander_.account.is_none()) {
    create_account(bystander_, "bystander");
  } else if (room_.is_none()) {
    write(chat::CreateRoom{new_request(), writer_, {"activity", "activity"}},
          [this](const chat::CommandResult& result) { room_ = chat::RoomId(result.position.value()); });
  } else if (!std::exchange(has_reader_joined_, true)) {
    write(chat::JoinOrLeave{new_request(), reader_, room_, true});
  } else if (thread_.is_none()) {
    write(new_message(), [this](const chat::CommandResult& result) {
      thread_ = result.message.id;
      forget_completed_writes();
    });
  } else {
    return false;
  }
  return true;
}

chat::SendMessage ActivityClient::new_message() {
  return {.request = new_request(),
          .principal = writer_,
          .body = fmt::format("activity {}", operation_number()),
          .room = room_,
          .mentions = chat::Mentions()};
}

void ActivityClient::change_mentions() {
  if (mentions_.empty() || rng_.chance(30)) {
    chat::SendMessage message = new_message();
    message.mentions->names = {kReaderName};
    write(message, [this](const chat::CommandResult& result) {
      mentions_.push_back(result.message.id);
      expected_.unread_mentions.insert(result.message.id);
    });
  } else if (const chat::MessageId mention = rng_.pick(mentions_);
             expected_.unread_mentions.erase(mention) != 0) {
    write(chat::MarkActivityRead{new_request(), reader_, {mention}});
  } else {
    expected_.unread_mentions.insert(mention);
    write(chat::MarkUnread{new_request(), reader_, mention});
  }
}

void ActivityClient::change_thread() {
  if (rng_.coin()) {
    chat::SendMessage reply = new_message();
    reply.thread = thread_;
    reply.also_to_room = rng_.coin();
    ++expected_.replies;
    if (expected_.follows && expected_.unread_replies < chat::kMaxUnreadRepliesCounted) {
      ++expected_.unread_replies;
    }
    write(reply);
    return;
  }
  expected_.unread_replies = 0;
  if (expected_.follows && rng_.chance(60)) {
    write(chat::MarkThreadRead{new_request(), reader_, thread_});
  } else {
    write(chat::FollowThread{new_request(), reader_, thread_, !toggle(expected_.follows)});
  }
}

void ActivityClient::change_settings() {
  switch (rng_.below(4)) {
    case 0:
      write(chat::SaveMessage{new_request(), reader_, thread_, !toggle(expected_.has_saved)});
      break;
    case 1:
      write(
          chat::SetConversationPreference{new_request(), reader_, room_, {}, toggle(expected_.is_favorite)});
      break;
    case 2:
      expected_.quiet_hours =
          chat::QuietHours{.end_minute = static_cast<std::uint32_t>(rng_.between(1, 1'000))};
      write(chat::SetQuietHours{new_request(), reader_, expected_.quiet_hours});
      break;
    default:
      expected_.chat_name = fmt::format("chat {}", operation_number());
      write(chat::SetChatName{.request = new_request(), .name = expected_.chat_name});
  }
}

void ActivityClient::change_rooms() {
  if (rng_.coin()) {
    write(chat::SetDefaultRoom{
        .request = new_request(), .room = room_, .remove = !toggle(expected_.is_default_room)});
  } else if (toggle(expected_.is_in_group)) {
    write(chat::OpenGroup{new_request(), writer_, {reader_.account, bystander_.account}},
          [this](const chat::CommandResult& result) {
            if (!group_.is_none() && result.room != group_) {
              cluster_.history.report_violation("a second group was created for the same accounts");
            }
            group_ = result.room;
          });
  } else {
    write(chat::JoinOrLeave{new_request(), reader_, group_, false});
  }
}

void ActivityClient::change_record() {
  const std::string value = fmt::format("record {}", operation_number());
  const base::Position version = expected_.record ? expected_.record->version : base::Position();
  write(chat::WriteRecord{new_request(), kActivityRecordName, value, version},
        [this, value](const chat::CommandResult& result) {
          cluster_.history.count_event("record_written");
          expected_.record = chat::ClusterRecord{kActivityRecordName, value, result.position};
        });
}

base::Result<bool> ActivityClient::has_expected_state(chat::Reader& reader, const SimulatedNode& /*node*/) {
  const auto view = read_view(reader);
  if (!view) {
    return std::unexpected(view.error());
  }
  return *view == expected_;
}

base::Result<ActivityClient::View> ActivityClient::read_view(chat::Reader& reader) const {
  const auto activity = reader.activity(reader_.account, true, {.page_size = base::kMaxPageSize});
  const auto thread = reader.thread(reader_.account, thread_);
  const auto preferences = reader.preferences(reader_.account);
  const auto rooms = reader.rooms(reader_.account, true, {});
  const auto info = reader.chat_info();
  if (!activity || !thread || !preferences || !rooms || !info) {
    return std::unexpected(!activity      ? activity.error()
                           : !thread      ? thread.error()
                           : !preferences ? preferences.error()
                           : !rooms       ? rooms.error()
                                          : info.error());
  }
  const auto record = reader.record(kActivityRecordName);
  if (!record) {
    return std::unexpected(record.error());
  }
  const chat::SharedDetails& details = thread->message.details;
  View view{.replies = details && details->thread ? details->thread->reply_count : 0,
            .follows = thread->is_following,
            .has_saved = !preferences->saved_messages.empty(),
            .is_favorite = !preferences->conversations.empty(),
            .quiet_hours = preferences->quiet_hours,
            .chat_name = info->name,
            .record = *record};
  for (const chat::ActivityItem& item : activity->page.items) {
    if (item.kind == chat::ActivityKind::thread) {
      view.unread_replies = item.unread_replies;
    } else {
      view.unread_mentions.insert(item.message.id);
    }
  }
  for (const chat::RoomView& room : rooms->items) {
    view.is_in_group = view.is_in_group || room.id == group_;
    view.is_default_room = view.is_default_room || (room.id == room_ && room.room.is_default);
  }
  return view;
}

}  // namespace parley::sim

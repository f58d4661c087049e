#include "tests/chat/random_workload.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace parley::chat::testing {
namespace {

constexpr std::uint64_t kUsers = 6;
// Before this position, the workload uses only accounts and direct messages. Rooms need a newer state format
// than those do. The first command for a room therefore upgrades the format of a state that already has data.
constexpr Position kFirstTeamPosition{20};

}  // namespace

std::vector<MessageId> RandomWorkload::random_message_ids() {
  std::set<std::uint64_t> ids;
  const std::uint64_t count = 1 + pick(6);
  const std::uint64_t newest = harness_.position().value();
  while (ids.size() < count) {
    ids.insert(1 + pick(newest + 3));
  }
  std::vector<MessageId> out(ids.begin(), ids.end());
  std::ranges::shuffle(out, random_);
  return out;
}

void RandomWorkload::change_accounts() {
  const std::uint64_t choice = pick(10);
  if (choice < 3 && users_.size() > 2) {
    const auto at = users_.begin() + static_cast<std::ptrdiff_t>(pick(users_.size()));
    (void)harness_.delete_account(*at);
    users_.erase(at);
  } else if (choice < 6 && users_.size() < kUsers) {
    // Names come from a small set, so the name of a deleted account is often reused by a new account.
    User user{.name = "user" + std::to_string(pick(kUsers)), .session = harness_.new_session()};
    const auto result =
        harness_.apply(CreateAccount{.request = harness_.new_request_key(),
                                     .name = user.name,
                                     .password_hash = "h" + std::to_string(++counter_),
                                     .session = user.session,
                                     .origin = invitation_ ? std::optional(Origin()) : std::nullopt,
                                     .invitation = std::exchange(invitation_, std::nullopt)});
    if (result.verdict == Verdict::done) {
      user.id = result.account;
      users_.push_back(user);
    }
  } else if (choice == 6) {
    (void)harness_.log_in(users_[pick(users_.size())]);
  } else if (choice == 7) {
    User& user = users_[pick(users_.size())];
    const auto result = harness_.apply(ChangePassword{.request = harness_.new_request_key(),
                                                      .principal = user.principal(),
                                                      .checked_version = user.version,
                                                      .new_password_hash = "changed"});
    user.version = result.verdict == Verdict::done ? user.version.next() : user.version;
  } else {
    (void)harness_.apply(Sweep{});
  }
}

const Message& RandomWorkload::random_room_message() {
  return room_messages_[room_messages_.size() - 1 - pick(std::min<std::size_t>(room_messages_.size(), 6))];
}

Mentions RandomWorkload::random_mentions() {
  Mentions mentions{.all = pick(6) == 0, .here = pick(6) == 0};
  for (const User& user : users_) {
    if (pick(3) == 0) {
      mentions.names.push_back(user.name);
    }
    if (mentions.here && pick(2) == 0) {
      mentions.online.push_back(user.id);
    }
  }
  return mentions;
}

void RandomWorkload::change_rooms(const User& user) {
  const std::string text = "text " + std::to_string(++counter_);
  const std::uint64_t choice = rooms_.empty() ? 0 : pick(16);
  if (choice == 0) {
    const auto result =
        harness_.apply_as<CreateRoom>(user, NormalizedName{text, text}, "", false, pick(3) == 0);
    rooms_.emplace_back(result.position.value());
  } else if (choice == 1) {
    (void)harness_.apply_as<UpdateRoom>(user, random_room(), NormalizedName{text, text});
  } else if (choice < 4 && users_.size() > 2) {
    std::vector<AccountId> others;
    for (const User& other : users_) {
      if (other.id != user.id && others.size() < kMaxGroupPeers) {
        others.push_back(other.id);
      }
    }
    if (const auto result = harness_.apply_as<OpenGroup>(user, others); result.verdict == Verdict::done) {
      rooms_.push_back(result.room);
    }
  } else if (choice < 6) {
    (void)harness_.apply(
        SetDefaultRoom{.request = harness_.new_request_key(), .room = random_room(), .remove = pick(3) == 0});
  } else if (choice == 6) {
    (void)harness_.apply(
        SetChatName{.request = harness_.new_request_key(), .name = pick(4) == 0 ? "" : text});
  } else if (choice == 7) {
    invitation_ = hash_link_code(text);
    (void)harness_.apply(
        MakeLink{.request = harness_.new_request_key(), .hash = *invitation_, .rooms = {random_room()}});
  } else {
    const RoomId room = random_room();
    (void)harness_.apply_as<JoinOrLeave>(user, room, pick(4) != 0);
  }
}

void RandomWorkload::write_in_room(const User& user) {
  SendMessage command{.request = harness_.new_request_key(),
                      .principal = user.principal(),
                      .body = "body " + std::to_string(++counter_),
                      .room = random_room(),
                      .mentions = random_mentions()};
  if (!room_messages_.empty() && pick(3) != 0) {
    const Message& earlier = random_room_message();
    if (earlier.sender == user.id && pick(2) == 0) {
      (void)(pick(3) == 0 ? harness_.apply_as<ChangeMessage>(user, earlier.id, MessageChange::retract)
                          : harness_.apply_as<ChangeMessage>(user, earlier.id, MessageChange::edit,
                                                             command.body, command.mentions));
      return;
    }
    command.room = earlier.conversation;
    (pick(3) == 0 ? command.reply_to : command.thread) = earlier.id;
    command.also_to_room = !command.thread.is_none() && pick(3) == 0;
  }
  if (const auto result = harness_.apply(command); result.verdict == Verdict::done) {
    room_messages_.push_back(result.message);
  }
}

void RandomWorkload::change_personal_data(const User& user) {
  const MessageId message = random_room_message().id;
  const bool removes = pick(3) == 0;
  switch (pick(7)) {
    case 0:
      (void)harness_.apply_as<MarkActivityRead>(user, std::vector{message},
                                                pick(2) == 0 ? message : MessageId());
      break;
    case 1:
      (void)harness_.apply_as<MarkUnread>(user, pick(3) == 0 ? random_message_ids().front() : message);
      break;
    case 2:
      (void)harness_.apply_as<FollowThread>(user, message, removes);
      break;
    case 3:
      (void)harness_.apply_as<MarkThreadRead>(user, message, random_room_message().id);
      break;
    case 4:
      (void)harness_.apply_as<SaveMessage>(user, message, removes);
      break;
    case 5: {
      const RoomId room = random_room();
      const auto level = static_cast<NotificationLevel>(pick(4));
      (void)harness_.apply_as<SetConversationPreference>(user, room, level, !removes);
      break;
    }
    default:
      const QuietHours hours{.end_minute = static_cast<std::uint32_t>(1 + pick(600)),
                             .time_zone = "Europe/Berlin"};
      (void)harness_.apply_as<SetQuietHours>(user, removes ? std::nullopt : std::optional(hours));
  }
}

void RandomWorkload::write_record() {
  const std::string name = "record" + std::to_string(pick(3));
  Position& version = record_versions_[name];
  const bool is_outdated = pick(4) == 0;
  const CommandResult result = harness_.apply(WriteRecord{
      harness_.new_request_key(), name, std::string(pick(40), 'v'), is_outdated ? version.next() : version});
  version = result.verdict == Verdict::done ? result.position : version;
}

void RandomWorkload::change_team_data(const User& user) {
  const std::uint64_t choice = pick(20);
  if (harness_.machine().has_sweep_work() && choice < 4) {
    (void)harness_.apply(Sweep{});
  } else if (rooms_.empty() || choice < 6) {
    change_rooms(user);
  } else if (room_messages_.empty() || choice < 14) {
    write_in_room(user);
  } else if (choice == 14) {
    write_record();
  } else {
    change_personal_data(user);
  }
}

void RandomWorkload::step() {
  harness_.timestamp().cluster_time_ms += static_cast<std::int64_t>(pick(50));
  harness_.timestamp().wall_unix_ms += static_cast<std::int64_t>(pick(50));
  if (users_.size() < 2) {
    users_.push_back(harness_.create_account("first" + std::to_string(++counter_)));
    return;
  }
  const std::uint64_t choice = pick(100);
  const User& user = users_[pick(users_.size())];
  if (scope_ == WorkloadScope::everything && harness_.position() >= kFirstTeamPosition && pick(5) < 3) {
    change_team_data(user);
  } else if (choice < 50) {
    (void)harness_.try_send(user, users_[pick(users_.size())].name, "body " + std::to_string(++counter_));
  } else if (choice < 53) {
    (void)harness_.try_send(user, "nobody");
  } else if (choice < 68) {
    (void)harness_.mark_read(user, random_message_ids());
  } else if (choice < 83) {
    (void)harness_.delete_messages(user, random_message_ids());
  } else if (choice < 90) {
    (void)harness_.apply_again(2 + pick(harness_.position().value() - 1));
  } else {
    change_accounts();
  }
}

}  // namespace parley::chat::testing

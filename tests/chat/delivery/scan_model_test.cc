// Compares the scan with a naive model, which applies the rules of docs/delivery.md to each pair of a message
// and an account. The model keeps its own records of messages and members, but reads notification levels and
// followed threads from the state. Unlike the scan, the model does not use activity items.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/chat/delivery/delivery_setup.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

using parley::testing::number_from_environment;

class ScanModel {
 public:
  ScanModel(std::uint64_t seed, const FormatLimits& limits) : random_(seed), harness_(limits) {
    harness_.apply(RaiseFormat{StateFormat::v7_integrations});
    for (const char* name : {"bob", "cat", "dan", "eve"}) {
      users_.push_back(harness_.create_account(name));
    }
    for (const bool hides_past : {false, true}) {
      const NormalizedName name{hides_past ? "b" : "a", hides_past ? "b" : "a"};
      rooms_.emplace_back(
          harness_.apply_as<CreateRoom>(users_[0], name, "", false, hides_past).position.value());
      members_[{rooms_.back(), users_[0].id}] = {.joined_at = harness_.position()};
    }
    rooms_.push_back(harness_.apply_as<OpenGroup>(users_[0], std::vector{users_[1].id, users_[2].id}).room);
    for (std::size_t i = 0; i < 3; ++i) {
      members_[{rooms_.back(), users_[i].id}] = {.joined_at = harness_.position()};
    }
    // The last user has no subscription.
    for (std::size_t i = 0; i + 1 < users_.size(); ++i) {
      setup_.subscribe(users_[i]);
    }
    start_ = harness_.position();
  }

  void step() {
    harness_.timestamp().wall_unix_ms += 7;
    const std::size_t choice = pick(100);
    const testing::User& user = users_[pick(users_.size())];
    if (choice < 45) {
      send_to_room(user);
    } else if (choice < 60) {
      send_directly(user);
    } else if (choice < 72) {
      change_message(choice < 70);
    } else if (choice < 84) {
      join_or_leave(user);
    } else if (choice < 98) {
      change_preference(user);
    } else {
      harness_.sweep_all();
    }
  }

  // Scans the whole history in steps that are bounded by `limits`, and checks that each scan returns the
  // notices that the model expects. Returns the total number of notices.
  std::size_t compare(const ScanLimits& limits) {
    Reader& reader = harness_.read();
    // Copy the notification levels from the state instead of modeling them. A Sweep resets the level of a
    // member who has left a room, at a time that the model does not predict.
    levels_.clear();
    for (const testing::User& user : users_) {
      const Preferences preferences = reader.preferences(user.id).value();
      for (const ConversationPreference& preference : preferences.conversations) {
        levels_[{preference.conversation, user.id}] = preference.level;
      }
    }
    std::size_t count = 0;
    for (Position after = start_; after < harness_.position() && !::testing::Test::HasFailure();) {
      const ScanResult result = reader.scan({.after = after, .limits = limits}).value();
      EXPECT_GT(result.through, after);
      EXPECT_TRUE(
          std::ranges::is_sorted(result.notices, {}, [](const auto& each) { return each.notice.first; }));
      EXPECT_EQ(describe(result.notices), describe(expected_notices(reader, after, result.through)))
          << "in (" << after.value() << ", " << result.through.value() << "]";
      count += result.notices.size();
      after = result.through;
    }
    return count;
  }

 private:
  struct Addressing {
    std::set<AccountId> named;
    bool all = false;
  };
  struct Sent {
    MessageId id;
    ConversationId conversation;
    const testing::User* sender = nullptr;
    AccountId recipient;  // None in a room.
    std::int64_t sent_at_unix_ms = 0;
    MessageId thread;
    bool is_thread_only = false;
    AccountId quoted;
    Addressing addressing;
    bool is_retracted = false;
    // A message is edited at most once, and the edit only adds mentions.
    Position edited_at;
    std::int64_t edited_at_unix_ms = 0;
    Addressing before_edit;
  };
  struct Membership {
    Position joined_at;
    bool is_muted = false;
  };

  std::size_t pick(std::size_t below) { return random_() % below; }

  [[nodiscard]] bool can_see_in_room(AccountId account, const Sent& message) const {
    const auto member = members_.find({message.conversation, account});
    return member != members_.end() &&
           (message.conversation != rooms_[1] || member->second.joined_at.value() < message.id.value());
  }

  // Adds random mentions to the message, and returns all its mentions in the form that a command carries.
  Mentions add_mentions(Sent& message) {
    Mentions mentions;
    for (const testing::User& user : users_) {
      if (message.addressing.named.erase(user.id) > 0 || pick(7) == 0) {
        mentions.names.push_back(user.name);
        if (&user != message.sender && can_see_in_room(user.id, message)) {
          message.addressing.named.insert(user.id);
        }
      }
    }
    // Only the first user writes @all. That user is an admin, so its @all takes effect in every room.
    message.addressing.all = message.addressing.all || (message.sender == users_.data() && pick(3) == 0);
    mentions.all = message.addressing.all;
    return mentions;
  }

  // May turn `message` into a quote of a random earlier message, into a reply in the thread of such a
  // message, or both. Picks only earlier messages that the sender of `message` can see.
  void refer_to_earlier(Sent& message, SendMessage& command) {
    std::vector<const Sent*> earlier;
    for (const Sent& other : messages_) {
      if (other.conversation == message.conversation &&
          (!message.recipient.is_none() || can_see_in_room(message.sender->id, other))) {
        earlier.push_back(&other);
      }
    }
    if (!earlier.empty() && pick(4) == 0) {
      const Sent& quoted = *earlier[pick(earlier.size())];
      command.reply_to = quoted.id;
      message.quoted = quoted.sender->id;
    }
    if (!earlier.empty() && pick(3) == 0) {
      const Sent& parent = *earlier[pick(std::min<std::size_t>(earlier.size(), 3))];
      command.thread = parent.id;
      command.also_to_room = pick(3) == 0;
      message.thread = parent.thread.is_none() ? parent.id : parent.thread;
      message.is_thread_only = !command.also_to_room;
    }
  }

  Sent next_message(const testing::User& sender, ConversationId conversation) {
    return {.id = MessageId(harness_.position().value() + 1),
            .conversation = conversation,
            .sender = &sender,
            .sent_at_unix_ms = harness_.timestamp().wall_unix_ms};
  }

  void send_to_room(const testing::User& user) {
    Sent message = next_message(user, rooms_[pick(rooms_.size())]);
    if (!members_.contains({message.conversation, user.id})) {
      return;
    }
    SendMessage command{.room = message.conversation, .mentions = add_mentions(message)};
    refer_to_earlier(message, command);
    EXPECT_EQ(setup_.send(user, command), message.id);
    messages_.push_back(message);
  }

  void send_directly(const testing::User& user) {
    const testing::User& peer = users_[pick(users_.size())];
    const ConversationId if_new(harness_.position().value() + 1);
    Sent message =
        next_message(user, conversations_.emplace(std::set{user.id, peer.id}, if_new).first->second);
    message.recipient = peer.id;
    SendMessage command{.recipient = peer.name};
    refer_to_earlier(message, command);
    EXPECT_EQ(setup_.send(user, command), message.id);
    messages_.push_back(message);
  }

  void change_message(bool is_edit) {
    if (messages_.empty()) {
      return;
    }
    Sent& message = messages_[messages_.size() - 1 - pick(std::min<std::size_t>(messages_.size(), 10))];
    const testing::User& author = *message.sender;
    if (!is_edit) {
      const CommandResult result =
          harness_.apply_as<ChangeMessage>(author, message.id, MessageChange::retract);
      message.is_retracted = message.is_retracted || result.verdict == Verdict::done;
    } else if (message.edited_at.is_none() && !message.is_retracted && can_see_in_room(author.id, message)) {
      message.before_edit = message.addressing;
      const CommandResult result = harness_.apply_as<ChangeMessage>(author, message.id, MessageChange::edit,
                                                                    "new", add_mentions(message));
      EXPECT_EQ(result.verdict, Verdict::done);
      message.edited_at = result.position;
      message.edited_at_unix_ms = harness_.timestamp().wall_unix_ms;
    }
  }

  void join_or_leave(const testing::User& user) {
    const RoomId room = rooms_[pick(2)];
    if (!members_.contains({room, user.id})) {
      members_[{room, user.id}] = {.joined_at = harness_.apply_as<JoinOrLeave>(user, room, true).position};
    } else if (&user != users_.data() && pick(4) == 0) {
      harness_.apply_as<JoinOrLeave>(user, room, false);
      members_.erase({room, user.id});
    }
  }

  // Picks a random message, and changes one of the user's preferences: whether the user follows the message's
  // thread, whether the message's conversation is muted, or that conversation's notification level.
  void change_preference(const testing::User& user) {
    if (messages_.empty()) {
      return;
    }
    const Sent& message = messages_[pick(messages_.size())];
    const auto member = members_.find({message.conversation, user.id});
    const std::size_t choice = pick(5);
    if (choice == 0) {
      harness_.apply_as<FollowThread>(user, message.id, pick(2) == 0);
    } else if (choice == 1 && member != members_.end()) {
      member->second.is_muted = !member->second.is_muted;
      harness_.apply_as<SetMemberState>(user, message.conversation, std::nullopt, member->second.is_muted);
    } else {
      const auto level = static_cast<NotificationLevel>(pick(4));
      harness_.apply_as<SetConversationPreference>(user, message.conversation, level);
    }
  }

  [[nodiscard]] NotificationLevel level_of(AccountId account, const Sent& message) const {
    const auto level = levels_.find({message.conversation, account});
    return level == levels_.end() ? NotificationLevel::unspecified : level->second;
  }

  // Whether a send or edit at the position `cause` is allowed to notify the account at all.
  [[nodiscard]] bool is_eligible(AccountId account, const Sent& message, std::uint64_t cause) const {
    if (message.is_retracted || message.sender->id == account ||
        level_of(account, message) == NotificationLevel::nothing) {
      return false;
    }
    if (!message.recipient.is_none()) {
      return message.recipient == account;
    }
    return can_see_in_room(account, message) &&
           members_.at({message.conversation, account}).joined_at.value() < cause;
  }

  [[nodiscard]] bool send_notifies(Reader& reader, AccountId account, const Sent& message) const {
    if (!is_eligible(account, message, message.id.value())) {
      return false;
    }
    const NotificationLevel level = level_of(account, message);
    if (!message.recipient.is_none()) {
      return level != NotificationLevel::mentions || message.quoted == account || !message.thread.is_none();
    }
    if (message.addressing.named.contains(account) || message.quoted == account ||
        (!message.thread.is_none() && reader.thread(account, message.thread).value().is_following)) {
      return true;
    }
    const bool is_group = message.conversation == rooms_[2];
    const bool wants_all =
        level == NotificationLevel::all || (is_group && level == NotificationLevel::unspecified);
    return !members_.at({message.conversation, account}).is_muted &&
           (message.addressing.all || (wants_all && !message.is_thread_only));
  }

  [[nodiscard]] bool edit_notifies(AccountId account, const Sent& message) const {
    if (!is_eligible(account, message, message.edited_at.value()) ||
        message.before_edit.named.contains(account)) {
      return false;
    }
    const bool adds_all = message.addressing.all && !message.before_edit.all;
    return message.addressing.named.contains(account) ||
           (adds_all && message.quoted != account && !members_.at({message.conversation, account}).is_muted);
  }

  std::vector<AddressedNotice> expected_notices(Reader& reader, Position after, Position through) const {
    const auto is_in_range = [&](Position position) { return after < position && position <= through; };
    std::vector<AddressedNotice> notices;
    for (std::size_t i = 0; i + 1 < users_.size(); ++i) {
      const AccountId account = users_[i].id;
      std::map<std::pair<ConversationId, MessageId>, std::vector<const Sent*>> by_subject;
      for (const Sent& sent : messages_) {
        if (is_in_range(Position(sent.id.value())) && send_notifies(reader, account, sent)) {
          by_subject[{sent.conversation, sent.is_thread_only ? sent.thread : MessageId()}].push_back(&sent);
        }
        if (is_in_range(sent.edited_at) && edit_notifies(account, sent)) {
          const Notice notice{sent.conversation,
                              sent.id,
                              true,
                              sent.edited_at,
                              sent.edited_at,
                              sent.edited_at_unix_ms,
                              sent.edited_at_unix_ms,
                              1,
                              {sent.id}};
          notices.push_back({.account = account, .notice = notice});
        }
      }
      for (const auto& [subject, list] : by_subject) {
        Notice notice{.conversation = subject.first,
                      .topic = subject.second,
                      .first = Position(list.front()->id.value()),
                      .last = Position(list.back()->id.value()),
                      .first_unix_ms = list.front()->sent_at_unix_ms,
                      .last_unix_ms = list.back()->sent_at_unix_ms,
                      .count = static_cast<std::uint32_t>(list.size())};
        for (std::size_t n = 0; n < std::min(list.size(), notice.newest.size()); ++n) {
          notice.newest.at(n) = list[list.size() - 1 - n]->id;
        }
        notices.push_back({.account = account, .notice = notice});
      }
    }
    return notices;
  }

  // Returns one line for each notice, so that a failure shows which notice differs.
  static std::multiset<std::string> describe(const std::vector<AddressedNotice>& notices) {
    std::multiset<std::string> lines;
    for (const auto& [account, hook, notice] : notices) {
      std::string line = "account " + std::to_string(account.value()) + (notice.is_edit ? " edit" : " send");
      line +=
          " in " + std::to_string(notice.conversation.value()) + "/" + std::to_string(notice.topic.value());
      line += " at " + std::to_string(notice.first.value()) + "-" + std::to_string(notice.last.value());
      line += " times " + std::to_string(notice.first_unix_ms) + "-" + std::to_string(notice.last_unix_ms);
      line += " count " + std::to_string(notice.count) + " newest";
      for (const MessageId id : notice.newest) {
        line += " " + std::to_string(id.value());
      }
      lines.insert(line);
    }
    return lines;
  }

  std::mt19937_64 random_;
  testing::ChatHarness harness_;
  std::vector<testing::User> users_ = {harness_.create_account("ann")};
  testing::DeliverySetup setup_{harness_, users_.front()};
  std::vector<RoomId> rooms_;  // An ordinary room, a room that hides its past, and a group.
  Position start_;
  std::map<std::pair<RoomId, AccountId>, Membership> members_;
  std::map<std::pair<ConversationId, AccountId>, NotificationLevel> levels_;
  std::map<std::set<AccountId>, ConversationId> conversations_;
  std::vector<Sent> messages_;
};

// PARLEY_SEED sets the first seed, and PARLEY_RUNS the number of seeds.
TEST(DeliveryScanModel, ScansOfEverySizeMatchTheModel) {
  const std::uint64_t first_seed = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", 9);
  // Each seed uses one of these three sets of limits, in rotation. The second set makes the state machine
  // defer the activity items for @all, and the third makes it defer almost all activity items.
  constexpr std::array kLimits = {FormatLimits(), FormatLimits{.max_members_notified_at_once = 1},
                                  FormatLimits{.item_budget_per_second = 5, .max_items_outside_budget = 0}};
  std::size_t notices = 0;
  for (std::uint64_t seed = first_seed; seed < first_seed + runs && !HasFailure(); ++seed) {
    SCOPED_TRACE("PARLEY_SEED=" + std::to_string(seed));
    ScanModel model(seed, kLimits.at(seed % kLimits.size()));
    for (std::size_t step = 1; step <= 240 && !HasFailure(); ++step) {
      model.step();
      if (step % 60 == 0) {
        model.compare({});
        model.compare({.max_messages = 2 + (seed + step) % 20});
      }
    }
    model.compare({.max_pairs = 10});
    notices += model.compare({.max_messages = 1});
  }
  EXPECT_GT(notices, 15 * runs);
}

}  // namespace
}  // namespace parley::chat

// Runs random commands for mentions, threads, activity, saved messages, preferences, groups and default rooms
// against both the state machine and the ActivityModel. Both must agree on which commands succeed, and on
// each account's messages, threads, activity, saved messages, preferences and room counts. Commands are also
// retried, at once and much later.
#include "tests/chat/activity_model.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <random>
#include <string>

#include "tests/chat/chat_harness.h"
#include "tests/support/test_environment.h"

namespace parley::chat::testing {
namespace {

using parley::testing::number_from_environment;
using ConversationKind = ModelConversation::Kind;

std::string describe_item(const ModelItem& item) {
  return fmt::format("order {}, kind {}, message {}, unread {}, unread replies {}", item.order.value(),
                     static_cast<int>(item.kind), item.message.value(), item.is_unread, item.unread_replies);
}

std::vector<std::uint64_t> numbers_of(const auto& ids) {
  std::vector<std::uint64_t> numbers;
  std::ranges::transform(ids, std::back_inserter(numbers), [](auto id) { return id.value(); });
  return numbers;
}

// The facts about a message that the model predicts.
struct MessageFacts {
  MessageId id;
  bool is_read = false;
  std::set<AccountId> mentioned;  // The id zero stands for @all.
  bool mentions_here = false;
  MessageId thread;
  bool is_thread_only = false;
  std::size_t reply_count = 0;
  MessageId last_reply;
  std::vector<AccountId> participants;

  [[nodiscard]] std::string describe() const {
    return fmt::format("[{}] read {}, mentions {}, here {}, thread {}, only {}, {} replies by {} up to {}",
                       id.value(), is_read, numbers_of(mentioned), mentions_here, thread.value(),
                       is_thread_only, reply_count, numbers_of(participants), last_reply.value());
  }
};

MessageFacts facts_of(const Message& message) {
  const MessageDetails details = message.details ? *message.details : MessageDetails();
  const ThreadSummary summary = details.thread.value_or(ThreadSummary());
  return {.id = message.id,
          .is_read = !message.recipient.is_none() && message.read,
          .mentioned = {details.mentioned.begin(), details.mentioned.end()},
          .mentions_here = details.mentions_here,
          .thread = details.thread_id,
          .is_thread_only = details.is_thread_only,
          .reply_count = summary.reply_count,
          .last_reply = summary.last_reply.id,
          .participants = summary.participants};
}

class ActivityModelCheck {
 public:
  // If `sweeps_at_once` is true, all pending Sweeps run after every step. Otherwise most steps leave them
  // pending, so other commands can come before the clean-up for a member who has left.
  ActivityModelCheck(std::uint64_t seed, const FormatLimits& limits, bool sweeps_at_once)
      : sweeps_at_once_(sweeps_at_once), harness_(limits), model_(harness_.limits()), random_(seed) {
    // The first account is the admin. The test never acts as the admin, because an admin has an owner's
    // rights in every room, and the model does not represent those rights.
    harness_.create_account("admin");
    for (const char* name : {"ann", "bob", "cy", "di"}) {
      users_.push_back(harness_.create_account(name));
    }
    harness_.apply(RaiseFormat{});
    harness_.sweep_all();
  }

  void step() {
    using Self = ActivityModelCheck;
    constexpr std::array kActions = {
        &Self::send,        &Self::send,           &Self::send,          &Self::send,
        &Self::send,        &Self::send,           &Self::edit,          &Self::edit,
        &Self::retract,     &Self::join_or_leave,  &Self::join_or_leave, &Self::mark_read,
        &Self::mark_unread, &Self::mark_activity,  &Self::follow,        &Self::mark_thread,
        &Self::save,        &Self::set_preference, &Self::change_chat};
    const User user = pick_from(users_);
    if (model_.conversations.empty()) {
      create_room(user);
    } else if (model_.messages.empty()) {
      send(user);
    } else {
      (this->*kActions.at(pick(kActions.size())))(user);
    }
    if (pick(3) == 0) {
      retry(pick(2) == 0 ? commands_.back() : pick_from(commands_));
    }
    if (sweeps_at_once_ || pick(20) == 0) {
      harness_.sweep_all();
    }
    if (pick(150) == 0) {
      harness_.crash_and_reopen();
      harness_.replay();
    }
  }

  void compare() {
    Reader& reader = harness_.read();
    for (const User& user : users_) {
      SCOPED_TRACE(fmt::format("account {} at position {}", user.id.value(), harness_.position().value()));
      compare_activity(reader, user.id);
      compare_saved_and_preferences(reader, user.id);
      for (const auto& [id, conversation] : model_.conversations) {
        SCOPED_TRACE(fmt::format("conversation {}", id.value()));
        compare_messages(reader, user.id, id);
        if (conversation.kind != ConversationKind::direct) {
          compare_room(reader, user.id, id);
        }
      }
    }
    EXPECT_EQ(reader.chat_info()->name, chat_name_);
  }

  void check_hash() { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

 private:
  std::size_t pick(std::size_t below) { return random_() % below; }
  template <class T>
  T pick_from(const std::vector<T>& values) {
    return values[pick(values.size())];
  }
  ConversationId pick_conversation() {
    return std::next(model_.conversations.begin(),
                     static_cast<std::ptrdiff_t>(pick(model_.conversations.size())))
        ->first;
  }
  // Prefers recent messages, so that several commands concern the same message.
  ModelMessage pick_message() {
    const std::size_t range = std::min<std::size_t>(model_.messages.size(), pick(4) == 0 ? 100 : 8);
    return std::next(model_.messages.rbegin(), static_cast<std::ptrdiff_t>(pick(range)))->second;
  }
  // Returns the position that the next command will have.
  [[nodiscard]] MessageId next() const { return MessageId(harness_.position().value() + 1); }
  [[nodiscard]] const User& user_with(AccountId id) const {
    return *std::ranges::find(users_, id, &User::id);
  }

  CommandResult apply(const Command& command, bool must_succeed = true) {
    CommandResult result = harness_.apply(command);
    EXPECT_EQ(result.verdict == Verdict::done, must_succeed)
        << "command " << command.index() + 1 << " at position " << result.position.value() << " has verdict "
        << static_cast<int>(result.verdict);
    commands_.push_back(result.position);
    return result;
  }
  template <class Kind>
  CommandResult apply_as(const User& user, bool must_succeed, auto... fields) {
    return apply(Kind{harness_.new_request_key(), user.principal(), std::move(fields)...}, must_succeed);
  }
  // Applies the command at `position` again. The model is not updated, so the next comparison with the model
  // fails if the retry has any effect.
  void retry(Position position) {
    const CommandResult first = harness_.results()[position.value() - 1];
    const CommandResult again = harness_.apply_again(position.value());
    EXPECT_TRUE(again.is_retry);
    EXPECT_EQ(std::tie(again.verdict, again.position, again.room, again.has_more),
              std::tie(first.verdict, first.position, first.room, first.has_more))
        << "the retry of position " << position.value();
  }

  std::pair<Mentions, ModelText> draw_text() {
    Mentions mentions{.all = pick(4) == 0, .here = pick(6) == 0};
    ModelText text{.has_all = mentions.all};
    if (mentions.here) {
      text.online.emplace();
    }
    for (const User& user : users_) {
      if (pick(5) == 0) {
        mentions.names.push_back(user.name + (pick(4) == 0 ? "." : ""));
        text.named.insert(user.id);
      }
      if (mentions.here && pick(2) == 0) {
        mentions.online.push_back(user.id);
        text.online->insert(user.id);
      }
    }
    return {mentions, text};
  }

  void send(const User& user) {
    ModelMessage message{.id = next(), .conversation = pick_conversation(), .sender = user.id};
    const auto [mentions, text] = draw_text();
    SendMessage command{.request = harness_.new_request_key(),
                        .principal = user.principal(),
                        .body = fmt::format("text {}", next().value()),
                        .mentions = mentions};
    if (!model_.messages.empty() && pick(2) == 0) {
      const ModelMessage parent = pick_message();
      message.conversation = parent.conversation;
      message.thread = command.thread = parent.id;
      command.also_to_room = pick(4) == 0;
      message.is_thread_only = !command.also_to_room;
    }
    if (!model_.messages.empty() && pick(2) == 0) {
      const ModelMessage quoted = pick_message();
      if (quoted.conversation == message.conversation && model_.can_see(user.id, quoted.id)) {
        command.reply_to = quoted.id;
        message.quoted_author = quoted.sender;
      }
    }
    const ModelConversation& conversation = model_.conversations.at(message.conversation);
    if (conversation.kind != ConversationKind::direct) {
      command.room = message.conversation;
    } else if (conversation.members.contains(user.id)) {
      const AccountId first = *conversation.created_for.begin();
      command.recipient = user_with(first != user.id ? first : *conversation.created_for.rbegin()).name;
    } else {
      return;
    }
    apply(command, model_.send(message, text));
  }

  void edit(const User& user) {
    const ModelMessage message = pick_message();
    const User& editor = pick(8) == 0 ? user : user_with(message.sender);
    const auto [mentions, text] = draw_text();
    apply_as<ChangeMessage>(editor, model_.edit(editor.id, message.id, text, next()), message.id,
                            MessageChange::edit, fmt::format("edit {}", next().value()), mentions);
  }
  void retract(const User& user) {
    const MessageId id = pick_message().id;
    apply_as<ChangeMessage>(user, model_.retract(user.id, id), id, MessageChange::retract);
  }

  // Makes the user join or leave a random conversation. Owners never leave here, because rooms_model_test.cc
  // already tests how a room gets a new owner.
  void join_or_leave(const User& user) {
    const ConversationId id = pick_conversation();
    ModelConversation& room = model_.conversations.at(id);
    if (room.kind == ConversationKind::direct || room.owner == user.id) {
      return;
    }
    if (room.members.contains(user.id) && pick(2) == 0) {
      room.members.erase(user.id);
      apply_as<JoinOrLeave>(user, true, id, false);
    } else if (room.kind == ConversationKind::public_room) {
      model_.join(id, user.id, next());
      apply_as<JoinOrLeave>(user, true, id, true);
    } else if (room.kind == ConversationKind::private_room) {
      model_.join(id, user.id, next());
      apply_as<ChangeMembers>(user_with(room.owner), true, id, MemberChange::add, std::vector{user.id});
    } else if (room.created_for.contains(user.id)) {
      open_group(user, room.created_for);
    }
  }

  void mark_read(const User& user) {
    const ModelMessage message = pick_message();
    ModelMember* const member = model_.member(message.conversation, user.id);
    if (model_.conversations.at(message.conversation).kind != ConversationKind::direct) {
      if (member != nullptr) {
        member->read_up_to = std::max(member->read_up_to, message.id);
      }
      apply_as<SetMemberState>(user, member != nullptr, message.conversation, message.id);
    } else if (member != nullptr && message.sender != user.id) {
      model_.messages.at(message.id).is_read = true;
      apply_as<MarkRead>(user, true, std::vector{message.id});
    }
  }
  void mark_unread(const User& user) {
    const MessageId id = pick_message().id;
    apply_as<MarkUnread>(user, model_.mark_unread(user.id, id), id);
  }
  void mark_activity(const User& user) {
    const std::set<MessageId> distinct = {pick_message().id, pick_message().id};
    const std::vector ids(distinct.begin(), distinct.end());
    const MessageId up_to = pick(2) == 0 ? pick_message().id : MessageId();
    model_.mark_activity_read(user.id, ids, up_to);
    apply_as<MarkActivityRead>(user, true, ids, up_to);
  }
  void follow(const User& user) {
    const MessageId id = pick_message().id;
    const bool removes = pick(2) == 0;
    apply_as<FollowThread>(user, model_.follow(user.id, id, removes, next()), id, removes);
  }
  void mark_thread(const User& user) {
    const ModelMessage message = pick_message();
    if (model_.can_see_thread(user.id, message.thread_root())) {
      model_.mark_thread_read(user.id, message.id, message.id);
      apply_as<MarkThreadRead>(user, true, message.thread_root(), message.id);
    }
  }
  void save(const User& user) {
    const bool removes = !model_.saved[user.id].empty() && pick(3) == 0;
    const MessageId id = removes ? pick_from(model_.saved[user.id]) : pick_message().id;
    apply_as<SaveMessage>(user, model_.save(user.id, id, removes), id, removes);
  }
  void set_preference(const User& user) {
    if (pick(4) == 0) {
      const QuietHours hours{.start_minute = static_cast<std::uint32_t>(1 + pick(1'439)),
                             .time_zone = "Asia/Tokyo"};
      quiet_hours_[user.id] = pick(3) == 0 ? std::nullopt : std::optional(hours);
      apply_as<SetQuietHours>(user, true, quiet_hours_[user.id]);
      return;
    }
    const ConversationId id = pick_conversation();
    const auto level = pick(2) == 0 ? std::optional(static_cast<NotificationLevel>(pick(4))) : std::nullopt;
    const auto is_favorite = pick(2) == 0 ? std::optional(pick(2) == 0) : std::nullopt;
    apply_as<SetConversationPreference>(user, model_.set_preference(user.id, id, level, is_favorite), id,
                                        level, is_favorite);
  }

  void change_chat(const User& user) {
    const std::set<AccountId> accounts = {user.id, pick_from(users_).id, pick_from(users_).id};
    const std::size_t choice = pick(10);
    if (choice < 2) {
      create_room(user);
    } else if (choice < 5 && accounts.size() == 3) {
      open_group(user, accounts);
    } else if (choice < 5 && accounts.size() == 2) {
      start_direct_conversation(accounts);
    } else if (choice < 8) {
      set_default_room();
    } else if (choice == 8) {
      invite_account();
    } else {
      chat_name_ = pick(4) == 0 ? "" : fmt::format("chat {}", next().value());
      apply(SetChatName{.request = harness_.new_request_key(), .name = chat_name_});
    }
  }
  void create_room(const User& user) {
    const RoomId id(next().value());
    const bool is_private = pick(4) == 0;
    const bool hides_past = pick(3) == 0;
    model_.conversations[id] = {
        .kind = is_private ? ConversationKind::private_room : ConversationKind::public_room,
        .owner = user.id,
        .hides_past = hides_past};
    model_.join(id, user.id, next());
    const std::string name = fmt::format("room {}", id.value());
    apply_as<CreateRoom>(user, true, NormalizedName{name, name}, "", is_private, hides_past);
    std::vector<AccountId> others;
    for (const User& other : users_) {
      if (other.id != user.id && (others.empty() || pick(3) != 0)) {
        others.push_back(other.id);
        model_.join(id, other.id, next());
      }
    }
    apply_as<ChangeMembers>(user, true, id, MemberChange::add, others);
  }
  // Returns the id of the group or direct conversation of these accounts. If there is none, adds it to the
  // model with the id that the next command will give it.
  ConversationId find_or_add_conversation(ConversationKind kind, const std::set<AccountId>& accounts) {
    const auto found = std::ranges::find_if(
        model_.conversations, [&](const auto& entry) { return entry.second.created_for == accounts; });
    const ConversationId id =
        found != model_.conversations.end() ? found->first : ConversationId(next().value());
    model_.conversations.try_emplace(id, ModelConversation{.kind = kind, .created_for = accounts});
    std::ranges::for_each(accounts, [&](AccountId account) { model_.join(id, account, next()); });
    return id;
  }
  void open_group(const User& user, const std::set<AccountId>& accounts) {
    const RoomId id = find_or_add_conversation(ConversationKind::group, accounts);
    std::vector others(accounts.begin(), accounts.end());
    std::erase(others, user.id);
    if (pick(2) == 0) {
      std::ranges::reverse(others);
    }
    EXPECT_EQ(apply_as<OpenGroup>(user, true, others).room, id);
  }
  void start_direct_conversation(const std::set<AccountId>& accounts) {
    const ConversationId id = find_or_add_conversation(ConversationKind::direct, accounts);
    const User& sender = user_with(*accounts.begin());
    apply_as<SendMessage>(sender, model_.send({.id = next(), .conversation = id, .sender = sender.id}, {}),
                          user_with(*accounts.rbegin()).name, AccountId(), "hello");
  }
  void set_default_room() {
    const RoomId id = pick_conversation();
    ModelConversation& room = model_.conversations.at(id);
    const bool is_public = room.kind == ConversationKind::public_room;
    const bool removes = room.is_default;
    room.is_default = is_public && !removes;
    for (const User& user : room.is_default ? users_ : std::vector<User>()) {
      model_.join(id, user.id, next());
    }
    apply(SetDefaultRoom{.request = harness_.new_request_key(), .room = id, .remove = removes}, is_public);
    harness_.sweep_all();
  }
  void invite_account() {
    constexpr std::size_t kMaxUsers = 7;
    const RoomId invited_to = pick_conversation();
    if (users_.size() == kMaxUsers || model_.conversations.at(invited_to).owner.is_none()) {
      return;
    }
    User user{.name = fmt::format("guest{}", users_.size()), .session = harness_.new_session()};
    const LinkHash link = hash_link_code(user.name);
    apply(MakeLink{.request = harness_.new_request_key(), .hash = link, .rooms = {invited_to}});
    user.id =
        apply(CreateAccount{harness_.new_request_key(), user.name, "hash", user.session, Origin(), link})
            .account;
    users_.push_back(user);
    for (const auto& [id, room] : model_.conversations) {
      if (room.is_default || id == invited_to) {
        model_.join(id, user.id, next());
      }
    }
    harness_.sweep_all();
  }

  // Calls `on_item` for each item of all pages.
  void for_all_pages(auto fetch, auto on_item) const {
    PageRequest request{.page_size = static_cast<std::int32_t>(1 + harness_.position().value() % 12)};
    do {
      const auto page = fetch(request);
      std::ranges::for_each(page.items, on_item);
      request.page_token = page.next_page_token;
    } while (!request.page_token.empty());
  }

  void compare_activity(Reader& reader, AccountId account) {
    const std::vector<ModelItem> items = model_.activity(account);
    for (const bool unread_only : {false, true}) {
      std::vector<std::string> expected;
      for (const ModelItem& item : items) {
        if (item.is_unread || !unread_only) {
          expected.push_back(describe_item(item));
        }
      }
      std::vector<std::string> listed;
      for_all_pages(
          [&](const PageRequest& request) {
            const ActivityPage page = reader.activity(account, unread_only, request).value();
            EXPECT_EQ(page.unread_count, std::ranges::count(items, true, &ModelItem::is_unread));
            return page.page;
          },
          [&](const ActivityItem& item) {
            listed.push_back(describe_item({MessageId(item.order.value()), item.kind, item.message.id,
                                            item.is_unread, item.unread_replies}));
          });
      ASSERT_THAT(listed, ::testing::ContainerEq(expected));
    }
  }

  void compare_saved_and_preferences(Reader& reader, AccountId account) {
    std::vector<MessageId> listed;
    for_all_pages([&](const PageRequest& request) { return reader.saved_messages(account, request).value(); },
                  [&](const Message& message) { listed.push_back(message.id); });
    std::vector<MessageId> expected = model_.saved[account];
    const Preferences preferences = reader.preferences(account).value();
    EXPECT_THAT(numbers_of(preferences.saved_messages),
                ::testing::UnorderedElementsAreArray(numbers_of(expected)));
    std::erase_if(expected, [&](MessageId id) { return !model_.can_see(account, id); });
    EXPECT_EQ(numbers_of(listed), numbers_of(expected));
    EXPECT_EQ(preferences.conversations, model_.preferences(account));
    EXPECT_EQ(preferences.quiet_hours, quiet_hours_[account]);
  }

  void compare_room(Reader& reader, AccountId account, RoomId id) {
    const ModelConversation& room = model_.conversations.at(id);
    const bool is_member = room.members.contains(account);
    for (const bool hides : {false, true}) {
      const auto view = reader.room(account, id, {}, {.hide_thread_replies = hides});
      ASSERT_EQ(view.has_value(), is_member || room.kind == ConversationKind::public_room);
      if (!view) {
        return;
      }
      EXPECT_EQ(view->room.is_default, room.is_default);
      EXPECT_EQ(numbers_of(view->room.group_accounts), numbers_of(room.created_for));
      ASSERT_EQ(view->membership.has_value(), is_member);
      const ModelCounts counts = model_.counts(account, id, hides);
      EXPECT_EQ(view->unread_count, counts.unread) << "hides thread replies: " << hides;
      EXPECT_EQ(view->mention_count, counts.mentions) << "hides thread replies: " << hides;
      EXPECT_EQ(view->last_message.id.value(), counts.last_message.value());
      EXPECT_EQ(view->activity_count,
                std::ranges::count_if(model_.activity(account), [&](const ModelItem& item) {
                  return item.is_unread && model_.messages.at(item.message).conversation == id;
                }));
    }
  }

  [[nodiscard]] MessageFacts expected_facts(const ModelMessage& message) const {
    MessageFacts facts{.id = message.id,
                       .is_read = message.is_read,
                       .mentioned = message.all_since.is_none() ? message.mentioned() : std::set{AccountId()},
                       .mentions_here = message.here.has_value(),
                       .thread = message.thread,
                       .is_thread_only = message.is_thread_only};
    for (const MessageId reply : model_.replies(message.id)) {
      ++facts.reply_count;
      facts.last_reply = reply;
      const AccountId sender = model_.messages.at(reply).sender;
      if (facts.participants.size() < 5 && std::ranges::count(facts.participants, sender) == 0) {
        facts.participants.push_back(sender);
      }
    }
    return facts;
  }

  void compare_messages(Reader& reader, AccountId account, ConversationId id) {
    if (model_.member(id, account) == nullptr) {
      const ModelConversation& room = model_.conversations.at(id);
      EXPECT_FALSE(reader.messages(account, {.conversation = id}).has_value());
      EXPECT_EQ(reader.messages(account, {.conversation = id, .preview = true}).has_value(),
                room.kind == ConversationKind::public_room && !room.hides_past);
      return;
    }
    const bool hides = (harness_.position().value() + account.value()) % 3 == 0;
    std::vector<std::string> expected;
    for (const auto& [message_id, message] : model_.messages) {
      if (message.conversation == id && model_.can_see(account, message_id) &&
          !(hides && message.is_thread_only)) {
        expected.push_back(expected_facts(message).describe());
      }
      if (message.conversation == id && message.thread.is_none()) {
        compare_thread(reader, account, message);
      }
    }
    std::vector<std::string> listed;
    for_all_pages(
        [&](const PageRequest& request) {
          return reader.messages(account, {.conversation = id, .page = request, .hide_thread_replies = hides})
              .value();
        },
        [&](const Message& message) { listed.push_back(facts_of(message).describe()); });
    EXPECT_THAT(listed, ::testing::ContainerEq(expected));
  }

  void compare_thread(Reader& reader, AccountId account, const ModelMessage& first) {
    SCOPED_TRACE(fmt::format("thread {}", first.id.value()));
    const auto found = reader.thread(account, first.id);
    ASSERT_EQ(found.has_value(), model_.can_see_thread(account, first.id));
    if (!found) {
      return;
    }
    const ThreadView& view = *found;
    std::vector<MessageId> visible = model_.replies(first.id);
    std::erase_if(visible, [&](MessageId reply) { return !model_.can_see(account, reply); });
    EXPECT_EQ(facts_of(view.message).reply_count, visible.size());
    EXPECT_EQ(view.message.body.empty(), !model_.can_see(account, first.id));
    const auto& followed = model_.member(first.conversation, account)->followed;
    ASSERT_EQ(view.is_following, followed.contains(first.id));
    if (view.is_following) {
      EXPECT_EQ(numbers_of(model_.replies_for(account, first.id, view.read_up_to)),
                numbers_of(model_.replies_for(account, first.id, followed.at(first.id))));
    }
    std::vector<MessageId> listed;
    for_all_pages(
        [&](const PageRequest& request) {
          return reader.messages(account, {.page = request, .thread = first.id}).value();
        },
        [&](const Message& reply) { listed.push_back(reply.id); });
    EXPECT_EQ(numbers_of(listed), numbers_of(visible));
  }

  const bool sweeps_at_once_;
  ChatHarness harness_;
  ActivityModel model_;
  std::mt19937_64 random_;
  std::vector<User> users_;
  std::vector<Position> commands_;  // The positions of the commands that can be retried.
  std::map<AccountId, std::optional<QuietHours>> quiet_hours_;
  std::string chat_name_;
};

// PARLEY_SEED sets the first seed, and PARLEY_RUNS the number of seeds. With PARLEY_RUNS=1, the test compares
// the state with the model after every step instead of every 40th, to find the command that causes a
// difference. The comparisons do not influence the commands.
TEST(ModelCheck, ActivityMatchesTheModel) {
  const std::uint64_t first_seed = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", 12);
  for (std::uint64_t seed = first_seed; seed < first_seed + runs && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    // The seed selects one of these sets of limits. Reduced limits can make the state machine defer work to a
    // later Sweep, and the model cannot represent deferred work. So with any set but the first, the test runs
    // all pending Sweeps after every step.
    constexpr std::array kLimits = {
        FormatLimits(), FormatLimits{.max_members_notified_at_once = 3},
        FormatLimits{.max_activity_items = 12,
                     .unread_items_kept_per_room = 4,
                     .max_saved_messages = 3,
                     .max_preferences = 2},
        FormatLimits{.max_rows_per_command = 8, .item_budget_per_second = 20, .max_items_outside_budget = 0}};
    ActivityModelCheck check(seed, kLimits.at(seed % kLimits.size()), seed % kLimits.size() != 0);
    for (int step = 1; step <= 400 && !HasFailure(); ++step) {
      check.step();
      if (runs == 1 || step % 40 == 0) {
        check.compare();
      }
    }
    check.check_hash();
  }
}

}  // namespace
}  // namespace parley::chat::testing

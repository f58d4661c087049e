// Runs random room commands against both the state machine and a simple in-memory model. Both must agree on
// which commands are allowed, which accounts receive each event about a message, and what each account can
// list, search and count.
#include <gmock/gmock.h>

#include <map>
#include <random>
#include <set>

#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class RoomModelCheck {
 public:
  explicit RoomModelCheck(std::uint64_t seed) : random_(seed) {
    harness_.create_account("admin");
    for (const char* name : {"ann", "bob", "cy", "di"}) {
      users_.push_back(harness_.create_account(name));
    }
  }

  void step() {
    const testing::User& user = users_[pick(users_.size())];
    if (rooms_.empty() || pick(60) == 0) {
      create(user);
      return;
    }
    ModelRoom& room = rooms_[pick(rooms_.size())];
    constexpr std::array kActions = {&RoomModelCheck::send_message,  &RoomModelCheck::send_message,
                                     &RoomModelCheck::change,        &RoomModelCheck::change,
                                     &RoomModelCheck::join_or_leave, &RoomModelCheck::add_or_remove,
                                     &RoomModelCheck::mark_read,     &RoomModelCheck::change,
                                     &RoomModelCheck::rename,        &RoomModelCheck::delete_file};
    (this->*kActions.at(pick(kActions.size())))(user, room);
    if (pick(20) == 0) {
      EXPECT_TRUE(index_.advance(harness_.read()));
    }
    if (!has_format_4_ && pick(100) == 0) {
      has_format_4_ = true;
      harness_.apply(RaiseFormat{StateFormat::v4_rule_changes});
      harness_.sweep_all();
    }
    if (pick(100) == 0) {
      harness_.crash_and_reopen();
      harness_.replay();
    }
  }

  void compare() {
    for (const testing::User& user : users_) {
      std::ranges::for_each(rooms_, [&](const ModelRoom& room) { compare(user, room); });
      compare_search_and_files(user);
      // The positions of the message events that a replay must return. A replay covers only the rooms that
      // the user is still in.
      std::vector<Position> wanted;
      for (const ModelRoom& room : rooms_) {
        if (room.members.contains(user.id)) {
          std::ranges::copy(room.members.at(user.id).event_positions, std::back_inserter(wanted));
        }
      }
      std::ranges::sort(wanted);
      Reader& reader = harness_.read();
      EXPECT_EQ(message_event_positions(**reader.account_events_after(user.id, {}, 10'000), user), wanted);
      EXPECT_EQ(message_event_positions((*reader.events_between({}, reader.applied(), 1'000))->events, user),
                wanted);
      EXPECT_EQ(message_event_positions(harness_.events, user), live_event_positions_[user.id]);
    }
    EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees);
  }

 private:
  using Reactions = std::set<std::pair<std::string, AccountId>>;
  struct ModelRoomMessage {
    MessageId id;
    AccountId sender;
    AccountId mentioned;
    std::string body;  // Empty if the message was retracted.
    FileId file;
    Reactions reactions;
    bool is_pinned = false;
    bool is_file_deleted = false;
    bool operator==(const ModelRoomMessage&) const = default;
  };
  struct ModelMember {
    MessageId since;  // The position at which the account joined.
    MessageId read_up_to;
    std::vector<Position> event_positions;  // The positions of the message events sent to this member.
  };
  struct ModelRoom {
    RoomId id;
    bool is_closed = false;
    bool hides_past = false;
    std::map<AccountId, ModelMember> members;
    std::vector<ModelRoomMessage> messages;

    [[nodiscard]] bool is_visible(const ModelRoomMessage& one, AccountId to) const {
      return members.contains(to) && (!hides_past || one.id > members.at(to).since);
    }
    // In this workload, the owner is always the member that joined first.
    [[nodiscard]] bool is_owner(AccountId account) const {
      return !members.empty() && std::ranges::min_element(members, {}, [](const auto& entry) {
                                   return entry.second.since;
                                 })->first == account;
    }
  };

  std::size_t pick(std::size_t below) { return random_() % below; }
  [[nodiscard]] MessageId now() const { return MessageId(last_position_.value()); }
  // Checks that the command succeeded exactly if `is_allowed`, and returns `is_allowed`. Also applies the
  // command again, as after a lost response, and expects the same result.
  bool check_result(const CommandResult& result, bool is_allowed) {
    last_position_ = result.position;
    EXPECT_EQ(result.verdict == Verdict::done, is_allowed) << "at " << last_position_.value();
    CommandResult again = harness_.apply_again(last_position_.value());
    again.is_retry = false;
    EXPECT_EQ(again, result);
    return is_allowed;
  }
  // Records an event about `message` for each member that can see the message.
  void record_event(ModelRoom& room, const ModelRoomMessage& message) {
    for (auto& [account, member] : room.members) {
      if (room.is_visible(message, account)) {
        member.event_positions.push_back(last_position_);
        live_event_positions_[account].push_back(last_position_);
      }
    }
  }
  static std::vector<Position> message_event_positions(const std::vector<SharedEvent>& events,
                                                       const testing::User& user) {
    std::vector<Position> positions;
    for (const SharedEvent& event : events) {
      if (event->is_for(user.id) && (std::holds_alternative<MessageSent>(event->payload) ||
                                     std::holds_alternative<MessageChanged>(event->payload))) {
        positions.push_back(event->position);
      }
    }
    return positions;
  }

  void create(const testing::User& user) {
    const std::string name = std::to_string(rooms_.size());
    const bool is_closed = pick(3) == 0;
    const bool hides_past = pick(3) == 0;
    ModelRoom& room = rooms_.emplace_back(RoomId(harness_.position().value() + 1), is_closed, hides_past);
    check_result(
        harness_.apply_as<CreateRoom>(user, NormalizedName{name, name}, "", room.is_closed, room.hides_past),
        true);
    room.members[user.id] = {now(), now()};
  }
  void send_message(const testing::User& user, ModelRoom& room) {
    const testing::User& named = users_[pick(users_.size())];
    std::vector<FileId> files;
    if (pick(4) == 0) {
      check_result(harness_.apply_as<CreateFile>(user, FileMetadata{"empty"}), true);
      files.emplace_back(last_position_.value());
    }
    const MessageId last = room.messages.empty() ? MessageId() : room.messages.back().id;
    if (check_result(
            harness_.apply_as<SendMessage>(user, "", AccountId(), "@" + named.name, room.id, last, files),
            room.members.contains(user.id))) {
      record_event(room, room.messages.emplace_back(now(), user.id, named.id, "@" + named.name,
                                                    files.empty() ? FileId() : files.front()));
    }
  }
  void delete_file(const testing::User& user, ModelRoom& room) {
    const auto model_message = std::ranges::find_if(room.messages, [](const ModelRoomMessage& one) {
      return !one.file.is_none() && !one.is_file_deleted;
    });
    if (model_message == room.messages.end() ||
        !check_result(harness_.apply_as<DeleteFile>(user, model_message->file),
                      model_message->sender == user.id)) {
      return;
    }
    model_message->is_file_deleted = true;
    if (has_format_4_ && !model_message->body.empty()) {
      record_event(room, *model_message);
    }
  }
  void rename(const testing::User& user, ModelRoom&) {
    const std::string name = display_names_[user.id] = std::to_string(pick(3));
    check_result(harness_.apply_as<SetProfile>(user, NormalizedName{name, name}), true);
  }
  void change(const testing::User& user, ModelRoom& room) {
    if (room.messages.empty()) {
      return;
    }
    ModelRoomMessage& model_message = room.messages[pick(room.messages.size())];
    const auto kind = static_cast<MessageChange>(1 + pick(6));
    const std::string text =
        kind == MessageChange::retract || kind >= MessageChange::pin ? "" : std::to_string(pick(2));
    const bool is_allowed = kind >= MessageChange::react || model_message.sender == user.id ||
                            (text.empty() && room.is_owner(user.id));
    if (!check_result(harness_.apply_as<ChangeMessage>(user, model_message.id, kind, text),
                      is_allowed && room.is_visible(model_message, user.id) && !model_message.body.empty())) {
      return;
    }
    const ModelRoomMessage before = model_message;
    if (kind == MessageChange::react) {
      model_message.reactions.emplace(text, user.id);
    } else if (kind == MessageChange::unreact) {
      model_message.reactions.erase({text, user.id});
    } else if (kind >= MessageChange::pin) {
      model_message.is_pinned = kind == MessageChange::pin;
    } else {
      model_message.is_pinned = model_message.is_pinned && !text.empty();
      model_message.body = text;
      model_message.reactions = text.empty() ? Reactions() : model_message.reactions;
    }
    if (model_message != before) {
      record_event(room, model_message);
    }
  }
  void join_or_leave(const testing::User& user, ModelRoom& room) {
    const bool joins = pick(3) != 0;
    if (check_result(harness_.apply_as<JoinOrLeave>(user, room.id, joins),
                     !room.is_closed || room.members.contains(user.id))) {
      set_membership(room, user.id, joins);
    }
  }
  void add_or_remove(const testing::User& user, ModelRoom& room) {
    const AccountId other = users_[pick(users_.size())].id;
    const bool adds = pick(4) != 0;
    const bool is_allowed = adds && !room.is_closed
                                ? room.members.contains(user.id)
                                : room.is_owner(user.id) && (adds || room.members.contains(other));
    if (check_result(harness_.apply_as<ChangeMembers>(
                         user, room.id, adds ? MemberChange::add : MemberChange::remove, std::vector{other}),
                     is_allowed)) {
      set_membership(room, other, adds);
    }
  }
  void set_membership(ModelRoom& room, AccountId account, bool is_member) {
    if (is_member) {
      room.members.try_emplace(account, now(), now());
    } else {
      room.members.erase(account);
    }
  }
  void mark_read(const testing::User& user, ModelRoom& room) {
    const MessageId up_to(1 + pick(harness_.position().value() + 50));
    if (check_result(harness_.apply_as<SetMemberState>(user, room.id, up_to),
                     room.members.contains(user.id))) {
      room.members[user.id].read_up_to = std::clamp(up_to, room.members[user.id].read_up_to, now());
    }
  }

  // Returns, newest first, the ids of the messages that the user can see, that are not retracted, and that
  // satisfy `is_wanted`.
  std::vector<MessageId> visible_message_ids(const testing::User& user, auto is_wanted) const {
    std::vector<MessageId> ids;
    for (const ModelRoom& room : rooms_) {
      for (const ModelRoomMessage& model_message : room.messages) {
        if (room.is_visible(model_message, user.id) && !model_message.body.empty() &&
            is_wanted(room, model_message)) {
          ids.push_back(model_message.id);
        }
      }
    }
    std::ranges::sort(ids, std::greater());
    return ids;
  }
  static std::vector<MessageId> in_all_pages(auto fetch, auto id_of) {
    std::vector<MessageId> ids;
    PageRequest wanted{.page_size = 3};
    do {
      const auto page = fetch(wanted).value();
      std::ranges::transform(page.items, std::back_inserter(ids), id_of);
      wanted.page_token = page.next_page_token;
    } while (!wanted.page_token.empty());
    return ids;
  }
  void compare_search_and_files(const testing::User& user) {
    Reader& reader = harness_.read();
    ASSERT_EQ(index_.advance(reader), SearchIndex::Progress::complete);
    for (const char* words : {"@ann", "@cy", "0", "1", "deleted"}) {
      EXPECT_EQ(
          in_all_pages(
              [&](const auto& page) { return index_.find(reader, user.id, *parse_search(words, 0), page); },
              [](const SearchHit& hit) { return hit.message.id; }),
          visible_message_ids(user, [words](const ModelRoom&, const ModelRoomMessage& model_message) {
            return model_message.body == words;
          }));
    }
    EXPECT_EQ(
        in_all_pages([&](const auto& page) { return reader.messages_with_files(user.id, {.page = page}); },
                     &Message::id),
        visible_message_ids(user, [](const ModelRoom&, const ModelRoomMessage& model_message) {
          return !model_message.file.is_none();
        }));
    EXPECT_EQ(reader.profiles({user.id})->front().display_name, display_names_[user.id]);
    EXPECT_EQ(std::ranges::count(reader.search_profiles("1", {})->items, user.id, &Profile::account),
              display_names_[user.id] == "1");
    for (const ModelRoom& room : rooms_) {
      for (const ModelRoomMessage& model_message : room.messages) {
        const bool may_read = model_message.sender == user.id ||
                              (room.is_visible(model_message, user.id) && !model_message.body.empty());
        EXPECT_EQ(reader.file(user.id, model_message.file).has_value(),
                  may_read && !model_message.file.is_none() && !model_message.is_file_deleted);
      }
    }
  }

  void compare(const testing::User& user, const ModelRoom& room) {
    const auto view = harness_.read().room(user.id, room.id, {});
    const auto page =
        harness_.read().messages(user.id, {.conversation = room.id, .page = {.page_size = 500}});
    ASSERT_EQ(page.has_value(), room.members.contains(user.id));
    ASSERT_EQ(view.has_value(), page || !room.is_closed);
    if (!page) {
      return;
    }
    std::vector<std::pair<std::string, Reactions>> wanted;
    std::pair<std::uint32_t, std::uint32_t> counts;
    for (const ModelRoomMessage& model_message : room.messages) {
      if (room.is_visible(model_message, user.id)) {
        wanted.emplace_back(model_message.body.empty() ? "(message deleted)" : model_message.body,
                            model_message.reactions);
      }
      if (model_message.id > room.members.at(user.id).read_up_to && model_message.sender != user.id) {
        counts = {counts.first + 1, counts.second + (model_message.mentioned == user.id ? 1 : 0)};
      }
    }
    decltype(wanted) shown;
    for (const Message& message : page->items) {
      Reactions& reactions = shown.emplace_back(message.body, Reactions()).second;
      for (const Reaction& one : message.details ? message.details->reactions : std::vector<Reaction>()) {
        std::ranges::for_each(one.accounts,
                              [&](AccountId account) { reactions.emplace(one.emoji, account); });
      }
    }
    EXPECT_EQ(shown, wanted);
    EXPECT_EQ(std::pair(view->unread_count, view->mention_count), counts);
    EXPECT_EQ(view->room.member_count, room.members.size());
    EXPECT_EQ(
        harness_.message_ids(user, {.conversation = room.id, .newest_first = true, .pinned_only = true}),
        visible_message_ids(user, [&room](const ModelRoom& in, const ModelRoomMessage& model_message) {
          return &in == &room && model_message.is_pinned;
        }));
  }

  testing::ChatHarness harness_;
  SearchIndex index_{""};
  std::map<AccountId, std::string> display_names_;
  std::mt19937_64 random_;
  std::vector<testing::User> users_;
  std::vector<ModelRoom> rooms_;
  std::map<AccountId, std::vector<Position>> live_event_positions_;
  Position last_position_;
  bool has_format_4_ = false;
};

TEST(ModelCheck, RoomsMatchTheModel) {
  for (std::uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RoomModelCheck model_check(seed);
    for (int step = 1; step <= 400 && !HasFailure(); ++step) {
      model_check.step();
      if (step % 100 == 0) {
        model_check.compare();
      }
    }
  }
}

}  // namespace
}  // namespace parley::chat

// Runs random room commands against both the state machine and a simple in-memory model. Both must agree on
// which commands are allowed, which accounts receive each event, and what each account can list, search and
// count.
#include <gmock/gmock.h>

#include <map>
#include <random>
#include <set>

#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class RoomLife {
 public:
  explicit RoomLife(std::uint64_t seed) : random_(seed) {
    world_.create("admin");
    for (const char* name : {"ann", "bob", "cy", "di"}) {
      users_.push_back(world_.create(name));
    }
  }

  void step() {
    const testing::User& user = users_[pick(users_.size())];
    if (rooms_.empty() || pick(60) == 0) {
      create(user);
      return;
    }
    Place& room = rooms_[pick(rooms_.size())];
    constexpr std::array kActs = {
        &RoomLife::say, &RoomLife::say,  &RoomLife::change, &RoomLife::change, &RoomLife::come_or_go,
        &RoomLife::add, &RoomLife::mark, &RoomLife::change, &RoomLife::rename, &RoomLife::delete_file};
    (this->*kActs.at(pick(kActs.size())))(user, room);
    if (pick(20) == 0) {
      EXPECT_TRUE(index_.follow(world_.read()));
    }
    if (!has_format_4_ && pick(100) == 0) {
      has_format_4_ = true;
      world_.apply(RaiseFormat{});
      world_.sweep_all();
    }
    if (pick(100) == 0) {
      world_.crash_and_open();
      world_.replay();
    }
  }

  void compare() {
    for (const testing::User& user : users_) {
      std::ranges::for_each(rooms_, [&](const Place& room) { compare(user, room); });
      compare_found(user);
      std::vector<Position> wanted;  // A replay covers only the user's current memberships.
      for (const Place& room : rooms_) {
        if (room.seats.contains(user.id)) {
          std::ranges::copy(room.seats.at(user.id).told, std::back_inserter(wanted));
        }
      }
      std::ranges::sort(wanted);
      Reader& reader = world_.read();
      EXPECT_EQ(of_messages(**reader.events_after(user.id, {}, 10'000), user), wanted);
      EXPECT_EQ(of_messages((*reader.events_between({}, reader.applied(), 1'000))->events, user), wanted);
      EXPECT_EQ(of_messages(world_.events, user), told_[user.id]);
    }
    EXPECT_EQ(world_.machine().recount_some(100'000), Recount::agrees);
  }

 private:
  using Reactions = std::set<std::pair<std::string, AccountId>>;
  struct Said {
    MessageId id;
    AccountId sender;
    AccountId mentioned;
    std::string body;  // Empty if the message was retracted.
    FileId file;
    Reactions reactions;
    bool is_pinned = false;
    bool is_file_deleted = false;
    bool operator==(const Said&) const = default;
  };
  struct Chair {
    MessageId since;  // The position at which the account joined.
    MessageId read;
    std::vector<Position> told;  // The positions of the message events sent to this member.
  };
  struct Place {
    RoomId id;
    bool is_closed = false;
    bool hides_past = false;
    std::map<AccountId, Chair> seats;
    std::vector<Said> said;

    [[nodiscard]] bool shows(const Said& one, AccountId to) const {
      return seats.contains(to) && (!hides_past || one.id > seats.at(to).since);
    }
    // In this workload, the owner is always the member that joined first.
    [[nodiscard]] bool is_owner(AccountId account) const {
      return !seats.empty() && std::ranges::min_element(seats, {}, [](const auto& seat) {
                                 return seat.second.since;
                               })->first == account;
    }
  };

  std::size_t pick(std::size_t below) { return random_() % below; }
  [[nodiscard]] MessageId now() const { return MessageId(decided_at_.value()); }
  // Checks that the command succeeded exactly if `is_allowed`, and returns `is_allowed`. Also applies the
  // command again, as after a lost response, and expects the same result.
  bool expect(const CommandResult& result, bool is_allowed) {
    decided_at_ = result.position;
    EXPECT_EQ(result.verdict == Verdict::done, is_allowed) << "at " << decided_at_.value();
    CommandResult again = world_.apply_again(decided_at_.value());
    again.is_retry = false;
    EXPECT_EQ(again, result);
    return is_allowed;
  }
  // Records an event about `message` for each member that can see the message.
  void tell(Place& room, const Said& about) {
    for (auto& [account, chair] : room.seats) {
      if (room.shows(about, account)) {
        chair.told.push_back(decided_at_);
        told_[account].push_back(decided_at_);
      }
    }
  }
  static std::vector<Position> of_messages(const std::vector<SharedEvent>& events,
                                           const testing::User& user) {
    std::vector<Position> positions;
    for (const SharedEvent& event : events) {
      if (event->is_for(user.id) && (std::holds_alternative<MessageSent>(event->what) ||
                                     std::holds_alternative<MessageChanged>(event->what))) {
        positions.push_back(event->position);
      }
    }
    return positions;
  }

  void create(const testing::User& user) {
    const std::string name = std::to_string(rooms_.size());
    Place& room = rooms_.emplace_back(RoomId(world_.position().value() + 1), pick(3) == 0, pick(3) == 0);
    expect(world_.act<CreateRoom>(user, FoldedName{name, name}, "", room.is_closed, room.hides_past), true);
    room.seats[user.id] = {now(), now()};
  }
  void say(const testing::User& user, Place& room) {
    const testing::User& named = users_[pick(users_.size())];
    std::vector<FileId> files;
    if (pick(4) == 0) {
      expect(world_.act<CreateFile>(user, FileLabel{"empty"}), true);
      files.emplace_back(decided_at_.value());
    }
    const MessageId last = room.said.empty() ? MessageId() : room.said.back().id;
    if (expect(world_.act<SendMessage>(user, "", AccountId(), "@" + named.name, room.id, last, files),
               room.seats.contains(user.id))) {
      tell(room, room.said.emplace_back(now(), user.id, named.id, "@" + named.name,
                                        files.empty() ? FileId() : files.front()));
    }
  }
  void delete_file(const testing::User& user, Place& room) {
    const auto said = std::ranges::find_if(
        room.said, [](const Said& one) { return !one.file.is_none() && !one.is_file_deleted; });
    if (said == room.said.end() ||
        !expect(world_.act<DeleteFile>(user, said->file), said->sender == user.id)) {
      return;
    }
    said->is_file_deleted = true;
    if (has_format_4_ && !said->body.empty()) {
      tell(room, *said);
    }
  }
  void rename(const testing::User& user, Place&) {
    const std::string name = display_names_[user.id] = std::to_string(pick(3));
    expect(world_.act<SetProfile>(user, FoldedName{name, name}), true);
  }
  void change(const testing::User& user, Place& room) {
    if (room.said.empty()) {
      return;
    }
    Said& said = room.said[pick(room.said.size())];
    const auto how = static_cast<MessageChange>(1 + pick(6));
    const std::string text =
        how == MessageChange::retract || how >= MessageChange::pin ? "" : std::to_string(pick(2));
    const bool may =
        how >= MessageChange::react || said.sender == user.id || (text.empty() && room.is_owner(user.id));
    if (!expect(world_.act<ChangeMessage>(user, said.id, how, text),
                may && room.shows(said, user.id) && !said.body.empty())) {
      return;
    }
    const Said before = said;
    if (how == MessageChange::react) {
      said.reactions.emplace(text, user.id);
    } else if (how == MessageChange::unreact) {
      said.reactions.erase({text, user.id});
    } else if (how >= MessageChange::pin) {
      said.is_pinned = how == MessageChange::pin;
    } else {
      said.is_pinned = said.is_pinned && !text.empty();
      said.body = text;
      said.reactions = text.empty() ? Reactions() : said.reactions;
    }
    if (said != before) {
      tell(room, said);
    }
  }
  void come_or_go(const testing::User& user, Place& room) {
    const bool joins = pick(3) != 0;
    if (expect(world_.act<JoinOrLeave>(user, room.id, joins),
               !room.is_closed || room.seats.contains(user.id))) {
      seat(room, user.id, joins);
    }
  }
  void add(const testing::User& user, Place& room) {
    const AccountId other = users_[pick(users_.size())].id;
    const bool adds = pick(4) != 0;
    const bool may = adds && !room.is_closed ? room.seats.contains(user.id)
                                             : room.is_owner(user.id) && (adds || room.seats.contains(other));
    if (expect(world_.act<ChangeMembers>(user, room.id, adds ? MemberChange::add : MemberChange::remove,
                                         std::vector{other}),
               may)) {
      seat(room, other, adds);
    }
  }
  void seat(Place& room, AccountId account, bool is_in) {
    if (is_in) {
      room.seats.try_emplace(account, now(), now());
    } else {
      room.seats.erase(account);
    }
  }
  void mark(const testing::User& user, Place& room) {
    const MessageId up_to(1 + pick(world_.position().value() + 50));
    if (expect(world_.act<SetSeat>(user, room.id, up_to), room.seats.contains(user.id))) {
      room.seats[user.id].read = std::clamp(up_to, room.seats[user.id].read, now());
    }
  }

  // Returns, newest first, the ids of the messages that the user can see, that are not retracted, and that
  // satisfy `is_wanted`.
  std::vector<MessageId> said_to(const testing::User& user, auto is_wanted) const {
    std::vector<MessageId> ids;
    for (const Place& room : rooms_) {
      for (const Said& said : room.said) {
        if (room.shows(said, user.id) && !said.body.empty() && is_wanted(room, said)) {
          ids.push_back(said.id);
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
  void compare_found(const testing::User& user) {
    Reader& reader = world_.read();
    ASSERT_EQ(index_.follow(reader), SearchIndex::Progress::complete);
    for (const char* words : {"@ann", "@cy", "0", "1", "deleted"}) {
      EXPECT_EQ(
          in_all_pages(
              [&](const auto& page) { return index_.find(reader, user.id, *parse_search(words, 0), page); },
              [](const Hit& hit) { return hit.message.id; }),
          said_to(user, [words](const Place&, const Said& said) { return said.body == words; }));
    }
    EXPECT_EQ(
        in_all_pages([&](const auto& page) { return reader.messages_with_files(user.id, {.page = page}); },
                     &Message::id),
        said_to(user, [](const Place&, const Said& said) { return !said.file.is_none(); }));
    EXPECT_EQ(reader.profiles({user.id})->front().display_name, display_names_[user.id]);
    EXPECT_EQ(std::ranges::count(reader.people("1", {})->items, user.id, &Profile::account),
              display_names_[user.id] == "1");
    for (const Place& room : rooms_) {
      for (const Said& said : room.said) {
        const bool may_read = said.sender == user.id || (room.shows(said, user.id) && !said.body.empty());
        EXPECT_EQ(reader.file(user.id, said.file).has_value(),
                  may_read && !said.file.is_none() && !said.is_file_deleted);
      }
    }
  }

  void compare(const testing::User& user, const Place& room) {
    const auto view = world_.read().room(user.id, room.id, {});
    const auto page = world_.read().messages(user.id, {.conversation = room.id, .page = {.page_size = 500}});
    ASSERT_EQ(page.has_value(), room.seats.contains(user.id));
    ASSERT_EQ(view.has_value(), page || !room.is_closed);
    if (!page) {
      return;
    }
    std::vector<std::pair<std::string, Reactions>> wanted;
    std::pair<std::uint32_t, std::uint32_t> counts;
    for (const Said& said : room.said) {
      if (room.shows(said, user.id)) {
        wanted.emplace_back(said.body.empty() ? "(message deleted)" : said.body, said.reactions);
      }
      if (said.id > room.seats.at(user.id).read && said.sender != user.id) {
        counts = {counts.first + 1, counts.second + (said.mentioned == user.id ? 1 : 0)};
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
    EXPECT_EQ(view->room.member_count, room.seats.size());
    EXPECT_EQ(
        world_.ids(user, {.conversation = room.id, .newest_first = true, .pinned_only = true}),
        said_to(user, [&room](const Place& in, const Said& said) { return &in == &room && said.is_pinned; }));
  }

  testing::World world_;
  SearchIndex index_{""};
  std::map<AccountId, std::string> display_names_;
  std::mt19937_64 random_;
  std::vector<testing::User> users_;
  std::vector<Place> rooms_;
  std::map<AccountId, std::vector<Position>> told_;
  Position decided_at_;
  bool has_format_4_ = false;
};

TEST(ModelCheck, RoomsMatchTheModel) {
  for (std::uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RoomLife life(seed);
    for (int step = 1; step <= 400 && !HasFailure(); ++step) {
      life.step();
      if (step % 100 == 0) {
        life.compare();
      }
    }
  }
}

}  // namespace
}  // namespace parley::chat

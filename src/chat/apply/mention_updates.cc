#include "chat/apply/mention_updates.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "chat/apply/activity_items.h"
#include "chat/apply/row_budget.h"
#include "chat/apply/thread_followers.h"

namespace parley::chat {
namespace {

// Changing an activity item writes the item's row and the row with its account's counters.
constexpr std::size_t kRowsPerChangedItem = 2;
// Each time that a Sweep picks a room's next deferred change, it writes two rows: that change's row, and the
// row in the table `item_pace` that records which room was served last.
constexpr std::size_t kRowsPerRoomTurn = 2;

// Compares the addressees of a message before and after a send, edit or retraction, and updates their mention
// rows and activity items.
class AddresseeChange {
 public:
  AddresseeChange(Store& store, const FormatLimits& limits, const Addressees& before, const Addressees& after,
                  Position position)
      : store_(store),
        limits_(limits),
        before_(before),
        after_(after),
        position_(position),
        members_(store.rooms.member_list(after.message.conversation)),
        old_individuals_(before.individuals()),
        new_individuals_(after.individuals()) {}

  // Returns, in id order, the accounts in `audience` whose mention row or activity item must change.
  [[nodiscard]] std::vector<AccountId> affected(ChangeAudience audience) const {
    std::vector<AccountId> accounts;
    if (audience == ChangeAudience::individuals) {
      std::ranges::set_union(old_individuals_, new_individuals_, std::back_inserter(accounts));
    } else {
      for (const RoomMember& member : *members_) {
        if (!std::ranges::binary_search(old_individuals_, member.account) &&
            !std::ranges::binary_search(new_individuals_, member.account)) {
          accounts.push_back(member.account);
        }
      }
    }
    std::erase_if(accounts, [this](AccountId account) {
      const RoomMember* const member = find_member(account);
      return had_mention_row(account) == has_mention_row(account) &&
             (member == nullptr || before_.kind_for(*member) == after_.kind_for(*member));
    });
    return accounts;
  }

  // Returns how many activity items to count against a budget for each account in `audience`. In a thread,
  // each of the `individuals` counts twice, because a mention by name or with @here can also make the account
  // follow the thread, which creates a second item.
  [[nodiscard]] std::size_t items_per_account(ChangeAudience audience) const {
    return audience == ChangeAudience::individuals && !after_.thread.is_none() ? 2 : 1;
  }

  [[nodiscard]] bool is_member(AccountId account) const { return find_member(account) != nullptr; }

  void apply_to(AccountId account) {
    if (had_mention_row(account) && !has_mention_row(account)) {
      store_.mentions.erase(before_.message, account);
    } else if (!had_mention_row(account) && has_mention_row(account)) {
      store_.mentions.insert(after_.message, account, after_.sender);
    }
    if (const RoomMember* const member = find_member(account);
        member != nullptr && store_.format >= StateFormat::v5_activity) {
      update_item(*member);
    }
  }

  void defer(ChangeAudience audience) {
    store_.deferred_changes.put({.room = after_.message.conversation,
                                 .position = position_,
                                 .audience = audience,
                                 .message = after_.message.id,
                                 .old_quoted = before_.quoted,
                                 .new_quoted = after_.quoted,
                                 .old_mentions = before_.mentions.encode(),
                                 .new_mentions = after_.mentions.encode()});
  }

  void apply_or_defer(ChangeAudience audience, bool must_defer) {
    const std::vector<AccountId> accounts = affected(audience);
    if (accounts.empty()) {
      return;
    }
    if (store_.format >= StateFormat::v5_activity &&
        (must_defer ||
         !ActivityItems(store_, limits_).try_charge(accounts.size() * items_per_account(audience)))) {
      defer(audience);
      return;
    }
    for (const AccountId account : accounts) {
      apply_to(account);
    }
  }

 private:
  // Returns the account's entry in the room's member list. Returns nullptr if the account is not a member, or
  // if it joined after the send, edit or retraction, which can happen while the change is deferred.
  [[nodiscard]] const RoomMember* find_member(AccountId account) const {
    const RoomMember* const member = find_room_member(members_, account);
    return member != nullptr && member->joined_at < position_ ? member : nullptr;
  }

  // had_mention_row() returns whether the account has its own mention row before the change, and
  // has_mention_row() whether it has one after the change. A message with @all has only one row, for all
  // members. If such a message also mentions a member by name, that member gets no second row, because the
  // message would then count twice as an unread mention.
  [[nodiscard]] bool had_mention_row(AccountId account) const {
    return !before_.mentions.all && std::ranges::binary_search(old_individuals_, account);
  }
  [[nodiscard]] bool has_mention_row(AccountId account) const {
    return !after_.mentions.all && std::ranges::binary_search(new_individuals_, account);
  }

  void update_item(const RoomMember& member) {
    const auto old_kind = before_.kind_for(member);
    const auto new_kind = after_.kind_for(member);
    if (new_kind == old_kind) {
      return;
    }
    ActivityItems items(store_, limits_);
    const MembershipKey key = membership_key(after_.message.conversation, member);
    const bool is_stronger = new_kind && (!old_kind || *new_kind < *old_kind);
    if (const auto item = is_stronger ? std::nullopt : items.find(key, after_.message.id, false)) {
      new_kind ? items.set_kind(*item, *new_kind) : items.erase(*item);
    } else if (is_stronger || (new_kind == ActivityKind::all && !before_.mentions.all)) {
      items.put_unread(key, after_.message.id, *new_kind, position_);
    }
    if (new_kind == ActivityKind::mention && !after_.thread.is_none()) {
      // Make the mentioned member follow the thread, unless that member has unfollowed it. Treat the replies
      // before the mention as already read.
      const MessageId just_before(position_.value() - 1);
      ThreadFollowers followers(store_, limits_, after_.thread);
      if (const auto follower = followers.follow_automatically(key, just_before)) {
        followers.catch_up(*follower, just_before);
      }
    }
  }

  Store& store_;
  const FormatLimits& limits_;
  const Addressees& before_;
  const Addressees& after_;
  Position position_;
  RoomMemberList members_;
  std::vector<AccountId> old_individuals_;
  std::vector<AccountId> new_individuals_;
};

// Makes the thread of a deferred reply unread for the next batch of followers, and appends those followers to
// `changed`. Returns whether all followers have been handled.
bool notify_deferred_followers(Store& store, const FormatLimits& limits, DeferredChange& change,
                               std::size_t& budget, std::vector<AccountId>& changed) {
  // Each step changes an activity item and also writes the follower's row.
  constexpr std::size_t kRowsPerStep = kRowsPerChangedItem + 1;
  const MessageId thread = store.threads.thread_of(change.message);
  const std::size_t limit = affordable_steps(budget, kRowsPerStep);
  const auto rows = store.threads.read_followers(thread, change.cursor, limit);
  ThreadFollowers followers(store, limits, thread);
  for (const FollowerRow& follower : rows) {
    if (followers.catch_up(follower, MessageId(change.message.value() - 1))) {
      changed.push_back(follower.account);
    }
    change.cursor = follower.account;
  }
  budget = spend(budget, kRowsPerStep * rows.size());
  return rows.size() < limit;
}

// Applies a deferred change to the next batch of addressees (the members that the message mentions or
// quotes), and appends the affected members to `changed`. Returns true once no addressees remain.
bool update_deferred_addressees(Store& store, const FormatLimits& limits, DeferredChange& change,
                                std::size_t& budget, std::vector<AccountId>& changed) {
  const auto message = store.messages.find(change.message);
  const auto details = store.details.find(change.message);
  if (!message || !details) {
    throw_damaged("a deferred change refers to a missing message");
  }
  const Addressees before{message->location, message->sender, store.threads.thread_of(change.message),
                          StoredMentions::decode(change.old_mentions), change.old_quoted};
  Addressees after = before.cleared();
  // If the message has been retracted in the meantime, leave `after` without addressees. Any items created
  // here would only be erased again.
  if (!details->is_retracted) {
    after.mentions = StoredMentions::decode(change.new_mentions);
    after.quoted = change.new_quoted;
  }
  AddresseeChange difference(store, limits, before, after, change.position);
  const std::vector<AccountId> accounts = difference.affected(change.audience);
  const std::size_t cost = kRowsPerChangedItem * difference.items_per_account(change.audience);
  auto next = std::ranges::upper_bound(accounts, change.cursor);
  for (std::size_t steps = affordable_steps(budget, cost); steps > 0 && next != accounts.end();
       --steps, ++next) {
    difference.apply_to(*next);
    if (difference.is_member(*next)) {
      changed.push_back(*next);
    }
    change.cursor = *next;
    budget = spend(budget, cost);
  }
  return next == accounts.end();
}

}  // namespace

void update_addressees(Store& store, const FormatLimits& limits, const Addressees& before,
                       const Addressees& after, Position position) {
  // If an earlier change of this message is still deferred, defer this change too, so that both take effect
  // in order. A send, whose position equals the message's id, cannot have an earlier change, so the query is
  // skipped for it.
  const bool has_backlog =
      position.value() != after.message.id.value() && store.deferred_changes.has_change_of(after.message.id);
  AddresseeChange change(store, limits, before, after, position);
  change.apply_or_defer(ChangeAudience::individuals, has_backlog);
  if (before.mentions.all == after.mentions.all) {
    return;
  }
  if (after.mentions.all) {
    store.mentions.insert(after.message, AccountId(), after.sender);
  } else {
    store.mentions.erase(before.message, AccountId());
  }
  if (store.format >= StateFormat::v5_activity) {
    const bool is_large =
        store.rooms.find(after.message.conversation)->member_count > limits.max_members_notified_at_once;
    is_large ? change.defer(ChangeAudience::everyone_else)
             : change.apply_or_defer(ChangeAudience::everyone_else, has_backlog);
  }
}

EventRecord::LateActivityPayload apply_deferred_changes(Store& store, const FormatLimits& limits,
                                                        std::size_t budget) {
  DeferredChangeTable& table = store.deferred_changes;
  EventRecord::LateActivityPayload late;
  while (budget > 0 && !table.is_empty()) {
    ItemPace pace = table.pace();
    DeferredChange change =
        *table.first_after(pace.last_room).or_else([&] { return table.first_after(RoomId()); });
    pace.last_room = change.room;
    table.set_pace(pace);
    budget = spend(budget, kRowsPerRoomTurn);
    const std::size_t changed_before = late.accounts.size();
    const bool is_finished = change.audience == ChangeAudience::followers
                                 ? notify_deferred_followers(store, limits, change, budget, late.accounts)
                                 : update_deferred_addressees(store, limits, change, budget, late.accounts);
    is_finished ? table.erase(change) : table.put(change);
    if (late.accounts.size() > changed_before) {
      late.room = changed_before == 0 || late.room == change.room ? change.room : RoomId();
    }
  }
  std::ranges::sort(late.accounts);
  late.accounts.erase(std::ranges::unique(late.accounts).begin(), late.accounts.end());
  return late;
}

}  // namespace parley::chat

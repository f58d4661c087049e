#include "chat/query/delivery_scan.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "chat/query/delivery_rules.h"

namespace parley::chat {
namespace {

Notice notice_of_send(const MessageFacts& message) {
  return {.conversation = message.location.conversation,
          .topic = message.topic(),
          .first = message.position(),
          .last = message.position(),
          .first_unix_ms = message.sent_at_unix_ms,
          .last_unix_ms = message.sent_at_unix_ms,
          .newest = {message.location.id}};
}

// Holds the messages that one scan has found in one room, except for thread-only replies, and builds the
// notices for the members who are notified of all messages. All those members share one list, so the running
// time is roughly proportional to (messages + members) instead of (messages * members).
class RoomMessageList {
 public:
  // The messages must be added in order of id, and must outlive the list.
  void add(const MessageFacts& message) {
    messages_.push_back(&message);
    by_sender_[message.sender].push_back(message.position());
  }

  // Returns the notice for the messages that other accounts have sent since the member joined, if any.
  [[nodiscard]] std::optional<Notice> notice_for(const RoomMembership& member) const {
    auto oldest = std::ranges::upper_bound(messages_, member.joined_at, {}, &MessageFacts::position);
    auto count = messages_.end() - oldest;
    if (const auto own = by_sender_.find(member.account); own != by_sender_.end()) {
      count -= own->second.end() - std::ranges::upper_bound(own->second, member.joined_at);
    }
    if (count == 0) {
      return std::nullopt;
    }
    while ((*oldest)->sender == member.account) {
      ++oldest;
    }
    Notice notice = notice_of_send(**oldest);
    for (auto newer = messages_.end() - 1; newer != oldest && notice.count <= notice.newest.size(); --newer) {
      if ((*newer)->sender != member.account) {
        notice = merged(notice, notice_of_send(**newer));
      }
    }
    notice.count = static_cast<std::uint32_t>(count);
    return notice;
  }

 private:
  std::vector<const MessageFacts*> messages_;
  std::map<AccountId, std::vector<Position>> by_sender_;
};

// Collects the notices of one scan. The sends and edits must be added in order of position.
class NoticeCollector {
 public:
  // `hooks` are the hooks to collect for. `commands` are the messages whose text begins with a slash.
  NoticeCollector(Store& store, bool collects_pushes, std::vector<Hook> hooks,
                  std::vector<MessageId> commands)
      : store_(store),
        rules_(store),
        collects_pushes_(collects_pushes),
        hooks_(std::move(hooks)),
        commands_(std::move(commands)) {
    std::erase_if(hooks_, [this](const Hook& hook) { return !rules_.is_working(hook); });
  }

  // `message` must outlive the collector.
  void add_send(const MessageFacts& message) {
    if (message.is_imported) {
      return;
    }
    if (collects_pushes_ && !message.is_retracted) {
      message.is_in_room() ? add_room_pushes(message) : add_direct_push(message);
    }
    add_calls(message);
  }
  void add_edit(const DeliveryQueries::Edit& edit);

  // Returns how many (message, account) and (message, hook) pairs have been examined so far. This number
  // measures the scan's work, and is limited by ScanLimits::max_pairs.
  [[nodiscard]] std::size_t pair_count() const { return pair_count_; }
  // Returns the notices in order of their first position.
  [[nodiscard]] std::vector<AddressedNotice> finish();

 private:
  using Member = DeliveryRules::Member;
  struct RoomScan {
    std::vector<Member> wanting_all;  // The subscribed members who are notified of all messages.
    RoomMessageList messages;
  };

  void add_direct_push(const MessageFacts& message);
  void add_room_pushes(const MessageFacts& message);
  void add_calls(const MessageFacts& message);
  void add_push(AccountId account, const Notice& notice);
  [[nodiscard]] RoomScan& room_scan(RoomId room);
  [[nodiscard]] bool has_subscription(AccountId account);
  [[nodiscard]] const std::vector<Member>& subscribed_members(RoomId room);
  // Returns those of `accounts` that are members of the room and have a subscription, each of them once.
  [[nodiscard]] std::vector<Member> subscribed_among(RoomId room, std::vector<AccountId> accounts);
  // Returns the subscribed members who might be addressees of the message or followers of its thread.
  [[nodiscard]] std::vector<Member> candidates_for(const MessageFacts& message);

  Store& store_;
  DeliveryRules rules_;
  bool collects_pushes_;
  std::vector<Hook> hooks_;
  std::vector<MessageId> commands_;
  std::size_t pair_count_ = 0;

  std::map<AccountId, bool> has_subscription_;
  std::map<RoomId, std::vector<Member>> subscribed_members_;
  std::map<MessageId, std::vector<AccountId>> subscribed_followers_;

  std::map<RoomId, RoomScan> rooms_;
  // The push notices collected so far, by account and by the notice's `conversation`, `topic` and `is_edit`.
  // This map leaves out one case: a new message that is shown in a room, for a member who is notified of all
  // messages (RoomScan::wanting_all). Such messages are collected in `rooms_`, and finish() builds their
  // notices from there.
  std::map<std::tuple<AccountId, ConversationId, MessageId, bool>, Notice> pushes_;
  std::vector<AddressedNotice> calls_;
};

bool NoticeCollector::has_subscription(AccountId account) {
  return find_or_look_up(has_subscription_, account,
                         [&] { return store_.delivery.has_subscription(account); });
}

const std::vector<DeliveryRules::Member>& NoticeCollector::subscribed_members(RoomId room) {
  return find_or_look_up(subscribed_members_, room, [&] { return store_.delivery.subscribed_members(room); });
}

std::vector<DeliveryRules::Member> NoticeCollector::subscribed_among(RoomId room,
                                                                     std::vector<AccountId> accounts) {
  std::ranges::sort(accounts);
  accounts.erase(std::ranges::unique(accounts).begin(), accounts.end());
  pair_count_ += accounts.size();
  std::vector<Member> members;
  for (const AccountId account : accounts) {
    if (has_subscription(account)) {
      if (const std::optional<Member>& member = rules_.find_member(room, account)) {
        members.push_back(*member);
      }
    }
  }
  return members;
}

std::vector<DeliveryRules::Member> NoticeCollector::candidates_for(const MessageFacts& message) {
  const RoomId room = message.location.conversation;
  if (message.mentions.all) {
    pair_count_ += subscribed_members(room).size();
    return subscribed_members(room);
  }
  std::vector<AccountId> accounts = message.mentions.accounts();
  if (!message.quoted.is_none()) {
    accounts.push_back(message.quoted);
  }
  if (!message.thread.is_none()) {
    const std::vector<AccountId>& followers = find_or_look_up(subscribed_followers_, message.thread, [&] {
      return store_.delivery.subscribed_followers(message.thread);
    });
    accounts.insert(accounts.end(), followers.begin(), followers.end());
  }
  return subscribed_among(room, std::move(accounts));
}

NoticeCollector::RoomScan& NoticeCollector::room_scan(RoomId room) {
  const auto [found, is_new] = rooms_.try_emplace(room);
  std::vector<Member>& members = found->second.wanting_all;
  if (is_new) {
    // In a group, a member who has chosen no notification level is also notified of all messages. The query
    // for the level "all" would miss such a member, so load all subscribed members instead. That is cheap,
    // because a group is small.
    const auto stored = store_.rooms.find(room);
    members = stored && stored->is_group() ? subscribed_members(room)
                                           : store_.delivery.subscribed_members_with_level_all(room);
    pair_count_ += members.size();
    std::erase_if(members, [this](const Member& member) { return !rules_.wants_all_messages(member); });
  }
  return found->second;
}

void NoticeCollector::add_push(AccountId account, const Notice& notice) {
  const auto [found, is_new] =
      pushes_.try_emplace({account, notice.conversation, notice.topic, notice.is_edit}, notice);
  if (!is_new) {
    found->second = merged(found->second, notice);
  }
}

void NoticeCollector::add_direct_push(const MessageFacts& message) {
  const auto pair = store_.conversations.members(message.location.conversation);
  if (!pair) {
    return;
  }
  const AccountId recipient = recipient_in(*pair, message.location.lane);
  ++pair_count_;
  if (has_subscription(recipient) && rules_.direct_message_notifies(message, recipient)) {
    add_push(recipient, notice_of_send(message));
  }
}

void NoticeCollector::add_room_pushes(const MessageFacts& message) {
  const bool is_shown_in_room = !is_thread_only(message.location.lane);
  if (is_shown_in_room) {
    if (RoomScan& room = room_scan(message.location.conversation); !room.wanting_all.empty()) {
      room.messages.add(message);
    }
  }
  for (const Member& member : candidates_for(message)) {
    const bool is_covered_by_list = is_shown_in_room && rules_.wants_all_messages(member);
    if (!is_covered_by_list && rules_.room_message_notifies(message, member)) {
      add_push(member.membership.account, notice_of_send(message));
    }
  }
}

void NoticeCollector::add_edit(const DeliveryQueries::Edit& edit) {
  const auto message = collects_pushes_ ? find_facts(store_, edit.message) : std::nullopt;
  if (!message || !message->is_in_room()) {
    return;
  }
  const RoomId room = message->location.conversation;
  const bool adds_all = message->mentions.all && message->mentions.all_added_at == edit.position;
  const std::vector<Member> candidates =
      adds_all ? candidates_for(*message) : subscribed_among(room, message->mentions.accounts());
  for (const Member& member : candidates) {
    if (rules_.edit_notifies(*message, member, edit.position, edit.position)) {
      // The notice needs the time of this edit, but the state has only the time of the message's latest edit.
      // Use the time of the latest edit, because this edit is almost always the latest one.
      add_push(member.membership.account, {.conversation = room,
                                           .topic = edit.message,
                                           .is_edit = true,
                                           .first = edit.position,
                                           .last = edit.position,
                                           .first_unix_ms = message->edited_at_unix_ms,
                                           .last_unix_ms = message->edited_at_unix_ms,
                                           .newest = {edit.message}});
    }
  }
}

void NoticeCollector::add_calls(const MessageFacts& message) {
  pair_count_ += hooks_.size();
  const auto row = std::ranges::binary_search(commands_, message.location.id)
                       ? store_.messages.find(message.location.id)
                       : std::nullopt;
  for (const Hook& hook : hooks_) {
    const bool fits_text =
        hook.kind != HookKind::command || (row && command_arguments(row->body, hook.command));
    if (fits_text && rules_.triggers(message, hook)) {
      calls_.push_back({.hook = hook.id, .notice = notice_of_send(message)});
    }
  }
}

std::vector<AddressedNotice> NoticeCollector::finish() {
  std::vector<AddressedNotice> notices = std::move(calls_);
  for (const auto& [key, notice] : pushes_) {
    notices.push_back({.account = std::get<AccountId>(key), .notice = notice});
  }
  for (const auto& [id, room] : rooms_) {
    for (const Member& member : room.wanting_all) {
      if (const auto notice = room.messages.notice_for(member.membership)) {
        notices.push_back({.account = member.membership.account, .notice = *notice});
      }
    }
  }
  std::ranges::sort(notices, {}, [](const AddressedNotice& addressed) {
    return std::tuple(addressed.notice.first.value(), addressed.account.value(), addressed.hook.value());
  });
  return notices;
}

// Measures the wall time between the earliest and the latest message of one scan. It tracks the lowest and
// the highest time instead of the first and the last, because the wall clock can go back when the leader
// changes.
class SendTimeSpan {
 public:
  // Adds the time, and returns the difference between the highest and the lowest time so far.
  std::int64_t add(std::int64_t unix_ms) {
    lowest_ms_ = std::min(lowest_ms_, unix_ms);
    highest_ms_ = std::max(highest_ms_, unix_ms);
    return highest_ms_ - lowest_ms_;
  }

 private:
  std::int64_t lowest_ms_ = std::numeric_limits<std::int64_t>::max();
  std::int64_t highest_ms_ = std::numeric_limits<std::int64_t>::min();
};

// Examines the sends and edits in (after, result.through]. Fills in `result.notices` and
// `result.message_count`, and lowers `result.through` if the scan reaches a limit.
void collect_notices(Store& store, Position after, const ScanLimits& limits, ScanResult& result) {
  // Read one row more than the limit allows. The position of the extra row shows where the next scan must
  // begin.
  const std::size_t max_messages = std::max<std::size_t>(limits.max_messages, 1);
  const auto sends = load_facts(store, store.delivery.sends(after, result.through, max_messages + 1));
  const auto edits = store.delivery.edits(after, result.through, max_messages + 1);
  if (sends.empty() && edits.empty()) {
    return;
  }
  std::vector<Hook> hooks = store.delivery.calling_hooks(kNoRowLimit);
  std::vector<MessageId> commands;
  if (!sends.empty() && std::ranges::find(hooks, HookKind::command, &Hook::kind) != hooks.end()) {
    commands = store.delivery.messages_beginning_with_slash(after, sends.back().position());
  }
  const bool collects_pushes =
      store.integration_settings.get().is_push_enabled && !store.delivery.subscribers(1).empty();
  NoticeCollector collector(store, collects_pushes, std::move(hooks), std::move(commands));
  SendTimeSpan time_span;
  auto send = sends.begin();
  auto edit = edits.begin();
  while (send != sends.end() || edit != edits.end()) {
    const bool is_send = edit == edits.end() || (send != sends.end() && send->position() < edit->position);
    const bool is_too_late =
        is_send && !send->is_imported && time_span.add(send->sent_at_unix_ms) > limits.max_time_span_ms;
    if (result.message_count > 0 &&
        (is_too_late || result.message_count == max_messages || collector.pair_count() >= limits.max_pairs)) {
      result.through = Position((is_send ? send->position() : edit->position).value() - 1);
      break;
    }
    is_send ? collector.add_send(*send++) : collector.add_edit(*edit++);
    ++result.message_count;
  }
  result.notices = collector.finish();
}

std::string origin_of_url(const std::string& url) {
  const std::size_t host = url.find_first_not_of('/', url.find('/'));
  return url.substr(0, url.find_first_of("/?#", host));
}

// Returns the first `limit` subscriptions and the first `limit` hooks that make calls, in order of id.
std::vector<Receiver> list_receivers(Store& store, std::size_t limit) {
  std::vector<Receiver> receivers;
  for (const DeliveryQueries::Subscriber& row : store.delivery.subscribers(limit)) {
    receivers.push_back({row.id, row.version, ReceiverKind::push, row.account, origin_of_url(row.endpoint)});
  }
  for (const Hook& hook : store.delivery.calling_hooks(limit)) {
    receivers.push_back({hook.id, hook.version, ReceiverKind::hook, hook.bot, origin_of_url(hook.url)});
  }
  std::ranges::sort(receivers, {}, &Receiver::id);
  return receivers;
}

}  // namespace

ScanResult scan_for_delivery(Store& store, const ScanRequest& request) {
  const Position applied = store.state_row.applied;
  ScanResult result{.after = request.after,
                    .through = std::max(request.after, std::min(request.until.value_or(applied), applied)),
                    .applied = applied,
                    .receivers_version = store.integration_settings.receivers_version()};
  if (request.known_receivers_version != result.receivers_version) {
    result.receivers = list_receivers(store, kNoRowLimit);
  }
  // A receiver gets only the sends and edits that were made after it was created. Its id is the position that
  // created it, so the scan can skip all positions up to the id of the oldest receiver.
  if (const std::vector<Receiver> oldest = list_receivers(store, 1); !oldest.empty()) {
    const Position after = std::max(request.after, Position(oldest.front().id.value()));
    collect_notices(store, after, request.limits, result);
  }
  return result;
}

}  // namespace parley::chat

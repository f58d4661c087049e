// Reader's queries about rooms, room members and profiles.
#include <algorithm>
#include <span>

#include "base/limits.h"
#include "chat/model/text_normalization.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

bool may_look_up(Store& store, RoomId room, AccountId caller) {
  return caller.is_none() ? store.rooms.find(room) != nullptr && !store.erasures.is_deleted(room)
                          : !is_room_hidden_from(store, room, caller);
}

RoomId find_room_by_key(Store& store, AccountId caller, const std::string& key, bool match_former_name) {
  const RoomId current = store.rooms.find_by_key_for(key, caller);
  if (match_former_name && !may_look_up(store, current, caller)) {
    for (const RoomId former : store.rooms.find_by_former_key(key)) {
      if (may_look_up(store, former, caller)) {
        return former;
      }
    }
  }
  return current;
}

}  // namespace

RoomView Reader::State::room_view(RoomId id, AccountId viewer, const RoomOptions& options) {
  RoomView view{id, *store.rooms.find(id), store.rooms.find_membership(id, viewer)};
  view.picture = store.files.picture_of(holder(id));
  if (!view.membership) {
    return view;
  }
  RoomMembership& membership = *view.membership;
  membership.is_owner = has_owner_rights(store, membership);
  MessageId newest;
  std::span<const MessageSender> in_room;
  std::span<const MessageSender> in_threads;
  for (const Lane lane : room_lanes(options.hide_thread_replies)) {
    const MessageId last = store.messages.last_below(id, lane, kMaxMessageId).value_or(MessageId());
    newest = std::max(newest, last);
    // The messages of a running import do not count as unread. The import advances the read position when it
    // ends.
    if (last > membership.read_up_to && !store.imports.is_locked(id)) {
      RoomUnreadCounter& counter = lane == kThreadLane ? unread_in_threads : unread_in_rooms;
      counter.set_erasure_version(store.erasures.version());
      (lane == kThreadLane ? in_threads : in_room) = counter.unread(store.messages, membership, last);
      view.mention_count += store.mentions.count_unread(membership, lane);
    }
  }
  view.unread_count = RoomUnreadCounter::count(viewer, in_room, in_threads);
  view.mention_count = std::min<std::uint32_t>(view.mention_count, base::kMaxUnreadCounted);
  if (newest > membership.visible_after) {
    view.last_message = quote_of(store, newest);
  }
  view.activity_count = store.activity.count_unread(membership_key(membership));
  return view;
}

base::Result<RoomView> Reader::room(AccountId caller, RoomId id, const std::string& key,
                                    const RoomOptions& options) {
  return state_->query([&]() -> base::Result<RoomView> {
    Store& store = state_->store;
    id = id.is_none() ? find_room_by_key(store, caller, key, options.match_former_name) : id;
    if (!may_look_up(store, id, caller)) {
      return std::unexpected(error_of(Verdict::no_such_room));
    }
    return state_->room_view(id, caller, options);
  });
}

base::Result<Page<RoomView>> Reader::rooms(AccountId caller, bool joined_only, const PageRequest& page,
                                           const RoomOptions& options) {
  const std::string query_name = (joined_only ? "rooms of " : "rooms for ") + std::to_string(caller.value());
  return state_->paged<RoomView>(query_name, page, &RoomView::id, [&](RoomId last, std::size_t limit) {
    Store& store = state_->store;
    std::vector<RoomView> views;
    const auto add = [&](RoomId id) { views.push_back(state_->room_view(id, caller, options)); };
    if (joined_only || store.is_bot(caller)) {
      std::ranges::for_each(store.rooms.memberships_of(caller, last, limit), add, &RoomMembership::room);
    } else {
      std::ranges::for_each(store.rooms.visible_to(caller, last, limit), add);
    }
    return views;
  });
}

base::Result<Page<MemberView>> Reader::members(AccountId caller, RoomId room, const PageRequest& page) {
  return state_->query([&]() -> base::Result<Page<MemberView>> {
    Store& store = state_->store;
    if (is_room_hidden_from(store, room, caller)) {
      return std::unexpected(error_of(Verdict::no_such_room));
    }
    return state_->paged<MemberView>(
        "members " + std::to_string(room.value()), page, &MemberView::account,
        [&](AccountId last, std::size_t limit) {
          std::vector<MemberView> views;
          for (const RoomMembership& membership : store.rooms.memberships_in(room, last, limit)) {
            views.push_back({membership.account, profile_of(store, membership.account), membership.is_owner});
          }
          return views;
        });
  });
}

base::Result<std::vector<AccountId>> Reader::conversation_members(AccountId caller, ConversationId id) {
  return state_->query([&]() -> base::Result<std::vector<AccountId>> {
    Store& store = state_->store;
    if (!is_in_conversation(store, caller, id)) {
      return std::unexpected(conversation_not_found());
    }
    if (const auto pair = store.conversations.members(id)) {
      return pair->is_self() ? std::vector{caller} : std::vector{pair->low, pair->high};
    }
    const RoomMemberList members = store.rooms.member_list(id);
    std::vector<AccountId> accounts;
    for (const RoomMember& member : *members) {
      accounts.push_back(member.account);
    }
    return accounts;
  });
}

base::Result<std::vector<Profile>> Reader::profiles(const std::vector<AccountId>& accounts) {
  return state_->query([&]() -> base::Result<std::vector<Profile>> {
    std::vector<Profile> found;
    for (const AccountId account : accounts) {
      if (state_->store.accounts.find(account)) {
        found.push_back(profile_of(state_->store, account));
      }
    }
    return found;
  });
}

base::Result<Page<Profile>> Reader::search_profiles(std::string_view search_text, const PageRequest& page) {
  const std::string key = display_name_key(search_text);
  return state_->paged<Profile>(
      "people " + key, page, &Profile::account, [&](AccountId last, std::size_t limit) {
        std::vector<Profile> found;
        for (const AccountId account : state_->store.profiles.matching(key, last, limit)) {
          found.push_back(profile_of(state_->store, account));
        }
        return found;
      });
}

}  // namespace parley::chat

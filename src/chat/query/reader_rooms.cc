// Reader's queries about rooms, room members and profiles.
#include "chat/model/text_normalization.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

RoomView make_room_view(Store& store, UnreadCounter& unread, const Room& room, AccountId viewer) {
  RoomView view{room.id, room, store.rooms.find_membership(room.id, viewer)};
  view.picture = store.files.picture_of(holder(room.id));
  if (!view.membership) {
    return view;
  }
  view.membership->is_owner = has_owner_rights(store, *view.membership);
  const auto last = store.messages.last_below(room.id, kRoomLane, kMaxMessageId);
  if (last > view.membership->visible_after) {
    view.last_message = quote_of(store, *last);
  }
  if (last > view.membership->read_up_to) {
    view.unread_count = unread.count(store.messages, *view.membership, *last);
    view.mention_count = store.rooms.count_mentions(*view.membership);
  }
  return view;
}

}  // namespace

base::Result<RoomView> Reader::room(AccountId caller, RoomId id, const std::string& key) {
  return state_->query([&]() -> base::Result<RoomView> {
    Store& store = state_->store;
    id = id.is_none() ? store.rooms.find_by_key(key) : id;
    if (is_room_hidden_from(store, id, caller)) {
      return std::unexpected(error_of(Verdict::no_such_room));
    }
    return make_room_view(store, state_->unread, *store.rooms.find(id), caller);
  });
}

base::Result<Page<RoomView>> Reader::rooms(AccountId caller, bool joined_only, const PageRequest& page) {
  const std::string query_name = (joined_only ? "rooms of " : "rooms for ") + std::to_string(caller.value());
  return state_->paged<RoomView>(query_name, page, &RoomView::id, [&](RoomId last, std::size_t limit) {
    Store& store = state_->store;
    std::vector<RoomView> views;
    const auto add = [&](RoomId id) {
      views.push_back(make_room_view(store, state_->unread, *store.rooms.find(id), caller));
    };
    if (joined_only) {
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

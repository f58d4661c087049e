#include "chat/apply/addressees.h"

#include <algorithm>
#include <string>

#include "base/limits.h"
#include "chat/model/account_names.h"
#include "chat/tables/visibility_and_views.h"

namespace parley::chat {
namespace {

bool lists_account(const std::vector<AccountId>& accounts, AccountId account) {
  return std::ranges::find(accounts, account) != accounts.end();
}

// Removes trailing punctuation, which may belong to the sentence and not to the name, as in "Ask @ann."
std::string without_punctuation(const std::string& typed) {
  return typed.substr(0, typed.find_last_not_of("._-") + 1);
}

bool may_mention_all(Store& store, const Addressees& message) {
  const RoomId room = message.message.conversation;
  // Except in a group, a person needs an owner's rights to use @all. A bot cannot own a room. It may use @all
  // anyway, because an admin has chosen the bot's rooms, and an alert may have to reach every member.
  return store.rooms.find(room)->is_group() || store.is_bot(message.sender) ||
         has_owner_rights(store, *store.rooms.find_membership(room, message.sender));
}

// Returns the first `limit` distinct candidates that are members of the room, can see the message and did not
// send it.
std::vector<AccountId> mentionable(Store& store, const Addressees& message,
                                   const std::vector<AccountId>& candidates, std::size_t limit) {
  const RoomMemberList members = store.rooms.member_list(message.message.conversation);
  std::vector<AccountId> accounts;
  for (const AccountId account : candidates) {
    const RoomMember* const member = find_room_member(members, account);
    if (accounts.size() < limit && member != nullptr && message.message.id > member->visible_after &&
        account != message.sender && !lists_account(accounts, account)) {
      accounts.push_back(account);
    }
  }
  return accounts;
}

std::vector<AccountId> look_up_names(Store& store, const Addressees& message,
                                     const std::vector<std::string>& names) {
  std::vector<AccountId> candidates;
  for (const std::string& typed : names) {
    if (const auto account = store.accounts.find_alive(typed).or_else(
            [&] { return store.accounts.find_alive(without_punctuation(typed)); })) {
      candidates.push_back(account->id);
    }
  }
  return mentionable(store, message, candidates, base::kMaxMentions);
}

}  // namespace

std::optional<ActivityKind> Addressees::kind_for(const RoomMember& member) const {
  if (member.account == sender || message.id <= member.visible_after) {
    return std::nullopt;
  }
  if (lists_account(mentions.named, member.account) ||
      (mentions.here && lists_account(*mentions.here, member.account))) {
    return ActivityKind::mention;
  }
  if (member.account == quoted) {
    return ActivityKind::reply;
  }
  return mentions.all && member.joined_at < all_position() ? std::optional(ActivityKind::all) : std::nullopt;
}

std::vector<AccountId> Addressees::individuals() const {
  std::vector<AccountId> accounts = mentions.accounts();
  if (!quoted.is_none() && quoted != sender && !lists_account(accounts, quoted)) {
    accounts.push_back(quoted);
  }
  std::ranges::sort(accounts);
  return accounts;
}

Position Addressees::all_position() const {
  return mentions.all_added_at.is_none() ? Position(message.id.value()) : mentions.all_added_at;
}

Addressees addressees_of(Store& store, const MessageRow& message, const MessageDetailRow& details) {
  Addressees addressees{message.location, message.sender, store.threads.thread_of(message.location.id)};
  if (details.is_retracted) {
    return addressees;
  }
  addressees.mentions = StoredMentions::decode(details.mentioned);
  if (const auto quoted = details.reply_to.is_none() ? std::nullopt : store.messages.find(details.reply_to)) {
    addressees.quoted = quoted->sender;
  } else if (!details.reply_to.is_none() && !message.is_imported()) {
    // The quoted message was erased, so find its author from this message's activity items or mention rows.
    addressees.quoted = store.activity.quoted_by(message.location.id);
    if (addressees.quoted.is_none()) {
      addressees.quoted = store.mentions.find_other(message.location, addressees.mentions.accounts());
    }
  }
  return addressees;
}

StoredMentions resolve_mentions(Store& store, const Addressees& before, const Mentions& found,
                                Position position) {
  StoredMentions mentions;
  std::vector<std::string> names = found.names;
  if (found.all && before.mentions.all) {
    mentions.all = true;
    mentions.all_added_at = before.mentions.all_added_at;
  } else if (found.all && may_mention_all(store, before)) {
    mentions.all = true;
    mentions.all_added_at = position.value() == before.message.id.value() ? Position() : position;
  } else if (found.all) {
    names.emplace_back("all");
  }
  if (found.here && before.mentions.here) {
    // Keep the members that @here originally mentioned, so that an edit does not notify members who have come
    // online since.
    mentions.here = before.mentions.here;
  } else if (found.here && !store.accounts.find_alive("here")) {
    mentions.here = mentionable(store, before, found.online, kMaxHereMentions);
  } else if (found.here) {
    names.emplace_back("here");
  }
  mentions.named = look_up_names(store, before, names);
  return mentions;
}

StoredMentions resolve_mentions_in_body(Store& store, const Addressees& before, std::string_view body) {
  const std::vector<std::string> names = find_mentions(body);
  if (names.empty()) {
    return {};
  }
  const auto is_all = [](const std::string& typed) { return without_punctuation(typed) == "all"; };
  if (std::ranges::any_of(names, is_all) && may_mention_all(store, before)) {
    return {.all = true};
  }
  return {.named = look_up_names(store, before, names)};
}

}  // namespace parley::chat

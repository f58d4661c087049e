// Reader's query that lists an account's direct conversations.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/little_endian.h"
#include "chat/model/byte_encoding.h"
#include "chat/model/request_validation.h"
#include "chat/query/direct_unread_counts.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

constexpr std::size_t kRowOverheadBytes = 64;

std::optional<MessageId> last_visible_message(Store& store, AccountId caller,
                                              const DirectConversationRow& member, MessageId below) {
  std::optional<MessageId> last;
  for (const Lane lane : visible_lanes(store, caller, member)) {
    const auto id = store.messages.last_below(member.conversation, lane, below);
    if (id && (!last || *last < *id)) {
      last = id;
    }
  }
  return last;
}

// The place at which the next page of conversations starts. Conversations are ordered by the last message
// that they had at `as_of`, the log position at which the first page was read. So a conversation that gets a
// new message during the paging still appears on exactly one page. If its last message is deleted, however,
// it moves further down the list and can appear a second time. Clients recognize such a duplicate by its id.
struct ConversationCursor {
  Position as_of;
  MessageId below = kMaxMessageId;
};

std::optional<ConversationCursor> parse_cursor(const std::optional<std::string>& bytes) {
  if (!bytes) {
    return std::nullopt;
  }
  ByteReader in(*bytes);
  ConversationCursor cursor;
  cursor.as_of = Position(in.take<std::uint64_t>());
  cursor.below = MessageId(in.take<std::uint64_t>());
  return in.failed() || !in.rest().empty() ? std::nullopt : std::optional(cursor);
}

struct Candidate {
  MessageId last;
  DirectConversationRow member;
};

std::vector<Candidate> candidates(Store& store, AccountId caller, const ConversationCursor& cursor) {
  std::vector<Candidate> found;
  const MessageId as_of(cursor.as_of.value() + 1);
  for (const DirectConversationRow& member : store.conversations.of_account(caller, {}, kNoRowLimit)) {
    const auto last = last_visible_message(store, caller, member, as_of);
    if (last && *last < cursor.below) {
      found.push_back({.last = *last, .member = member});
    }
  }
  std::ranges::sort(found, std::greater{}, &Candidate::last);
  return found;
}

ConversationSummary summarize_conversation(Store& store, AccountId caller,
                                           const DirectConversationRow& member) {
  ConversationSummary row;
  row.id = member.conversation;
  if (const auto peer = store.accounts.find(member.peer)) {
    row.peer_name = peer->name;
    row.is_peer_deleted = !peer->alive;
  }
  const auto last = last_visible_message(store, caller, member, kMaxMessageId);
  const auto message = last ? store.messages.find(*last) : std::nullopt;
  if (!message) {
    throw_damaged("an index entry refers to a missing message");
  }
  row.last_message = to_message(store, *message, caller);
  row.unread_count = count_direct_unread(store, caller, member);
  return row;
}

}  // namespace

base::Result<Page<ConversationSummary>> Reader::conversations(AccountId caller, const PageRequest& page) {
  return state_->query([&]() -> base::Result<Page<ConversationSummary>> {
    Store& store = state_->store;
    const auto page_size = check_page_size(page.page_size);
    if (!page_size) {
      return std::unexpected(page_size.error());
    }
    std::string query = "conversations";
    base::append_le(query, caller.value());
    const PageScope scope = state_->scope(std::move(query));
    ConversationCursor cursor{.as_of = store.state_row.applied};
    if (!page.page_token.empty()) {
      const auto parsed = parse_cursor(decode_page_token(scope, page.page_token));
      if (!parsed) {
        return std::unexpected(bad_page_token());
      }
      cursor = *parsed;
    }
    Page<ConversationSummary> rows;
    std::size_t size_bytes = 0;
    for (const Candidate& candidate : candidates(store, caller, cursor)) {
      if (rows.items.size() == static_cast<std::size_t>(*page_size) || size_bytes >= base::kMaxPageBytes) {
        std::string last;
        base::append_le(last, cursor.as_of.value());
        base::append_le(last, cursor.below.value());
        rows.next_page_token = make_page_token(scope, last);
        return rows;
      }
      rows.items.push_back(summarize_conversation(store, caller, candidate.member));
      size_bytes += kRowOverheadBytes + rows.items.back().last_message.size_bytes();
      cursor.below = candidate.last;
    }
    return rows;
  });
}

}  // namespace parley::chat

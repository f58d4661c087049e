// The private members of Reader, and the helpers that its queries in the reader_*.cc files share. Private to
// src/chat.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/ensure.h"
#include "base/little_endian.h"
#include "chat/model/change_journal.h"
#include "chat/model/errors.h"
#include "chat/model/format_limits.h"
#include "chat/model/request_validation.h"
#include "chat/query/encoded_message_cache.h"
#include "chat/query/page_token.h"
#include "chat/query/reader.h"
#include "chat/query/room_unread_counter.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/store.h"
#include "chat/tables/visibility_and_views.h"

namespace parley::chat {

struct Reader::State {
  // Enough for the accounts in one page of results, and for the sessions of the people who are active.
  static constexpr std::size_t kCacheRows = 4'000;

  State(std::unique_ptr<SQLite::Database> opened, const FormatLimits& format_limits,
        std::shared_ptr<const ChangeJournal> change_journal);

  // Reads the applied position and the other metadata (StateRow) of a new read snapshot. Then updates or
  // discards the cached rows that have changed since the previous snapshot.
  void load_snapshot();
  void apply_to_caches(const CommitChanges& commit);
  void clear_caches();
  [[nodiscard]] bool has_snapshot() const;

  // Runs `run` in the current read snapshot, and converts its exceptions to a STATE_UNREADABLE error.
  template <class Query>
  auto query(Query run) -> decltype(run()) {
    base::ensure(has_begun, "a query must run between begin() and end()");
    // Without a snapshot, each statement would see the newest commit, while the caches describe an older one.
    if (!has_snapshot()) {
      return std::unexpected(state_unreadable("an earlier query in the same read snapshot has failed"));
    }
    try {
      return run();
    } catch (const SQLite::Exception& exception) {
      return std::unexpected(state_unreadable(to_failure(exception).error.what));
    } catch (const StateException& exception) {
      return std::unexpected(state_unreadable(exception.error.what));
    }
  }

  // Runs a query for one page of items that are ordered by their id field `key`. `query_name` identifies the
  // query in its page tokens. `fetch(last, limit)` must return at most `limit` items that follow the id
  // `last`, which is none for the first page.
  template <class Item, class Key>
  base::Result<Page<Item>> paged(std::string query_name, const PageRequest& request, Key Item::* key,
                                 auto fetch) {
    return query([&]() -> base::Result<Page<Item>> {
      const auto size = check_page_size(request.page_size);
      if (!size) {
        return std::unexpected(size.error());
      }
      const PageScope page_scope = scope(std::move(query_name));
      const auto last = decode_id_page_token(page_scope, request.page_token);
      if (!last) {
        return std::unexpected(bad_page_token());
      }
      Page<Item> page{.items = fetch(Key(*last), static_cast<std::size_t>(*size) + 1)};
      if (std::ssize(page.items) > *size) {
        page.items.pop_back();
        page.next_page_token = make_id_page_token(page_scope, (page.items.back().*key).value());
      }
      return page;
    });
  }

  // Selects one page of messages, and calls `take(id)` for each. `take` must collect the message and return
  // the message's size in bytes. Because `take` collects the messages, this function leaves the returned
  // page's `items` empty. Defined in reader_messages.cc.
  template <class Take>
  base::Result<MessagePage> list_messages(AccountId caller, const MessageQuery& request, Take take);

  [[nodiscard]] std::int64_t now_ms() const { return store.state_row.timestamp.cluster_time_ms; }

  [[nodiscard]] PageScope scope(std::string query) const {
    return {.key = derive_token_key(store.state_row.seed),
            .cluster_id = store.state_row.cluster_id,
            .query = std::move(query)};
  }

  [[nodiscard]] RoomView room_view(RoomId id, AccountId viewer, const RoomOptions& options);

  std::unique_ptr<SQLite::Database> db;
  FormatLimits limits;
  Store store;
  PreparedStatement begin_transaction{*db, "BEGIN"};
  std::shared_ptr<const ChangeJournal> journal;  // May be null.
  EncodedMessageCache encoded_messages;
  // The position of the state for which the caches are valid. It is nullopt while they are invalid.
  std::optional<Position> cached_at;
  RoomUnreadCounter unread_in_rooms{kRoomLane};
  RoomUnreadCounter unread_in_threads{kThreadLane};
  bool has_begun = false;  // True between begin() and end(), even if SQLite has ended the snapshot early.
};

}  // namespace parley::chat

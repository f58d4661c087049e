// Private to chat: what a Reader is made of.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/ensure.h"
#include "base/little_endian.h"
#include "chat/errors.h"
#include "chat/format_limits.h"
#include "chat/page_token.h"
#include "chat/reader.h"
#include "chat/sqlite.h"
#include "chat/store.h"
#include "chat/unread_counter.h"
#include "chat/validate.h"
#include "chat/views.h"

namespace parley::chat {

struct Reader::State {
  // Enough for the accounts in one page of results. Cached rows last for one snapshot only.
  static constexpr std::size_t kCacheRows = 2'000;

  State(std::unique_ptr<SQLite::Database> opened, const FormatLimits& with)
      : db(std::move(opened)), limits(with), store(*db, kCacheRows) {}

  // A query inside the snapshot; what SQLite throws becomes an error of this node.
  template <class Query>
  auto query(Query run) -> decltype(run()) {
    base::ensure(in_snapshot, "a query runs between begin() and end()");
    try {
      return run();
    } catch (const SQLite::Exception& thrown) {
      return std::unexpected(state_unreadable(describe(thrown).error.what));
    } catch (const StateFailure& thrown) {
      return std::unexpected(state_unreadable(thrown.error.what));
    }
  }

  // A query for a page of items in the order of `key`. `fetch(last, limit)`: those behind `last`, which is
  // none at first.
  template <class Item, class Key>
  base::Result<Page<Item>> paged(std::string what, const PageRequest& wanted, Key Item::* key, auto fetch) {
    return query([&]() -> base::Result<Page<Item>> {
      const auto size = check_page_size(wanted.page_size);
      if (!size) {
        return std::unexpected(size.error());
      }
      const PageScope bound = scope(std::move(what));
      const auto last = last_of_page(bound, wanted.page_token);
      if (!last) {
        return std::unexpected(bad_page_token());
      }
      Page<Item> page{.items = fetch(Key(*last), static_cast<std::size_t>(*size) + 1)};
      if (std::ssize(page.items) > *size) {
        page.items.pop_back();
        page.next_page_token = token_after(bound, (page.items.back().*key).value());
      }
      return page;
    });
  }

  [[nodiscard]] std::int64_t now_ms() const { return store.row.stamp.cluster_time_ms; }

  [[nodiscard]] PageScope scope(std::string query) const {
    return {.key = derive_token_key(store.row.seed),
            .cluster_id = store.row.cluster_id,
            .query = std::move(query)};
  }

  std::unique_ptr<SQLite::Database> db;
  FormatLimits limits;
  Store store;
  UnreadCounter unread;
  bool in_snapshot = false;
};

}  // namespace parley::chat

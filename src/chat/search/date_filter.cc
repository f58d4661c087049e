#include "chat/search/date_filter.h"

namespace parley::chat {
namespace {

// Finds, by binary search, the last message after `start` that was sent before `unix_ms`. Returns `start` if
// there is none. The result is exact only if the send times never went backwards.
MessageId last_sent_before(Store& store, MessageId start, std::int64_t unix_ms) {
  std::uint64_t low = start.value();
  for (std::uint64_t high = store.state_row.applied.value(); low < high;) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto next = store.messages.between(Position(middle), Position(high), 1);
    if (!next.empty() && next.front().sent_at_unix_ms < unix_ms) {
      low = next.front().location.id.value();
    } else {
      high = middle;
    }
  }
  return MessageId(low);
}

}  // namespace

DateFilter::DateFilter(Store& store, const SearchQuery& query)
    : query_(query), end_of_imports_(store.imports.end_of_imports(store.state_row.applied).value()) {
  if (query.since_unix_ms) {
    // Imported messages are not in time order, but are assumed to be older than the messages sent after the
    // last import. If one of those later messages is too old for the query, the search therefore skips all
    // lower ids. Otherwise any imported message may match, so there is no lower bound.
    const MessageId too_old = last_sent_before(store, end_of_imports_, *query.since_unix_ms);
    above_ = too_old > end_of_imports_ ? too_old : MessageId();
  }
  if (query.before_unix_ms) {
    below_ = last_sent_before(store, end_of_imports_, *query.before_unix_ms).next();
  }
}

bool DateFilter::matches(const MessageRow& row) const {
  return row.location.id > end_of_imports_ ||
         ((!query_.since_unix_ms || row.sent_at_unix_ms >= *query_.since_unix_ms) &&
          (!query_.before_unix_ms || row.sent_at_unix_ms < *query_.before_unix_ms));
}

}  // namespace parley::chat

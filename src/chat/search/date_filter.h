// DateFilter applies the dates of a search query. Private to chat, and used only on the search thread.
//
// The ids of messages that were sent in this chat rise with their times, so a range of dates becomes a range
// of ids. An import breaks that order, because old messages get new ids. The messages up to the end of the
// last import are therefore checked one by one.
#pragma once

#include "chat/search/search_query.h"
#include "chat/tables/store.h"

namespace parley::chat {

class DateFilter {
 public:
  // `query` must outlive the filter.
  DateFilter(Store& store, const SearchQuery& query);

  // Every matching message has an id between these two exclusive bounds.
  [[nodiscard]] MessageId above() const { return above_; }
  [[nodiscard]] MessageId below() const { return below_; }
  // Whether the message was sent within the query's dates. Call this only for a message whose id is between
  // above() and below().
  [[nodiscard]] bool matches(const MessageRow& row) const;

 private:
  const SearchQuery& query_;
  MessageId end_of_imports_;
  MessageId above_;
  MessageId below_ = kMaxMessageId;
};

}  // namespace parley::chat

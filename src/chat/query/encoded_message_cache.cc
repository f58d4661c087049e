#include "chat/query/encoded_message_cache.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "chat/tables/visibility_and_views.h"

namespace parley::chat {

std::size_t EncodedMessageCache::EntryBytes::operator()(const Entry& entry) const {
  // Estimates the memory for the entry's slot in a half-full hash table, plus the allocator's rounding.
  constexpr std::size_t kOverheadBytes = 2 * sizeof(Entry) + 32;
  const std::size_t conditions_bytes =
      entry.conditions ? kOverheadBytes + entry.conditions->reacting_accounts.capacity() * sizeof(AccountId)
                       : 0;
  return kOverheadBytes + entry.bytes.size() + conditions_bytes;
}

std::size_t EncodedMessageCache::write(Store& store, MessageId id, AccountId viewer, OnMiss on_miss,
                                       MessagePageWriter& writer) {
  if (const Entry* const cached = entries_.find(id);
      cached != nullptr && (!cached->conditions || are_met(*cached->conditions, store, viewer))) {
    write(*cached, viewer, writer);
    return cached->page_bytes;
  }
  MessageRow row = store.messages.find_listed(id);
  const std::string request_id = row.is_imported() ? "" : base::to_string(row.request_id);
  Message message = to_message(store, std::move(row), viewer);
  message.request_id.clear();
  const std::string encoded = writer.encode(message, viewer);
  const std::size_t page_bytes = message.size_bytes();
  Entry entry{.sender = message.sender, .page_bytes = page_bytes, .encoded_bytes = encoded.size()};
  entry.bytes.reserve(encoded.size() + request_id.size());
  entry.bytes.append(encoded).append(request_id);
  write(entry, viewer, writer);

  // A message with files is never cached. The ChangeJournal does not say which messages use a changed file,
  // so the cache could not invalidate those messages.
  const bool has_files = message.details && !message.details->files.empty();
  if (on_miss == OnMiss::bypass || has_files) {
    return page_bytes;
  }
  if (message.details) {
    entry.conditions = std::make_unique<const Conditions>(conditions_of(*message.details, store));
  }
  // Do not cache the encoding if this viewer has reacted to the message or may not see a quoted message,
  // because other viewers would need a different encoding.
  if (!entry.conditions || are_met(*entry.conditions, store, viewer)) {
    entries_.put(id, std::move(entry));
  }
  return page_bytes;
}

void EncodedMessageCache::write(const Entry& entry, AccountId viewer, MessagePageWriter& writer) {
  const std::string_view bytes = entry.bytes;
  writer.add(bytes.substr(0, entry.encoded_bytes),
             viewer == entry.sender ? bytes.substr(entry.encoded_bytes) : std::string_view());
}

bool EncodedMessageCache::are_met(const Conditions& conditions, Store& store, AccountId viewer) {
  const auto is_unchanged_and_visible = [&](MessageId id) {
    const Quoted* const quoted = quoted_.find(id);
    return quoted != nullptr && quoted->unchanged_since <= conditions.encoded_at &&
           can_see_quote_of(store, viewer, quoted->location);
  };
  return std::ranges::find(conditions.reacting_accounts, viewer) == conditions.reacting_accounts.end() &&
         std::ranges::all_of(conditions.quoted, is_unchanged_and_visible);
}

// Returns the conditions under which a message with these details may be served from the cache. Also records
// the quoted messages in `quoted_`. When a quoted message changes, invalidate() removes it from `quoted_`.
// are_met() then fails for every cached message that quotes the changed message.
EncodedMessageCache::Conditions EncodedMessageCache::conditions_of(const MessageDetails& details,
                                                                   Store& store) {
  Conditions conditions{.encoded_at = store.state_row.applied};
  for (const Reaction& reaction : details.reactions) {
    conditions.reacting_accounts.insert(conditions.reacting_accounts.end(), reaction.accounts.begin(),
                                        reaction.accounts.end());
  }
  for (const MessageId id :
       {details.reply_to.id, details.thread ? details.thread->last_reply.id : MessageId()}) {
    // If the row of the quoted message has been erased, the quote is the same for all viewers and never
    // changes again. Such a quote needs no condition.
    const auto location = id.is_none() ? std::nullopt : store.messages.location(id);
    if (!location) {
      continue;
    }
    conditions.quoted.push_back(id);
    if (quoted_.find(id) == nullptr) {
      quoted_.put(id, {.location = *location, .unchanged_since = conditions.encoded_at});
    }
  }
  return conditions;
}

void EncodedMessageCache::invalidate(MessageId id) {
  entries_.erase(id);
  quoted_.erase(id);
}

void EncodedMessageCache::clear() {
  entries_.clear();
  quoted_.clear();
}

}  // namespace parley::chat

// Reader's queries with which the importer finds out what the chat already contains.
#include "chat/query/reader_state.h"

namespace parley::chat {

base::Result<std::vector<ImportedItem>> Reader::imported_items(const ImportScope& scope,
                                                               const std::vector<std::string>& keys) {
  return state_->query([&]() -> base::Result<std::vector<ImportedItem>> {
    Store& store = state_->store;
    std::vector<ImportedItem> items;
    for (const std::string& key : keys) {
      ImportedItem& item = items.emplace_back();
      const auto row = store.imports.find_key(scope, key);
      if (!row) {
        continue;
      }
      item = {.id = row->id, .fingerprint = row->fingerprint};
      if (scope.kind == ImportKeyKind::account) {
        item.account_name = store.name_of(AccountId(row->id));
        item.is_erased = store.erasures.are_messages_erased(AccountId(row->id));
      } else if (scope.kind == ImportKeyKind::conversation) {
        item.is_erased = store.erasures.is_deleted(RoomId(row->id));
      } else if (scope.kind == ImportKeyKind::message) {
        item.conversation =
            store.messages.location(MessageId(row->id)).value_or(MessageLocation()).conversation;
      }
    }
    return items;
  });
}

base::Result<std::optional<ImportTarget>> Reader::import_target(const ConversationSelector& selector) {
  return state_->query(
      [&]() -> base::Result<std::optional<ImportTarget>> { return state_->store.import_target(selector); });
}

base::Result<std::vector<ConversationId>> Reader::import_locks() {
  return state_->query([&]() -> base::Result<std::vector<ConversationId>> {
    return state_->store.imports.locked_conversations();
  });
}

}  // namespace parley::chat

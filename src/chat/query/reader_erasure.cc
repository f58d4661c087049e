// Reader's queries about deleted accounts and retention periods.
#include "chat/query/reader.h"
#include "chat/query/reader_state.h"

namespace parley::chat {

base::Result<Page<DeletedAccount>> Reader::deleted_accounts(const PageRequest& page) {
  return state_->paged<DeletedAccount>(
      "deleted accounts", page, &DeletedAccount::id, [&](AccountId last, std::size_t limit) {
        std::vector<DeletedAccount> accounts = state_->store.erasures.deleted_accounts(last, limit);
        for (DeletedAccount& account : accounts) {
          account.is_in_progress = account.is_erased && state_->store.tasks.has_erasure_of(account.id);
        }
        return accounts;
      });
}

base::Result<std::uint32_t> Reader::retention_days(RoomId room) {
  return state_->query(
      [&]() -> base::Result<std::uint32_t> { return state_->store.retention.days_for(room); });
}

base::Result<Page<RoomRetention>> Reader::room_retentions(AccountId viewer, const PageRequest& page) {
  return state_->paged<RoomRetention>("retention", page, &RoomRetention::room,
                                      [&](RoomId last, std::size_t limit) {
                                        return state_->store.retention.visible_to(viewer, last, limit);
                                      });
}

}  // namespace parley::chat

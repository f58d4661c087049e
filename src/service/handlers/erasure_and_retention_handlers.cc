// The handlers that erase accounts, delete rooms, and set and read retention periods.
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {

void erase_account(const CallPtr<v1::EraseAccountRequest, v1::EraseAccountResponse>& call) {
  const auto target = check_account_reference(call->request().name(), call->request().account_id());
  if (fail_if_error(*call, target)) {
    return;
  }
  write_admin_command(
      call, chat::EraseAccount{.target = *target, .erases_messages = call->request().erase_messages()});
}

void list_deleted_accounts(
    const CallPtr<v1::ListDeletedAccountsRequest, v1::ListDeletedAccountsResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto page = reader.deleted_accounts({call->request().page_size(), call->request().page_token()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::DeletedAccount& account : page->items) {
      v1::DeletedAccount& out = *call->response().add_accounts();
      convert(chat::Account{account.id, account.name, account.created_at_unix_ms}, *out.mutable_account());
      out.set_erased(account.is_erased);
      out.set_messages_erased(account.are_messages_erased);
      out.set_in_progress(account.is_in_progress);
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void delete_room(const CallPtr<v1::DeleteRoomRequest, v1::DeleteRoomResponse>& call) {
  const chat::RoomId room(call->request().room_id());
  if (fail_if_error(*call, check_required_id("room_id", room.value()))) {
    return;
  }
  write_admin_command(call, chat::DeleteRoom{.room = room});
}

void set_retention(const CallPtr<v1::SetRetentionRequest, v1::SetRetentionResponse>& call) {
  const chat::RoomId room(call->request().room_id());
  const auto days =
      call->request().has_days() ? std::optional<std::uint64_t>(call->request().days()) : std::nullopt;
  const auto days_check =
      check_field(days ? *days <= chat::kMaxRetentionDays : !room.is_none(), "days", "from 0 to 36500");
  if (fail_if_error(*call, check_id("room_id", room.value()), days_check)) {
    return;
  }
  write_admin_command(call, chat::SetRetention{.room = room, .days = days});
}

void get_retention(const CallPtr<v1::GetRetentionRequest, v1::GetRetentionResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin_viewer(call, [call](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
    const auto days = reader.retention_days({});
    const auto page =
        reader.room_retentions(viewer, {call->request().page_size(), call->request().page_token()});
    if (fail_if_error(*call, days, page)) {
      return;
    }
    call->response().set_days(*days);
    for (const chat::RoomRetention& retention : page->items) {
      v1::RoomRetention& out = *call->response().add_rooms();
      out.set_room_id(retention.room.value());
      out.set_room(retention.name);
      out.set_days(retention.days);
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

}  // namespace parley::service

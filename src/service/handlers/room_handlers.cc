// The handlers of RoomService, which manage rooms and room memberships.
#include <set>

#include "chat/model/errors.h"
#include "chat/model/format_limits.h"
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// Validates the request's room id, copies it into `command`, and proposes the command.
void write_to_room(const auto& call, auto command) {
  command.room = chat::RoomId(call->request().room_id());
  if (!fail_if_error(*call, check_id("room_id", command.room.value()))) {
    write_session_command(call, std::move(command));
  }
}

// Runs `query` with the caller's account id. The operator may call without a token, so that the operator's
// CLI commands can look up a room's id. For such a call, `query` receives the account id zero.
void read_as_viewer(const auto& call, const auto& query) {
  if (call->is_operator() && call->authorization().empty()) {
    read_unauthenticated(
        call, call->request().stale(),
        [query](chat::Reader& reader, const node::AsOf& as_of) { query(reader, chat::AccountId(), as_of); });
    return;
  }
  read_as_session(call, call->request().stale(),
                  [query](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    query(reader, caller.account, as_of);
                  });
}

}  // namespace

void create_room(const CallPtr<v1::CreateRoomRequest, v1::CreateRoomResponse>& call) {
  const auto& request = call->request();
  const auto name = chat::check_room_name(request.name());
  const auto topic = chat::check_line(request.topic(), "topic", base::kMaxLineChars);
  if (fail_if_error(*call, name, topic)) {
    return;
  }
  write_session_command(
      call, request.request_id(),
      chat::CreateRoom{{}, {}, *name, *topic, request.by_invitation(), request.hides_past()},
      [call](const chat::CommandResult& result) {
        call->response().set_room_id(result.position.value());
        respond_with_position(call)(result);
      });
}

void update_room(const CallPtr<v1::UpdateRoomRequest, v1::UpdateRoomResponse>& call) {
  const auto& request = call->request();
  const auto name = request.has_name() ? chat::check_room_name(request.name()) : chat::NormalizedName();
  const auto topic = chat::check_line(request.topic(), "topic", base::kMaxLineChars);
  if (!fail_if_error(*call, name, topic)) {
    write_to_room(
        call,
        chat::UpdateRoom{.name = optional_if(request.has_name(), *name),
                         .topic = optional_if(request.has_topic(), *topic),
                         .by_invitation = optional_if(request.has_by_invitation(), request.by_invitation()),
                         .archived = optional_if(request.has_archived(), request.archived())});
  }
}

void get_room(const CallPtr<v1::GetRoomRequest, v1::GetRoomResponse>& call) {
  const chat::RoomId id(call->request().room_id());
  const auto name = id.is_none() ? chat::check_room_name(call->request().name()) : chat::NormalizedName();
  // With `allow_missing`, an invalid name is not an error. No room can have that name, so the caller gets the
  // same response as for any other room that does not exist.
  if (!call->request().allow_missing() && fail_if_error(*call, name)) {
    return;
  }
  if (fail_if_error(*call, check_field(id.is_none() || call->request().name().empty(), "name",
                                       "empty when room_id is set"))) {
    return;
  }
  read_as_viewer(
      call, [call, id, name](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
        const chat::RoomOptions options{.hide_thread_replies = call->request().hide_thread_replies(),
                                        .match_former_name = call->request().match_former_name()};
        const auto view = name ? reader.room(viewer, id, name->key, options)
                               : std::unexpected(chat::error_of(chat::Verdict::no_such_room));
        const auto retention_days = reader.retention_days(view ? view->id : chat::RoomId());
        if (!view && view.error().code == base::Code::not_found && call->request().allow_missing()) {
          call->succeed(as_of);
        } else if (!fail_if_error(*call, view, retention_days)) {
          call->response().set_retention_days(*retention_days);
          convert(*view, *call->response().mutable_room());
          call->succeed(as_of);
        }
      });
}

void list_rooms(const CallPtr<v1::ListRoomsRequest, v1::ListRoomsResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_viewer(call, [call](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
    const auto& request = call->request();
    const auto page = reader.rooms(viewer, request.joined_only(), {request.page_size(), request.page_token()},
                                   {.hide_thread_replies = request.hide_thread_replies()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::RoomView& view : page->items) {
      convert(view, *call->response().add_rooms());
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void join_room(const CallPtr<v1::JoinRoomRequest, v1::JoinRoomResponse>& call) {
  write_to_room(call, chat::JoinOrLeave{.joins = true});
}

void leave_room(const CallPtr<v1::LeaveRoomRequest, v1::LeaveRoomResponse>& call) {
  write_to_room(call, chat::JoinOrLeave{.joins = false});
}

void change_members(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call) {
  const int change = call->request().change();
  const std::set<std::uint64_t> ids(call->request().account_ids().begin(),
                                    call->request().account_ids().end());
  const bool are_ids = !ids.empty() && ids.size() <= base::kMaxMembersPerChange && !ids.contains(0) &&
                       std::in_range<std::int64_t>(*ids.rbegin());
  if (!fail_if_error(*call,
                     check_field(change != 0 && v1::MemberChange_IsValid(change), "change",
                                 "MEMBER_CHANGE_ADD, _REMOVE, _MAKE_OWNER or _MAKE_MEMBER"),
                     check_field(are_ids, "account_ids", "1 to 200 account ids"))) {
    write_to_room(call,
                  chat::ChangeMembers{.change = static_cast<chat::MemberChange>(change),
                                      .accounts = std::vector<chat::AccountId>(ids.begin(), ids.end())});
  }
}

void list_members(const CallPtr<v1::ListMembersRequest, v1::ListMembersResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto& request = call->request();
                    const auto page = reader.members(caller.account, chat::RoomId(request.room_id()),
                                                     {request.page_size(), request.page_token()});
                    if (fail_if_error(*call, page)) {
                      return;
                    }
                    for (const chat::MemberView& member : page->items) {
                      v1::Member& out = *call->response().add_members();
                      convert(member.profile, call->node().is_online(member.account), *out.mutable_profile());
                      out.set_owner(member.is_owner);
                    }
                    call->response().set_next_page_token(page->next_page_token);
                    call->succeed(as_of);
                  });
}

void mark_room_read(const CallPtr<v1::MarkRoomReadRequest, v1::MarkRoomReadResponse>& call) {
  if (!fail_if_error(*call, check_id("up_to", call->request().up_to()))) {
    write_to_room(call, chat::SetMemberState{.read_up_to = chat::MessageId(call->request().up_to())});
  }
}

void mute_room(const CallPtr<v1::MuteRoomRequest, v1::MuteRoomResponse>& call) {
  write_to_room(call, chat::SetMemberState{.muted = call->request().muted()});
}

void open_group(const CallPtr<v1::OpenGroupRequest, v1::OpenGroupResponse>& call) {
  auto accounts = check_id_set<chat::AccountId>("account_ids", call->request().account_ids(),
                                                chat::kMinGroupPeers, chat::kMaxGroupPeers);
  if (fail_if_error(*call, accounts)) {
    return;
  }
  write_session_command(call, call->request().request_id(), chat::OpenGroup{.accounts = *std::move(accounts)},
                        [call](const chat::CommandResult& result) {
                          call->response().set_room_id(result.room.value());
                          respond_with_position(call)(result);
                        });
}

}  // namespace parley::service

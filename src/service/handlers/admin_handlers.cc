// The handlers of GetRegistration, SetRegistration, ListPeople, SetStanding, RenameAccount, ListAuditLog,
// SetChatName and SetDefaultRoom.
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {

void get_registration(const CallPtr<v1::GetRegistrationRequest, v1::GetRegistrationResponse>& call) {
  read_unauthenticated(call, call->request().stale(), [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto mode = reader.registration();
    const auto chat_info = reader.chat_info();
    const auto logins = reader.login_settings();
    if (!fail_if_error(*call, mode, chat_info, logins)) {
      call->response().set_sso_label(logins->provider ? logins->provider->settings.label : "");
      call->response().set_passwords_disabled(!logins->policy.allows_password({}));
      call->response().set_second_factor_required(logins->policy.requires_second_factor);
      call->response().set_max_session_hours(logins->policy.max_session_hours);
      call->response().set_no_accounts(!chat_info->has_accounts);
      call->response().set_chat_name(chat_info->name);
      call->response().set_registration(static_cast<v1::Registration>(*mode));
      call->succeed(as_of);
    }
  });
}

void set_registration(const CallPtr<v1::SetRegistrationRequest, v1::SetRegistrationResponse>& call) {
  const int mode = call->request().registration();
  const auto enum_check = check_field(mode != 0 && v1::Registration_IsValid(mode), "registration",
                                      "REGISTRATION_OPEN, _INVITATION or _CLOSED");
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, enum_check, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::SetRegistration{
            {.id = *request_id}, principal, call->origin(), static_cast<chat::Registration>(mode)});
      },
      respond_with_position(call));
}

void list_people(const CallPtr<v1::ListPeopleRequest, v1::ListPeopleResponse>& call) {
  if (fail_if_error(*call, chat::check_glob(call->request().pattern()),
                    check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto& request = call->request();
    const auto page = reader.accounts({}, request.pattern(), {request.page_size(), request.page_token()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::Account& account : page->items) {
      const auto standing = reader.standing(account.id);
      const auto is_bot = reader.is_bot(account.id);
      const auto methods = reader.login_methods(account.id);
      if (fail_if_error(*call, standing, is_bot, methods)) {
        return;
      }
      v1::Person& person = *call->response().add_people();
      convert(account, *person.mutable_account());
      person.set_standing(static_cast<v1::Standing>(*standing));
      person.set_bot(*is_bot);
      person.set_unclaimed(!*is_bot && !methods->has_password && methods->sso_subject.empty());
      person.set_has_second_factor(!methods->factors.empty());
      person.set_sso_subject(methods->sso_subject);
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void set_standing(const CallPtr<v1::SetStandingRequest, v1::SetStandingResponse>& call) {
  const int standing = call->request().standing();
  const auto target = check_account_reference(call->request().name(), call->request().account_id());
  const auto enum_check = check_field(standing != 0 && v1::Standing_IsValid(standing), "standing",
                                      "STANDING_MEMBER, _ADMIN or _DISABLED");
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, target, enum_check, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::SetStanding{
            {.id = *request_id}, principal, call->origin(), *target, static_cast<chat::Standing>(standing)});
      },
      respond_with_position(call));
}

void rename_account(const CallPtr<v1::RenameAccountRequest, v1::RenameAccountResponse>& call) {
  const auto target = check_account_reference(call->request().name(), call->request().account_id());
  const auto new_name = chat::check_name(call->request().new_name(), "new_name");
  if (fail_if_error(*call, target, new_name)) {
    return;
  }
  write_admin_command(call, chat::RenameAccount{.target = *target, .new_name = *new_name});
}

void list_audit_log(const CallPtr<v1::ListAuditLogRequest, v1::ListAuditLogResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto& request = call->request();
    const auto page = reader.audit_log(request.admins_only(), {request.page_size(), request.page_token()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::AuditEntry& entry : page->items) {
      v1::AuditEntry& out = *call->response().add_entries();
      out.set_position(entry.position.value());
      set_time(*out.mutable_at(), entry.at_unix_ms);
      out.set_action(static_cast<v1::Action>(entry.action));
      out.set_actor(entry.actor_name);
      out.set_subject(entry.subject_name);
      out.set_actor_id(entry.actor.value());
      out.set_subject_id(entry.subject.value());
      out.set_link_id(entry.link.value());
      out.set_address(entry.address);
      out.set_device(entry.device);
      out.set_room_id(entry.room.value());
      out.set_room(entry.room_name);
      if (entry.action == chat::AuditAction::set_retention) {
        out.set_retention_days(static_cast<std::uint32_t>(entry.object));
      } else {
        out.set_object_id(entry.object);
      }
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void set_chat_name(const CallPtr<v1::SetChatNameRequest, v1::SetChatNameResponse>& call) {
  const auto name = chat::check_line(call->request().name(), "name", base::kMaxDisplayNameChars);
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, name, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::SetChatName{{.id = *request_id}, principal, call->origin(), *name});
      },
      respond_with_position(call), chat::SetChatName::kSinceFormat);
}

void set_default_room(const CallPtr<v1::SetDefaultRoomRequest, v1::SetDefaultRoomResponse>& call) {
  const chat::RoomId room(call->request().room_id());
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, check_id("room_id", room.value()), request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::SetDefaultRoom{
            {.id = *request_id}, principal, call->origin(), room, call->request().remove()});
      },
      respond_with_position(call), chat::SetDefaultRoom::kSinceFormat);
}

}  // namespace parley::service

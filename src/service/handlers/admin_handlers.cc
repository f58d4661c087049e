// The handlers of GetRegistration, SetRegistration, ListPeople, SetStanding and ListAuditLog.
#include "service/auth/authorization.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {

void get_registration(const CallPtr<v1::GetRegistrationRequest, v1::GetRegistrationResponse>& call) {
  read_as_anybody(call, call->request().stale(), [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto way = reader.registration(); !refused_any(*call, way)) {
      call->response().set_registration(static_cast<v1::Registration>(*way));
      call->succeed(as_of);
    }
  });
}

void set_registration(const CallPtr<v1::SetRegistrationRequest, v1::SetRegistrationResponse>& call) {
  const int way = call->request().registration();
  const auto is_one = check_that(way != 0 && v1::Registration_IsValid(way), "registration",
                                 "REGISTRATION_OPEN, _INVITATION or _CLOSED");
  const auto request_id = request_id_of(*call, call->request().request_id());
  if (refused_any(*call, is_one, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& authority) {
        return sealed(chat::SetRegistration{
            {.id = *request_id}, authority, call->origin(), static_cast<chat::Registration>(way)});
      },
      answer_position(call));
}

void list_people(const CallPtr<v1::ListPeopleRequest, v1::ListPeopleResponse>& call) {
  if (refused_any(*call, chat::check_glob(call->request().pattern()),
                  check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto& request = call->request();
    const auto page = reader.accounts({}, request.pattern(), {request.page_size(), request.page_token()});
    if (refused_any(*call, page)) {
      return;
    }
    for (const chat::Account& account : page->items) {
      const auto standing = reader.standing(account.id);
      if (refused_any(*call, standing)) {
        return;
      }
      v1::Person& person = *call->response().add_people();
      convert(account, *person.mutable_account());
      person.set_standing(static_cast<v1::Standing>(*standing));
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void set_standing(const CallPtr<v1::SetStandingRequest, v1::SetStandingResponse>& call) {
  const int standing = call->request().standing();
  const auto whom = check_whom(call->request().name(), call->request().account_id());
  const auto is_one = check_that(standing != 0 && v1::Standing_IsValid(standing), "standing",
                                 "STANDING_MEMBER, _ADMIN or _DISABLED");
  const auto request_id = request_id_of(*call, call->request().request_id());
  if (refused_any(*call, whom, is_one, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& authority) {
        return sealed(chat::SetStanding{
            {.id = *request_id}, authority, call->origin(), *whom, static_cast<chat::Standing>(standing)});
      },
      answer_position(call));
}

void list_audit_log(const CallPtr<v1::ListAuditLogRequest, v1::ListAuditLogResponse>& call) {
  if (refused_any(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto& request = call->request();
    const auto page = reader.audit_log(request.admins_only(), {request.page_size(), request.page_token()});
    if (refused_any(*call, page)) {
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
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

}  // namespace parley::service

// The handlers for invitation links and password reset links: CreateInvitation, CreateResetLink, GetLink,
// ListLinks, RevokeLink and ResetPassword.
#include <sodium.h>

#include "base/hex.h"
#include "service/auth/authorization.h"
#include "service/auth/new_password.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

constexpr std::size_t kLinkCodeBytes = 16;
constexpr std::uint32_t kInvitationDays = 7;

void put_link(const chat::Link& link, v1::Link& out) {
  out.set_id(link.id.value());
  out.set_resets(link.resets);
  out.set_created_by(link.created_by);
  set_time(*out.mutable_expires_at(), link.expires_at_unix_ms);
  out.set_uses_left(link.uses_left);
}

// Generates the link's secret code and returns it to the caller. The log stores only the code's hash.
void make_link(const auto& call, chat::MakeLink link) {
  std::string secret(kLinkCodeBytes, '\0');
  randombytes_buf(secret.data(), secret.size());
  const std::string code = base::to_hex(secret);
  link.request.id = new_request_id(call->node());
  link.origin = call->origin();
  link.hash = chat::hash_of_code(code);
  write_as_admin(
      call,
      [link](const auto& authority) mutable {
        link.authority = authority;
        return sealed(link);
      },
      [call, link, code](const chat::CommandResult& result) {
        put_link({chat::LinkId(result.position.value()), link.resets ? link.resets->name : "",
                  result.account_name, result.session_expires_at_unix_ms, link.uses},
                 *call->response().mutable_link());
        call->response().set_code(code);
        answer_position(call)(result);
      });
}

}  // namespace

void create_invitation(const CallPtr<v1::CreateInvitationRequest, v1::CreateInvitationResponse>& call) {
  const std::uint32_t uses = call->request().uses();
  const std::uint32_t days = call->request().days();
  if (!refused_any(
          *call,
          check_that(uses <= base::kMaxLinkUses, "uses", "at most " + std::to_string(base::kMaxLinkUses)),
          check_that(days <= base::kMaxLinkDays, "days", "at most " + std::to_string(base::kMaxLinkDays)))) {
    make_link(call, {.uses = uses == 0 ? 1 : uses, .days = days == 0 ? kInvitationDays : days});
  }
}

void create_reset_link(const CallPtr<v1::CreateResetLinkRequest, v1::CreateResetLinkResponse>& call) {
  if (const auto whom = check_whom(call->request().name(), call->request().account_id());
      !refused_any(*call, whom)) {
    make_link(call, {.resets = *whom});
  }
}

void get_link(const CallPtr<v1::GetLinkRequest, v1::GetLinkResponse>& call) {
  read_as_anybody(call, false, [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto link = reader.link(chat::hash_of_code(call->request().code()));
        !refused_any(*call, link)) {
      put_link(*link, *call->response().mutable_link());
      call->succeed(as_of);
    }
  });
}

void list_links(const CallPtr<v1::ListLinksRequest, v1::ListLinksResponse>& call) {
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto links = reader.links(); !refused_any(*call, links)) {
      for (const chat::Link& link : *links) {
        put_link(link, *call->response().add_links());
      }
      call->succeed(as_of);
    }
  });
}

void revoke_link(const CallPtr<v1::RevokeLinkRequest, v1::RevokeLinkResponse>& call) {
  const auto request_id = request_id_of(*call, call->request().request_id());
  if (refused_any(*call, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& authority) {
        return sealed(chat::RevokeLink{
            {.id = *request_id}, authority, call->origin(), chat::LinkId(call->request().link_id())});
      },
      answer_position(call));
}

void reset_password(const CallPtr<v1::ResetPasswordRequest, v1::ResetPasswordResponse>& call) {
  const auto password = check_new_password(call->request().new_password(), "new_password");
  const auto request_id = request_id_of(*call, call->request().request_id());
  if (refused_any(*call, password, request_id)) {
    return;
  }
  // No state format check is needed. A state in an older format has no links, so the precheck refuses the
  // command.
  const chat::ResetPassword command{
      {.id = *request_id}, call->origin(), chat::hash_of_code(call->request().code())};
  if_admitted(call, command, false, [call, command] {
    hash_password(call, call->request().new_password(), [call, ready = command](std::string hash) mutable {
      ready.new_password_hash = std::move(hash);
      write_command(call, sealed(std::move(ready)), answer_position(call));
    });
  });
}

}  // namespace parley::service

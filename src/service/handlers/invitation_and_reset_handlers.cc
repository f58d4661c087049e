// The handlers for invitation links and password reset links: CreateInvitation, CreateResetLink, GetLink,
// ListLinks, RevokeLink and ResetPassword.
#include "chat/model/format_limits.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/new_password.h"
#include "service/auth/random_values.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

constexpr std::uint32_t kInvitationDays = 7;

base::Result<void> check_link_days(std::uint32_t days) {
  return check_field(days <= base::kMaxLinkDays, "days", "at most " + std::to_string(base::kMaxLinkDays));
}

void fill_link(const chat::Link& link, v1::Link& out) {
  out.set_id(link.id.value());
  out.set_resets(link.reset_account_name);
  out.set_created_by(link.created_by);
  set_time(*out.mutable_expires_at(), link.expires_at_unix_ms);
  out.set_uses_left(link.uses_left);
  out.mutable_rooms()->Add(link.rooms.begin(), link.rooms.end());
}

// Reads the names of the new link's rooms from the state, adds them to the response, and sends the response.
// The response holds the only copy of the link's code, so it is sent even if reading the names fails.
void respond_with_room_names(const auto& call, const chat::LinkHash& hash) {
  call->node().read(
      node::ReadMode::linearizable, call->deadline(),
      [call, hash](base::Result<chat::Reader*> reader, const node::AsOf&) {
        if (const auto link = reader ? (*reader)->link(hash) : std::unexpected(reader.error())) {
          call->response().mutable_link()->mutable_rooms()->Add(link->rooms.begin(), link->rooms.end());
        }
        call->succeed();
      });
}

// Generates the link's secret code and returns it to the caller. The log stores only the code's hash.
void create_link(const auto& call, chat::MakeLink link) {
  const std::string code = new_secret_code();
  link.request.id = new_request_id(call->node());
  link.origin = call->origin();
  link.hash = chat::hash_link_code(code);
  write_as_admin(
      call,
      [link](const auto& principal) mutable {
        link.principal = principal;
        return with_content_digest(link);
      },
      [call, link, code](const chat::CommandResult& result) {
        fill_link({chat::LinkId(result.position.value()), link.reset_account ? link.reset_account->name : "",
                   result.account_name, result.session_expires_at_unix_ms, link.uses},
                  *call->response().mutable_link());
        call->response().set_code(code);
        call->response().set_position(result.position.value());
        link.rooms.empty() ? call->succeed() : respond_with_room_names(call, link.hash);
      },
      link.required_format());
}

}  // namespace

void create_invitation(const CallPtr<v1::CreateInvitationRequest, v1::CreateInvitationResponse>& call) {
  const std::uint32_t uses = call->request().uses();
  const std::uint32_t days = call->request().days();
  auto rooms =
      check_id_set<chat::RoomId>("room_ids", call->request().room_ids(), 0, chat::kMaxInvitationRooms);
  if (!fail_if_error(
          *call, rooms,
          check_field(uses <= base::kMaxLinkUses, "uses", "at most " + std::to_string(base::kMaxLinkUses)),
          check_link_days(days))) {
    create_link(call, {.uses = uses == 0 ? 1 : uses,
                       .days = days == 0 ? kInvitationDays : days,
                       .rooms = *std::move(rooms)});
  }
}

void create_reset_link(const CallPtr<v1::CreateResetLinkRequest, v1::CreateResetLinkResponse>& call) {
  const std::uint32_t days = call->request().days();
  if (const auto target = check_account_reference(call->request().name(), call->request().account_id());
      !fail_if_error(*call, target, check_link_days(days))) {
    create_link(call, {.reset_account = *target, .days = days == 0 ? 1 : days});
  }
}

void get_link(const CallPtr<v1::GetLinkRequest, v1::GetLinkResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto link = reader.link(chat::hash_link_code(call->request().code()));
        !fail_if_error(*call, link)) {
      fill_link(*link, *call->response().mutable_link());
      call->succeed(as_of);
    }
  });
}

void list_links(const CallPtr<v1::ListLinksRequest, v1::ListLinksResponse>& call) {
  read_as_admin_viewer(call, [call](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
    if (const auto links = reader.links(viewer); !fail_if_error(*call, links)) {
      for (const chat::Link& link : *links) {
        fill_link(link, *call->response().add_links());
      }
      call->succeed(as_of);
    }
  });
}

void revoke_link(const CallPtr<v1::RevokeLinkRequest, v1::RevokeLinkResponse>& call) {
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::RevokeLink{
            {.id = *request_id}, principal, call->origin(), chat::LinkId(call->request().link_id())});
      },
      respond_with_position(call));
}

void reset_password(const CallPtr<v1::ResetPasswordRequest, v1::ResetPasswordResponse>& call) {
  const auto password = check_new_password(call->request().new_password(), "new_password");
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, password, request_id)) {
    return;
  }
  // This handler need not check the state format. A state in an older format has no links, so
  // precheck_command() finds no link for the code and refuses the command.
  const chat::ResetPassword command{
      {.id = *request_id}, call->origin(), chat::hash_link_code(call->request().code())};
  precheck_command(call, command, false, [call, command] {
    hash_password(call, call->request().new_password(), [call, prepared = command](std::string hash) mutable {
      prepared.new_password_hash = std::move(hash);
      write_command(call, with_content_digest(std::move(prepared)), respond_with_position(call));
    });
  });
}

}  // namespace parley::service

// The handlers of CreateAccount, DeleteAccount, GetAccount and ListAccounts.
#include <memory>
#include <string>
#include <utility>

#include "chat/model/errors.h"
#include "chat/model/request_validation.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/new_password.h"
#include "service/auth/password_verification.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

using CreateAccountCall = CallPtr<v1::CreateAccountRequest, v1::CreateAccountResponse>;

void respond_account_created(const CreateAccountCall& call, const std::string& token,
                             const chat::CommandResult& session, const chat::Account& account,
                             base::Position created_at) {
  auto& response = call->response();
  convert(account, *response.mutable_account());
  response.set_token(token);
  set_time(*response.mutable_expires_at(), session.session_expires_at_unix_ms);
  response.set_position(created_at.value());
  call->succeed();
}

// Handles a CreateAccount whose request id has already created the account (rule 5). A caller with the
// account's password gets a new session and the original position, or an error that asks for a login if the
// account needs a second factor. A caller with another password gets REQUEST_ID_REUSED, and learns nothing
// about the first request.
void handle_create_retry(const CreateAccountCall& call, const chat::CommandResult& first) {
  auto account = std::make_shared<chat::Account>();
  auto find_credentials = [id = first.account, account](chat::Reader& reader) {
    auto credentials = reader.credentials(id);
    if (credentials && *credentials) {
      *account = (*credentials)->account;
    }
    return credentials;
  };
  open_session(call, chat::login_name_key(first.account_name), std::move(find_credentials),
               call->request().password(), chat::request_id_reused(),
               [call, account, position = first.position](const OpenedSession& session) {
                 if (session.is_pending()) {
                   base::Error error = chat::to_error(session.result);
                   error.message = "Your account was created, and needs a second factor. Log in to continue.";
                   call->fail(std::move(error));
                 } else {
                   respond_account_created(call, session.token, session.result, *account, position);
                 }
               });
}

void propose_account(const CreateAccountCall& call, chat::CreateAccount command) {
  auto token = new_token(call->node());
  if (!token) {
    call->fail(std::move(token).error());
    return;
  }
  command.session = token->hash;
  command.origin = origin_if_supported(*call);
  if (!command.origin) {
    command.invitation.reset();  // A state format without origins has no invitations either.
  }
  propose(call, with_content_digest(std::move(command)),
          [call, token = *std::move(token)](const chat::CommandResult& result) {
            if (result.verdict == chat::Verdict::created_by_earlier_attempt) {
              handle_create_retry(call, result);
            } else if (result.verdict != chat::Verdict::done) {
              call->fail(chat::to_error(result));
            } else {
              call->service().session_cache.add(token.hash, result.account);
              respond_account_created(call, token.text, result,
                                      {result.account, result.account_name, result.created_at_unix_ms},
                                      result.position);
            }
          });
}

}  // namespace

void create_account(const CreateAccountCall& call) {
  auto name = chat::check_name(call->request().name());
  const auto password = check_new_password(call->request().password(), "password");
  auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, name, password, request_id)) {
    return;
  }
  chat::CreateAccount command{.request = {.id = *request_id}, .name = *std::move(name)};
  if (!call->request().invitation().empty()) {
    command.invitation = chat::hash_link_code(call->request().invitation());
  }
  // The state format decides whether the command may carry an origin and an invitation, and a lagging node
  // may still have an old format. So unless this node already knows that the newest format is usable, the
  // precheck uses a linearizable read. That read brings this node's state and its format up to date. A
  // request with an invitation is always checked with a linearizable read.
  const bool may_read_stale = !command.invitation && is_format_usable(*call, chat::kNewestStateFormat);
  precheck_command(call, command, may_read_stale, [call, command] {
    hash_password(call, call->request().password(), [call, prepared = command](std::string hash) mutable {
      prepared.password_hash = std::move(hash);
      propose_account(call, std::move(prepared));
    });
  });
}

void delete_account(const CallPtr<v1::DeleteAccountRequest, v1::DeleteAccountResponse>& call) {
  const auto password = chat::check_password(call->request().password());
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, password, request_id)) {
    return;
  }
  write_with_password(
      call,
      {.password = call->request().password(),
       .make_command =
           [id = *request_id](const chat::Principal& principal, chat::PasswordVersion verified_version,
                              const auto& origin) {
             return with_content_digest(chat::DeleteAccount{{.id = id}, principal, verified_version, origin});
           },
       .on_success = respond_with_position(call)});
}

void get_account(const CallPtr<v1::GetAccountRequest, v1::GetAccountResponse>& call) {
  auto name = chat::check_name(call->request().name());
  if (fail_if_error(*call, name)) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call, name = *std::move(name)](chat::Reader& reader, const chat::SessionInfo&,
                                                  const node::AsOf& as_of) {
                    const auto account = reader.account(name);
                    if (fail_if_error(*call, account)) {
                      return;
                    }
                    const auto standing = reader.standing(account->id);
                    if (fail_if_error(*call, standing)) {
                      return;
                    }
                    call->response().set_standing(static_cast<v1::Standing>(*standing));
                    convert(*account, *call->response().mutable_account());
                    convert(as_of, *call->response().mutable_as_of());
                    call->succeed();
                  });
}

void list_accounts(const CallPtr<v1::ListAccountsRequest, v1::ListAccountsResponse>& call) {
  const auto glob = chat::check_glob(call->request().pattern());
  const auto page_size = check_page_size(call->request().page_size());
  if (fail_if_error(*call, glob, page_size)) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    auto& request = call->request();
                    auto page = reader.accounts(caller.account, request.pattern(),
                                                {request.page_size(), request.page_token()});
                    if (fail_if_error(*call, page)) {
                      return;
                    }
                    auto& response = call->response();
                    for (const auto& account : page->items) {
                      convert(account, *response.add_accounts());
                    }
                    response.set_next_page_token(std::move(page->next_page_token));
                    convert(as_of, *response.mutable_as_of());
                    call->succeed();
                  });
}

}  // namespace parley::service

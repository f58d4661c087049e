// Proposes a handler's command on behalf of the caller (docs/protocol.md, rules 4 and 5). The command names
// the caller's session, and the state machine checks that session when it applies the command. Most handlers
// need only write_session_command() or write_admin_command(), at the end of this file.
//
// Unless stated otherwise, each function handles a failure by passing the error to CallBase::fail(). The
// function's callback then does not run. The functions may be called on any thread. Internal to src/service.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/query/reader.h"
#include "service/call.h"
#include "service/request_validation.h"

namespace parley::service {

// Builds a write's command for the authenticated caller. It is called at most once for each write.
using MakeCommand = std::function<chat::Command(const chat::Principal&)>;
using WriteCallback = std::move_only_function<void(const chat::CommandResult&)>;
// Proposes the command that `make_command` builds for the caller's session. If the verdict is `done`, runs
// `on_success` through CallBase::post(), which normally uses the thread that received the call.
//
// If this node does not know the session, it looks the session up after a read barrier. If that lookup shows
// that the session has ended, nothing is proposed. However, the call may be a retry of a write that has
// already been applied, and a retry must get the original result (rule 5). So the node looks for a stored
// result in the read snapshot that it used for the lookup. If the stored verdict is `done`, `on_success` runs
// directly on the thread that did the lookup, without CallBase::post().
void write_as_session(const CallBasePtr& call, MakeCommand make_command, WriteCallback on_success);

// Proposes a command that may need admin rights. This function does not check those rights itself:
// - For the operator's call on the admin socket, `make_command` receives nullopt instead of a principal.
// - Any other call is handled as in write_as_session(). When the state machine applies the command, it checks
//   that the session's account has the necessary rights.
//
// `format` is the state format that the command needs. Until all members support that format, the call fails
// with UPGRADE_UNFINISHED and nothing is proposed.
void write_as_admin(const CallBasePtr& call,
                    std::function<chat::Command(const std::optional<chat::Principal>&)> make_command,
                    WriteCallback on_success, chat::StateFormat format = chat::StateFormat::v2_rooms);

// Returns the success callback for a write whose response needs only the position.
template <class Request, class Response>
[[nodiscard]] WriteCallback respond_with_position(const CallPtr<Request, Response>& call) {
  return [call](const chat::CommandResult& result) {
    call->response().set_position(result.position.value());
    call->succeed();
  };
}

// The callbacks of authenticate_writer(). Exactly one of them is called, unless the call fails.
struct WriterCallbacks {
  std::move_only_function<void(const chat::Principal&)> on_authenticated;
  // Runs if the session has ended. The client may be retrying writes that have already been applied, and must
  // then get their original results (rule 5). So this callback should use the Reader to look for the stored
  // results before it refuses the writes.
  std::move_only_function<void(const chat::SessionHash&, chat::Reader&)> on_session_ended;
};
// Authenticates the caller once, for a call that consists of several writes.
void authenticate_writer(const CallBasePtr& call, WriterCallbacks callbacks);

// Proposes `command`, and passes its result to `on_result`, whatever the verdict is. `on_result` runs through
// CallBase::post(), which normally uses the thread that received the call. If there is no result, for example
// after a timeout, the call fails.
void propose(const CallBasePtr& call, chat::Command command, auto on_result) {
  call->mark_proposed();
  call->node().write(
      std::move(command), call->deadline(),
      [call, on_result = std::move(on_result)](base::Result<chat::CommandResult> result) mutable {
        call->post([call, on_result = std::move(on_result), result = std::move(result)]() mutable {
          if (result) {
            on_result(*result);
          } else {
            call->fail(std::move(result).error());
          }
        });
      });
}

// Proposes `command`. Calls `on_success` if the verdict is `done`, and fails the call otherwise.
void write_command(const CallBasePtr& call, chat::Command command, WriteCallback on_success);

// Parses the client's request id. If `text` is empty, generates an id and records it in the call, so that
// forwarding uses the same id. The client cannot safely retry a write that it sent without an id.
[[nodiscard]] base::Result<base::RequestId> parse_or_generate_request_id(CallBase& call,
                                                                         const std::string& text);

// Checks that the command's state format may be used, fills in its request key and principal, and proposes it
// with write_as_session().
void write_session_command(const CallBasePtr& call, const std::string& request_id, chat::Command command,
                           WriteCallback on_success);
// Like the overload above, for a write whose response contains only the position.
void write_session_command(const auto& call, chat::Command command) {
  write_session_command(call, call->request().request_id(), std::move(command), respond_with_position(call));
}

// Fills in the request key, the principal and the origin of an admin's command, and proposes it with
// write_as_admin(). If `request_id` is empty, an id is generated.
template <class Command>
void write_admin_command(const CallBasePtr& call, const std::string& request_id, Command command,
                         WriteCallback on_success) {
  const auto id = parse_or_generate_request_id(*call, request_id);
  if (fail_if_error(*call, id)) {
    return;
  }
  command.request.id = *id;
  command.origin = call->origin();
  const chat::StateFormat format = chat::required_format(command);
  write_as_admin(
      call,
      [command = std::move(command)](const std::optional<chat::Principal>& principal) mutable {
        command.principal = principal;
        return with_content_digest(command);
      },
      std::move(on_success), format);
}

// Like the overload above, for a request that has a request id and whose response contains only the position.
void write_admin_command(const auto& call, auto command) {
  write_admin_command(call, call->request().request_id(), std::move(command), respond_with_position(call));
}

}  // namespace parley::service

// Authenticates callers, and runs reads and writes on their behalf (docs/protocol.md, rules 4 and 5). A token
// identifies a session, and a session belongs to an account. A read checks the session in the same read
// snapshot as its data. A write puts the session into its command, and the state machine checks the session
// when it applies the command.
//
// Unless stated otherwise, a function that fails ends the call and does not run its callback. The functions
// may be called on any thread. Internal to src/service.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/query/reader.h"
#include "service/auth/random_values.h"
#include "service/call.h"

namespace parley::service {

using CallBasePtr = std::shared_ptr<CallBase>;

// Returns the session that the token in "Bearer TOKEN" identifies. Checks only the token's format and
// authentication tag, not whether the session still exists.
[[nodiscard]] base::Result<chat::SessionHash> session_from_token(const node::ChatNode& node,
                                                                 const std::string& authorization);

using SessionQuery = std::move_only_function<void(chat::Reader& reader, const chat::SessionInfo& caller,
                                                  const node::AsOf& as_of)>;
// Runs `query` in a read snapshot that contains the caller's session. If `stale` is true, reads the local
// state without a read barrier. A session that is missing from that state is looked up again after a barrier,
// and is refused only if it is still missing.
void read_as_session(const CallBasePtr& call, bool stale, SessionQuery query);
// Like read_as_session(), but without the ReadThrottle, and for a stream or a download, which has no call to
// fail. Errors are passed to `on_error` instead.
void read_with_session(Service::State& service, const chat::SessionHash& session, node::Deadline deadline,
                       bool stale, SessionQuery query, std::move_only_function<void(base::Error)> on_error);

using Query = std::move_only_function<void(chat::Reader& reader, const node::AsOf& as_of)>;
// Runs `query` without requiring a token.
void read_unauthenticated(const CallBasePtr& call, bool stale, Query query);
// Runs `query` linearizably if the caller is the operator, or is an admin in that same read snapshot.
void read_as_admin(const CallBasePtr& call, Query query);
using ViewerQuery =
    std::move_only_function<void(chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of)>;
// Like read_as_admin(), for a query that hides private rooms from admins who are not members. `viewer` is the
// admin's account, or none for the operator.
void read_as_admin_viewer(const CallBasePtr& call, ViewerQuery query);
[[nodiscard]] base::Result<void> check_admin(chat::Reader& reader, chat::AccountId account);

// Builds a write's command for the authenticated caller. It is called at most once for each write.
using MakeCommand = std::function<chat::Command(const chat::Principal&)>;
using WriteCallback = std::move_only_function<void(const chat::CommandResult&)>;
// Proposes the command that `make_command` builds for the caller's session, and calls `on_success` on the
// call's executor if the verdict is `done`.
//
// If this node does not know the session, it looks the session up after a read barrier. If the session has
// ended, the write's stored result is looked up in the same read snapshot, so that a retry still gets its
// first result (rule 5). In that case `on_success` runs on the reading thread.
void write_as_session(const CallBasePtr& call, MakeCommand make_command, WriteCallback on_success);

// Proposes a command that may need admin rights. This function does not check those rights itself:
// - For the operator's call on the admin socket, `make_command` receives nullopt instead of a principal.
// - Any other call is handled as in write_as_session(). The state machine checks that the session's account
//   has the rights that the command needs when it applies the command.
//
// `format` is the state format that the command needs. Until all members support that format, the call fails
// with UPGRADE_UNFINISHED and nothing is proposed.
void write_as_admin(const CallBasePtr& call,
                    std::function<chat::Command(const std::optional<chat::Principal>&)> make_command,
                    WriteCallback on_success, chat::StateFormat format = chat::StateFormat::teams);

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
  // Called if the session has ended. The call may be a retry, so the callback should use the Reader to look
  // up the stored results of the call's writes before it refuses them (rule 5).
  std::move_only_function<void(const chat::SessionHash&, chat::Reader&)> on_session_ended;
};
// Authenticates the caller once, for a call that consists of several writes.
void authenticate_writer(const CallBasePtr& call, WriterCallbacks callbacks);

// Proposes `command`, and passes its result to `on_result` on the call's executor, whatever the verdict is.
// Fails the call if there is no result, for example after a timeout.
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

}  // namespace parley::service

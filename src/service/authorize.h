// Who calls, and may they: tokens to sessions to accounts; docs/protocol.md, rules 4 and 5.
// Private to service. Owned by: nobody. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chat/command.h"
#include "chat/reader.h"
#include "chat/result.h"
#include "service/call.h"

namespace parley::service {

using CallBasePtr = std::shared_ptr<CallBase>;

// The session that the token of "Bearer TOKEN" names. Only its form and tag are looked at.
[[nodiscard]] base::Result<chat::SessionHash> session_of(const node::ChatNode& node,
                                                         const std::string& authorization);

// Runs a query in a snapshot that also holds the caller's session. `stale`: in what the node has applied,
// except that an unknown session is looked for behind a barrier before it is refused.
using SessionQuery = std::move_only_function<void(chat::Reader& reader, const chat::SessionInfo& caller,
                                                  const node::AsOf& as_of)>;
void read_as_session(const CallBasePtr& call, bool stale, SessionQuery query);
// The same for what is no unary call: `refuse` instead of an answer.
void with_session(Service::State& service, const chat::SessionHash& session, node::Deadline deadline,
                  bool stale, SessionQuery query, std::move_only_function<void(base::Error)> refuse);

using Query = std::move_only_function<void(chat::Reader& reader, const node::AsOf& as_of)>;
// Needs no token.
void read_as_anybody(const CallBasePtr& call, bool stale, Query query);
// For the operator, or who is an admin in that snapshot.
void read_as_admin(const CallBasePtr& call, Query query);
[[nodiscard]] base::Result<void> check_admin(chat::Reader& reader, chat::AccountId account);

// A write under a session's authority. An unknown session is first looked up behind a barrier, in one
// snapshot with the remembered result of this write (rule 5). `answer` gets what was done; every refusal ends
// the call. Runs where the caller wants answers to be put together.
using MakeCommand = std::function<chat::Command(const chat::Authority&)>;  // called once
using WriteAnswer = std::move_only_function<void(const chat::CommandResult&)>;
void write_as_session(const CallBasePtr& call, MakeCommand make, WriteAnswer answer);

// The same, or the operator's with no authority. Whether a session may is decided at apply.
void write_as_admin(const CallBasePtr& call,
                    std::function<chat::Command(const std::optional<chat::Authority>&)> make,
                    WriteAnswer answer);

// Of a write whose response has nothing else.
template <class Request, class Response>
[[nodiscard]] WriteAnswer answer_position(const CallPtr<Request, Response>& call) {
  return [call](const chat::CommandResult& result) {
    call->response().set_position(result.position.value());
    call->succeed();
  };
}

// For a call that is several writes: one of the two is called, or the call has failed.
struct WriterFound {
  std::move_only_function<void(const chat::Authority&)> known;
  // Nobody knows the session any more; what it wrote before is remembered in this snapshot (rule 5).
  std::move_only_function<void(const chat::SessionHash&, chat::Reader&)> ended;
};
void find_writer(const CallBasePtr& call, WriterFound found);

// `decided(result)` gets whatever the log says, where the caller wants answers to be put together. Without a
// decision the call ends.
void propose(const CallBasePtr& call, chat::Command command, auto decided) {
  call->note_proposed();
  call->node().write(std::move(command), call->deadline(),
                     [call, decided = std::move(decided)](base::Result<chat::CommandResult> result) mutable {
                       call->post([call, decided = std::move(decided), result = std::move(result)]() mutable {
                         if (result) {
                           decided(*result);
                         } else {
                           call->fail(std::move(result).error());
                         }
                       });
                     });
}

// Proposes `command` and answers the call; every refusal ends it.
void write_command(const CallBasePtr& call, chat::Command command, WriteAnswer answer);

// The text's id, or a new one if it is empty (such a write is not safe to retry). It is the call's from here
// on, whichever node ends it.
[[nodiscard]] base::Result<base::RequestId> request_id_of(CallBase& call, const std::string& text);
[[nodiscard]] base::RequestId new_request_id(const node::ChatNode& node);

}  // namespace parley::service

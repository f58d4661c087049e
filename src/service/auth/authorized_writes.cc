#include "service/auth/authorized_writes.h"

#include <memory>
#include <utility>

#include "chat/model/errors.h"
#include "chat/model/request_validation.h"
#include "service/auth/bearer_token.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"

namespace parley::service {
namespace {

// Handles a session that was not found in the local state. The session may have ended, or it may just be
// newer than the local state. To find out which, waits for a read barrier and looks the session up again
// (rule 5).
void authenticate_writer_after_barrier(const CallBasePtr& call, const chat::SessionHash& session,
                                       WriterCallbacks callbacks) {
  call->service().barrier_reads->read(
      call->deadline(), [call, session, callbacks = std::move(callbacks)](base::Result<chat::Reader*> reader,
                                                                          const node::AsOf&) mutable {
        if (!reader) {
          call->fail(std::move(reader).error());
          return;
        }
        const auto info = (*reader)->session(session);
        if (!info) {
          call->fail(info.error());
        } else if (*info) {
          callbacks.on_authenticated({(*info)->account, session});
          call->service().on_session_found(session, **info);
        } else {
          callbacks.on_session_ended(session, **reader);
        }
      });
}

void authenticate_writer(const CallBasePtr& call, const chat::SessionHash& session,
                         WriterCallbacks callbacks) {
  if (const auto account = call->service().session_cache.find(session)) {
    callbacks.on_authenticated({*account, session});
    call->service().session_renewer->record_use(session);
    return;
  }
  // Try the local state first, which needs no round trip to the leader.
  call->node().read(node::ReadMode::stale, call->deadline(),
                    [call, session, callbacks = std::move(callbacks)](base::Result<chat::Reader*> reader,
                                                                      const node::AsOf&) mutable {
                      if (!reader) {
                        call->fail(std::move(reader).error());
                        return;
                      }
                      const auto info = (*reader)->session(session);
                      if (!info || !*info) {
                        authenticate_writer_after_barrier(call, session, std::move(callbacks));
                        return;
                      }
                      callbacks.on_authenticated({(*info)->account, session});
                      call->service().on_session_found(session, **info);
                    });
}

// Handles a write whose session has ended. A retry gets its stored result, and a new write is refused (rule
// 5).
void respond_from_stored_result(const CallBasePtr& call, chat::Reader& reader, const chat::Command& command,
                                WriteCallback on_success) {
  auto stored_result = reader.stored_result(command);
  if (!stored_result) {
    call->fail(std::move(stored_result).error());
  } else if (!*stored_result) {
    call->fail(chat::session_ended());
  } else if ((*stored_result)->verdict != chat::Verdict::done) {
    call->fail(call->error_for_verdict(**stored_result));
  } else {
    on_success(**stored_result);
  }
}

}  // namespace

void write_as_admin(const CallBasePtr& call,
                    std::function<chat::Command(const std::optional<chat::Principal>&)> make_command,
                    WriteCallback on_success, chat::StateFormat format) {
  require_format(
      call, format,
      [call, make_command = std::move(make_command), on_success = std::move(on_success)]() mutable {
        if (call->is_operator()) {
          write_command(call, make_command(std::nullopt), std::move(on_success));
        } else {
          write_as_session(call, std::move(make_command), std::move(on_success));
        }
      });
}

void write_command(const CallBasePtr& call, chat::Command command, WriteCallback on_success) {
  propose(
      call, std::move(command),
      [&pending_call = *call, on_success = std::move(on_success)](const chat::CommandResult& result) mutable {
        if (result.verdict == chat::Verdict::done) {
          on_success(result);
        } else {
          pending_call.fail(pending_call.error_for_verdict(result));
        }
      });
}

void authenticate_writer(const CallBasePtr& call, WriterCallbacks callbacks) {
  if (const auto session = session_from_token(call->node(), call->authorization())) {
    authenticate_writer(call, *session, std::move(callbacks));
  } else {
    call->fail(session.error());
  }
}

void write_as_session(const CallBasePtr& call, MakeCommand make_command, WriteCallback on_success) {
  const auto session = session_from_token(call->node(), call->authorization());
  if (!session) {
    call->fail(session.error());
    return;
  }
  call->service().recent_callers.record(*session);
  // Fast path for a cached session, which covers most writes. It avoids allocating state for the callbacks
  // below.
  if (const auto account = call->service().session_cache.find(*session)) {
    write_command(call, make_command({*account, *session}), std::move(on_success));
    call->service().session_renewer->record_use(*session);
    return;
  }
  struct Write {
    MakeCommand make_command;
    WriteCallback on_success;
  };
  const auto write = std::make_shared<Write>(std::move(make_command), std::move(on_success));
  authenticate_writer(
      call, *session,
      {.on_authenticated =
           [call, write](const chat::Principal& principal) {
             write_command(call, write->make_command(principal), std::move(write->on_success));
           },
       .on_session_ended =
           [call, write](const chat::SessionHash& ended_session, chat::Reader& reader) {
             respond_from_stored_result(call, reader, write->make_command({chat::AccountId(), ended_session}),
                                        std::move(write->on_success));
           }});
}

base::Result<base::RequestId> parse_or_generate_request_id(CallBase& call, const std::string& text) {
  if (!text.empty()) {
    return chat::check_request_id(text);
  }
  const auto id = new_request_id(call.node());
  call.record_request_id(id);
  return id;
}

void write_session_command(const CallBasePtr& call, const std::string& request_id, chat::Command command,
                           WriteCallback on_success) {
  const auto id = parse_or_generate_request_id(*call, request_id);
  if (fail_if_error(*call, id)) {
    return;
  }
  const chat::StateFormat format = chat::required_format(command);
  const chat::RequestKey key{*id, chat::content_digest(command)};
  MakeCommand make_command = [key, command = std::move(command)](const chat::Principal& principal) mutable {
    std::visit(
        [&](auto& c) {
          if constexpr (requires {
                          c.request;
                          c.principal;
                        }) {
            c.request = key;
            c.principal = principal;
          }
        },
        command);
    return std::move(command);
  };
  // This is the fast path, which most writes take. It skips require_format() and the closure that it needs.
  if (call->service().format >= format) {
    write_as_session(call, std::move(make_command), std::move(on_success));
    return;
  }
  require_format(
      call, format,
      [call, make_command = std::move(make_command), on_success = std::move(on_success)]() mutable {
        write_as_session(call, std::move(make_command), std::move(on_success));
      });
}

}  // namespace parley::service

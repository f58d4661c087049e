#include "service/auth/authorization.h"

#include <chrono>
#include <utility>

#include "base/text/ascii_case.h"
#include "chat/model/errors.h"
#include "chat/model/request_validation.h"
#include "chat/model/session_token.h"
#include "service/auth/state_format_gate.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

base::Error unauthenticated(std::string reason, std::string message) {
  return base::refused(base::Code::unauthenticated, std::move(reason), std::move(message));
}

// Returns the token from "Bearer TOKEN". The scheme name is case-insensitive.
std::optional<std::string_view> parse_bearer_token(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const bool has_scheme =
      authorization.size() > kScheme.size() && base::starts_with_ignoring_case(authorization, kScheme);
  return has_scheme ? std::optional(authorization.substr(kScheme.size())) : std::nullopt;
}

// Looks up a session and runs a query for it. If a stale read does not find the session, a second attempt
// follows after a read barrier.
struct SessionLookup : std::enable_shared_from_this<SessionLookup> {
  chat::SessionHash session;
  node::Deadline deadline;
  SessionQuery query;
  std::move_only_function<void(base::Error)> on_error;

  // Returns true if the query ran or an error was reported, and false if a second attempt is needed.
  bool try_lookup(Service::State& service, base::Result<chat::Reader*> reader, const node::AsOf& as_of,
                  bool is_last_attempt) {
    if (!reader) {
      on_error(std::move(reader).error());
      return true;
    }
    auto info = (*reader)->session(session);
    if (!info) {
      on_error(std::move(info).error());
      return true;
    }
    if (*info) {
      service.on_session_found(session, **info);
      query(**reader, **info, as_of);
      return true;
    }
    if (is_last_attempt) {
      on_error(chat::session_ended());
    }
    return is_last_attempt;
  }
};

std::shared_ptr<SessionLookup> make_session_lookup(const chat::SessionHash& session, node::Deadline deadline,
                                                   SessionQuery query,
                                                   std::move_only_function<void(base::Error)> on_error) {
  auto lookup = std::make_shared<SessionLookup>();
  lookup->session = session;
  lookup->deadline = deadline;
  lookup->query = std::move(query);
  lookup->on_error = std::move(on_error);
  return lookup;
}

// Starts the lookup with a stale or a linearizable read. If a stale read does not find the session, a second
// read follows after a read barrier. `permit`, if not null, covers only the first read. The second goes
// through BarrierReads, which has its own limit.
void start_session_lookup(Service::State& service, const std::shared_ptr<SessionLookup>& lookup, bool stale,
                          const std::shared_ptr<ReadThrottle::Permit>& permit) {
  // Capturing `service` by reference is safe. The lookup's two callbacks own the call or stream, which keeps
  // the service's state alive.
  auto on_read = [&service, lookup, stale, permit](base::Result<chat::Reader*> reader,
                                                   const node::AsOf& as_of) {
    const bool has_reader = reader.has_value();
    const auto began = std::chrono::steady_clock::now();
    if (!lookup->try_lookup(service, std::move(reader), as_of, !stale)) {
      service.barrier_reads->read(
          lookup->deadline,
          [&service, lookup](base::Result<chat::Reader*> barrier_reader, const node::AsOf& barrier_as_of) {
            (void)lookup->try_lookup(service, std::move(barrier_reader), barrier_as_of, true);
          });
    }
    if (permit) {
      permit->release(optional_if(has_reader, std::chrono::steady_clock::now() - began));
    }
  };
  service.node.read(stale ? node::ReadMode::stale : node::ReadMode::linearizable, lookup->deadline,
                    std::move(on_read));
}

// Looks up a session that the local state does not contain. Only after a read barrier is it certain that the
// session has ended, and is not just newer than the local state (rule 5).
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

base::Result<chat::SessionHash> session_from_token(const node::ChatNode& node,
                                                   const std::string& authorization) {
  if (authorization.empty()) {
    return std::unexpected(
        unauthenticated("TOKEN_MISSING", "This call requires a session token; log in first."));
  }
  const auto text = parse_bearer_token(authorization);
  if (!text) {
    return std::unexpected(
        unauthenticated("TOKEN_MALFORMED", "The Authorization header must have the form \"Bearer TOKEN\"."));
  }
  const auto key = node.token_key();
  if (!key) {
    return std::unexpected(not_bootstrapped());
  }
  const auto session = chat::check_token(*key, *text);
  if (!session) {
    return std::unexpected(unauthenticated("TOKEN_MALFORMED", "The session is not valid; log in again."));
  }
  return *session;
}

void read_with_session(Service::State& service, const chat::SessionHash& session, node::Deadline deadline,
                       bool stale, SessionQuery query, std::move_only_function<void(base::Error)> on_error) {
  start_session_lookup(service, make_session_lookup(session, deadline, std::move(query), std::move(on_error)),
                       stale, nullptr);
}

void read_as_session(const CallBasePtr& call, bool stale, SessionQuery query) {
  auto session = session_from_token(call->node(), call->authorization());
  if (!session) {
    call->fail(std::move(session).error());
    return;
  }
  call->service().recent_callers.record(*session);
  auto start = [call, session = *session, stale,
                query = std::move(query)](const std::shared_ptr<ReadThrottle::Permit>& permit) mutable {
    const auto lookup = make_session_lookup(session, call->deadline(), std::move(query),
                                            [call](base::Error error) { call->fail(std::move(error)); });
    start_session_lookup(call->service(), lookup, stale, permit);
  };
  if (!call->service().read_throttle->admit({*session, stale}, std::move(start))) {
    call->fail(overloaded());
  }
}

void read_unauthenticated(const CallBasePtr& call, bool stale, Query query) {
  auto done = [call, query = std::move(query)](base::Result<chat::Reader*> reader,
                                               const node::AsOf& as_of) mutable {
    if (!fail_if_error(*call, reader)) {
      call->service().observe_format((*reader)->format());
      query(**reader, as_of);
    }
  };
  if (!call->node().token_key()) {
    call->fail(not_bootstrapped());
  } else if (stale) {
    call->node().read(node::ReadMode::stale, call->deadline(), std::move(done));
  } else {
    call->service().barrier_reads->read(call->deadline(), std::move(done));
  }
}

base::Result<void> check_admin(chat::Reader& reader, chat::AccountId account) {
  const auto standing = reader.standing(account);
  if (standing == chat::Standing::admin) {
    return {};
  }
  return std::unexpected(standing ? chat::error_of(chat::Verdict::not_admin) : standing.error());
}

void read_as_admin_viewer(const CallBasePtr& call, ViewerQuery query) {
  if (call->is_operator()) {
    read_unauthenticated(call, false,
                         [query = std::move(query)](chat::Reader& reader, const node::AsOf& as_of) mutable {
                           query(reader, chat::AccountId(), as_of);
                         });
    return;
  }
  read_as_session(call, false,
                  [call, query = std::move(query)](chat::Reader& reader, const chat::SessionInfo& caller,
                                                   const node::AsOf& as_of) mutable {
                    if (!fail_if_error(*call, check_admin(reader, caller.account))) {
                      query(reader, caller.account, as_of);
                    }
                  });
}

void read_as_admin(const CallBasePtr& call, Query query) {
  read_as_admin_viewer(call,
                       [query = std::move(query)](chat::Reader& reader, chat::AccountId,
                                                  const node::AsOf& as_of) mutable { query(reader, as_of); });
}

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

}  // namespace parley::service

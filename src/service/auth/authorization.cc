#include "service/auth/authorization.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <utility>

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
std::optional<std::string_view> bearer(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const bool begins =
      authorization.size() > kScheme.size() &&
      std::ranges::equal(kScheme, authorization.substr(0, kScheme.size()), {}, {}, [](char c) {
        return static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      });
  return begins ? std::optional(authorization.substr(kScheme.size())) : std::nullopt;
}

// Looks up a session and runs a query for it. If a stale read does not find the session, a second attempt
// follows after a read barrier.
struct SessionLook : std::enable_shared_from_this<SessionLook> {
  chat::SessionHash session;
  node::Deadline deadline;
  SessionQuery query;
  std::move_only_function<void(base::Error)> refuse;

  // Returns true if the query ran or an error was reported, and false if a second attempt is needed.
  bool look(Service::State& service, base::Result<chat::Reader*> reader, const node::AsOf& as_of,
            bool is_last) {
    if (!reader) {
      refuse(std::move(reader).error());
      return true;
    }
    auto info = (*reader)->session(session);
    if (!info) {
      refuse(std::move(info).error());
      return true;
    }
    if (*info) {
      service.knows(session, **info);
      query(**reader, **info, as_of);
      return true;
    }
    if (is_last) {
      refuse(chat::session_ended());
    }
    return is_last;
  }
};

std::shared_ptr<SessionLook> make_look(const chat::SessionHash& session, node::Deadline deadline,
                                       SessionQuery query,
                                       std::move_only_function<void(base::Error)> refuse) {
  auto look = std::make_shared<SessionLook>();
  look->session = session;
  look->deadline = deadline;
  look->query = std::move(query);
  look->refuse = std::move(refuse);
  return look;
}

// `permit`, if not null, covers only the first attempt. Second attempts go through BarrierReads, which has
// its own limit.
void begin_look(Service::State& service, const std::shared_ptr<SessionLook>& look, bool stale,
                const std::shared_ptr<ReadThrottle::Permit>& permit) {
  // Capturing `service` by reference is safe. The lookup's two callbacks own the call or stream, which keeps
  // the service's state alive.
  auto on_read = [&service, look, stale, permit](base::Result<chat::Reader*> reader,
                                                 const node::AsOf& as_of) {
    const bool has_reader = reader.has_value();
    const auto began = std::chrono::steady_clock::now();
    if (!look->look(service, std::move(reader), as_of, !stale)) {
      service.barrier->read(
          look->deadline, [&service, look](base::Result<chat::Reader*> later, const node::AsOf& as_of_later) {
            (void)look->look(service, std::move(later), as_of_later, true);
          });
    }
    if (permit) {
      permit->release(given(has_reader, std::chrono::steady_clock::now() - began));
    }
  };
  service.node.read(stale ? node::ReadMode::stale : node::ReadMode::linearizable, look->deadline,
                    std::move(on_read));
}

// Looks up a session that the local state does not contain. Only after a read barrier is it certain that the
// session has ended, and is not just newer than the local state (rule 5).
void look_up_writer(const CallBasePtr& call, const chat::SessionHash& session, WriterFound found) {
  call->service().barrier->read(call->deadline(),
                                [call, session, found = std::move(found)](base::Result<chat::Reader*> reader,
                                                                          const node::AsOf&) mutable {
                                  if (!reader) {
                                    call->fail(std::move(reader).error());
                                    return;
                                  }
                                  const auto info = (*reader)->session(session);
                                  if (!info) {
                                    call->fail(info.error());
                                  } else if (*info) {
                                    found.known({(*info)->account, session});
                                    call->service().knows(session, **info);
                                  } else {
                                    found.ended(session, **reader);
                                  }
                                });
}

void find_writer(const CallBasePtr& call, const chat::SessionHash& session, WriterFound found) {
  if (const auto account = call->service().sessions.find(session)) {
    found.known({*account, session});
    call->service().use->used(session);
    return;
  }
  // Try the local state first, which needs no round trip to the leader.
  call->node().read(node::ReadMode::stale, call->deadline(),
                    [call, session, found = std::move(found)](base::Result<chat::Reader*> reader,
                                                              const node::AsOf&) mutable {
                      if (!reader) {
                        call->fail(std::move(reader).error());
                        return;
                      }
                      const auto info = (*reader)->session(session);
                      if (!info || !*info) {
                        look_up_writer(call, session, std::move(found));
                        return;
                      }
                      found.known({(*info)->account, session});
                      call->service().knows(session, **info);
                    });
}

// Handles a write whose session has ended. A retry gets its stored result, and a new write is refused (rule
// 5).
void answer_from_memory(const CallBasePtr& call, chat::Reader& reader, const chat::Command& command,
                        WriteAnswer answer) {
  auto remembered = reader.remembered(command);
  if (!remembered) {
    call->fail(std::move(remembered).error());
  } else if (!*remembered) {
    call->fail(chat::session_ended());
  } else if ((*remembered)->verdict != chat::Verdict::done) {
    call->fail(call->refusal(**remembered));
  } else {
    answer(**remembered);
  }
}

}  // namespace

base::Result<chat::SessionHash> session_of(const node::ChatNode& node, const std::string& authorization) {
  if (authorization.empty()) {
    return std::unexpected(unauthenticated("TOKEN_MISSING", "This call needs a token; log in first."));
  }
  const auto text = bearer(authorization);
  if (!text) {
    return std::unexpected(unauthenticated("TOKEN_MALFORMED", "The authorization must be \"Bearer TOKEN\"."));
  }
  const auto key = node.token_key();
  if (!key) {
    return std::unexpected(not_founded());
  }
  const auto session = chat::check_token(*key, *text);
  if (!session) {
    return std::unexpected(unauthenticated("TOKEN_MALFORMED", "The session is not valid; log in again."));
  }
  return *session;
}

void with_session(Service::State& service, const chat::SessionHash& session, node::Deadline deadline,
                  bool stale, SessionQuery query, std::move_only_function<void(base::Error)> refuse) {
  begin_look(service, make_look(session, deadline, std::move(query), std::move(refuse)), stale, nullptr);
}

void read_as_session(const CallBasePtr& call, bool stale, SessionQuery query) {
  auto session = session_of(call->node(), call->authorization());
  if (!session) {
    call->fail(std::move(session).error());
    return;
  }
  call->service().recent_callers.record(*session);
  auto start = [call, session = *session, stale,
                query = std::move(query)](const std::shared_ptr<ReadThrottle::Permit>& permit) mutable {
    const auto look = make_look(session, call->deadline(), std::move(query),
                                [call](base::Error error) { call->fail(std::move(error)); });
    begin_look(call->service(), look, stale, permit);
  };
  if (!call->service().read_throttle->admit({*session, stale}, std::move(start))) {
    call->fail(overloaded());
  }
}

void read_as_anybody(const CallBasePtr& call, bool stale, Query query) {
  auto done = [call, query = std::move(query)](base::Result<chat::Reader*> reader,
                                               const node::AsOf& as_of) mutable {
    if (!refused_any(*call, reader)) {
      call->service().has_seen((*reader)->format());
      query(**reader, as_of);
    }
  };
  if (!call->node().token_key()) {
    call->fail(not_founded());
  } else if (stale) {
    call->node().read(node::ReadMode::stale, call->deadline(), std::move(done));
  } else {
    call->service().barrier->read(call->deadline(), std::move(done));
  }
}

base::Result<void> check_admin(chat::Reader& reader, chat::AccountId account) {
  const auto standing = reader.standing(account);
  if (standing == chat::Standing::admin) {
    return {};
  }
  return std::unexpected(standing ? chat::error_of(chat::Verdict::not_admin) : standing.error());
}

void read_as_admin(const CallBasePtr& call, Query query) {
  if (call->is_operator()) {
    read_as_anybody(call, false, std::move(query));
    return;
  }
  read_as_session(call, false,
                  [call, query = std::move(query)](chat::Reader& reader, const chat::SessionInfo& caller,
                                                   const node::AsOf& as_of) mutable {
                    if (!refused_any(*call, check_admin(reader, caller.account))) {
                      query(reader, as_of);
                    }
                  });
}

void write_as_admin(const CallBasePtr& call,
                    std::function<chat::Command(const std::optional<chat::Authority>&)> make,
                    WriteAnswer answer) {
  with_format(call, chat::StateFormat::teams,
              [call, make = std::move(make), answer = std::move(answer)]() mutable {
                if (call->is_operator()) {
                  write_command(call, make(std::nullopt), std::move(answer));
                } else {
                  write_as_session(call, std::move(make), std::move(answer));
                }
              });
}

void write_command(const CallBasePtr& call, chat::Command command, WriteAnswer answer) {
  propose(call, std::move(command),
          [&asked = *call, answer = std::move(answer)](const chat::CommandResult& result) mutable {
            if (result.verdict == chat::Verdict::done) {
              answer(result);
            } else {
              asked.fail(asked.refusal(result));
            }
          });
}

void find_writer(const CallBasePtr& call, WriterFound found) {
  if (const auto session = session_of(call->node(), call->authorization())) {
    find_writer(call, *session, std::move(found));
  } else {
    call->fail(session.error());
  }
}

void write_as_session(const CallBasePtr& call, MakeCommand make, WriteAnswer answer) {
  const auto session = session_of(call->node(), call->authorization());
  if (!session) {
    call->fail(session.error());
    return;
  }
  call->service().recent_callers.record(*session);
  // Fast path for a cached session, which covers most writes. It avoids allocating state for the callbacks
  // below.
  if (const auto account = call->service().sessions.find(*session)) {
    write_command(call, make({*account, *session}), std::move(answer));
    call->service().use->used(*session);
    return;
  }
  struct Write {
    MakeCommand make;
    WriteAnswer answer;
  };
  const auto write = std::make_shared<Write>(std::move(make), std::move(answer));
  find_writer(call, *session,
              {.known =
                   [call, write](const chat::Authority& author) {
                     write_command(call, write->make(author), std::move(write->answer));
                   },
               .ended =
                   [call, write](const chat::SessionHash& ended, chat::Reader& reader) {
                     answer_from_memory(call, reader, write->make({chat::AccountId(), ended}),
                                        std::move(write->answer));
                   }});
}

base::RequestId new_request_id(const node::ChatNode& node) {
  std::array<std::uint8_t, 10> random{};
  randombytes_buf(random.data(), random.size());
  return base::make_request_id(node.server_time_unix_ms(), random);
}

base::Result<base::RequestId> request_id_of(CallBase& call, const std::string& text) {
  if (!text.empty()) {
    return chat::check_request_id(text);
  }
  const auto id = new_request_id(call.node());
  call.note_request_id(id);
  return id;
}

}  // namespace parley::service

#include "service/auth/authorized_reads.h"

#include <chrono>
#include <memory>
#include <utility>

#include "chat/model/errors.h"
#include "service/auth/bearer_token.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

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
  // Capturing `service` by reference is safe. The lambda holds `lookup`, whose callbacks `query` and
  // `on_error` own the API call or stream that is being served. That call or stream keeps the service's state
  // alive.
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

}  // namespace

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

}  // namespace parley::service

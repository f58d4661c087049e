// Runs a handler's query on behalf of the caller (docs/protocol.md, rules 4 and 5). The check of the caller's
// session and admin rights uses the same read snapshot as the query, so neither the session nor the rights
// can change between the check and the query.
//
// Unless stated otherwise, each function handles a failure by passing the error to CallBase::fail(). The
// query then does not run. The functions may be called on any thread. Internal to src/service.
#pragma once

#include <functional>

#include "chat/query/reader.h"
#include "service/call.h"

namespace parley::service {

using SessionQuery = std::move_only_function<void(chat::Reader& reader, const chat::SessionInfo& caller,
                                                  const node::AsOf& as_of)>;
// Looks up the caller's session, and runs `query` in the same read snapshot. If `stale` is true, reads the
// local state without a read barrier. That state may be too old to contain a new session. So if the session
// is missing, the lookup is repeated after a barrier, and the call is refused only if the session is still
// missing.
void read_as_session(const CallBasePtr& call, bool stale, SessionQuery query);
// Like read_as_session(), but for a stream or a download. These have no call object on which to report an
// error, so errors are passed to `on_error`. Unlike read_as_session(), this function bypasses the
// ReadThrottle, which limits each session's concurrent reads.
void read_with_session(Service::State& service, const chat::SessionHash& session, node::Deadline deadline,
                       bool stale, SessionQuery query, std::move_only_function<void(base::Error)> on_error);

using Query = std::move_only_function<void(chat::Reader& reader, const node::AsOf& as_of)>;
// Runs `query` without requiring a token. If `stale` is true, reads the local state without a read barrier.
void read_unauthenticated(const CallBasePtr& call, bool stale, Query query);
// Runs `query` linearizably if the caller is the operator or an admin. The check that the caller is an admin
// uses the same read snapshot as `query`.
void read_as_admin(const CallBasePtr& call, Query query);
using ViewerQuery =
    std::move_only_function<void(chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of)>;
// Like read_as_admin(), for a query that hides a private room from an admin who is not in that room. `viewer`
// is the admin's account, or none for the operator.
void read_as_admin_viewer(const CallBasePtr& call, ViewerQuery query);
// Returns an error unless `account` is an admin.
[[nodiscard]] base::Result<void> check_admin(chat::Reader& reader, chat::AccountId account);

}  // namespace parley::service

// ForeignServers records which of the configured servers are foreign. A foreign server is an address that
// cannot serve this client, because it is either not a client port (a peer port, for example) or a node of
// another cluster. The client assumes that a node belongs to another cluster if the node rejects the client's
// token as malformed. A damaged token therefore makes the nodes of the right cluster count as foreign too.
//
// A call or watch moves on to the other servers, and treats a foreign server's error as final only once all
// servers are foreign.
//
// Each call and each watch has its own instance. Not thread-safe. Internal to the client library.
#pragma once

#include <cstddef>
#include <map>

#include "base/error.h"
#include "client/attempt_error.h"

namespace parley::client {

class ForeignServers {
 public:
  explicit ForeignServers(std::size_t server_count) : server_count_(server_count) {}

  // Records a failed attempt at `server`, replacing any earlier record of that server.
  void record_failure(std::size_t server, const AttemptError& attempt);

  [[nodiscard]] bool are_all_foreign() const { return errors_.size() == server_count_; }
  // Returns the error of `server` if that server is foreign, and null otherwise.
  [[nodiscard]] const base::Error* find_error(std::size_t server) const;
  // Returns the error to report when all servers are foreign. An error from a node of another cluster is
  // preferred to the error for a wrong port.
  [[nodiscard]] AttemptError final_error() const;

 private:
  std::size_t server_count_;
  std::map<std::size_t, base::Error> errors_;
};

}  // namespace parley::client

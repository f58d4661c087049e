// BarrierReads batches the linearizable reads that the service makes without a confirmed session, such as the
// reads of a login or of the operator, and the check before an unknown token is refused (docs/api.md,
// "Tokens"). Only one such read is in flight per node, however many callers there are. Callers that arrive
// meanwhile share the next read, which starts after their arrival and is therefore linearizable for them too.
//
// Thread-safe. The read in flight keeps this object alive. Internal to src/service.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "node/api/chat_node.h"

namespace parley::service {

class BarrierReads : public std::enable_shared_from_this<BarrierReads> {
 public:
  using Clock = std::function<node::Deadline()>;

  explicit BarrierReads(node::ChatNode& node, Clock clock = std::chrono::steady_clock::now)
      : node_(node), clock_(std::move(clock)) {}

  // Behaves like a linearizable ChatNode::read(), except that waiting reads are run together as one batch,
  // with a single read barrier. Fails with RESOURCE_EXHAUSTED if too many reads are waiting. A read's
  // deadline is checked only when the running batch ends, so a timeout can be reported about a second late.
  void read(node::Deadline deadline, node::ReadCallback done);

 private:
  struct PendingRead {
    node::Deadline deadline;
    node::ReadCallback done;
  };
  void start_batch(std::vector<PendingRead> batch);
  void finish_batch(std::vector<PendingRead> batch, base::Result<chat::Reader*> reader,
                    const node::AsOf& as_of);
  void start_next_batch(std::vector<PendingRead> next_batch, node::Deadline now);

  node::ChatNode& node_;
  const Clock clock_;
  std::mutex mutex_;
  std::vector<PendingRead> waiting_;
  bool in_flight_ = false;
};

}  // namespace parley::service

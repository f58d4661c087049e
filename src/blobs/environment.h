// Environment is the interface through which a BlobService reaches everything except its disk: the clock, the
// cluster's members, the network and the state. Its methods are called on the blob thread. They must not
// block or call back into the BlobService before they return.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/error.h"
#include "blobs/message.h"

namespace parley::blobs {

using Time = std::chrono::steady_clock::time_point;

using PutDone = std::move_only_function<void(base::Result<void>)>;
using GetDone = std::move_only_function<void(base::Result<base::Payload>)>;
using ScrubReports =
    std::map<base::NodeId, std::optional<ScrubReport>>;  // nullopt if the node has not answered.
using SurveyDone = std::move_only_function<void(base::Result<ScrubReports>)>;

struct Members {
  base::ClusterId cluster_id;
  base::NodeId self;
  std::set<base::NodeId> others;
  std::set<base::NodeId> voters;
};

class Environment {
 public:
  virtual ~Environment() = default;
  [[nodiscard]] virtual Time now() = 0;
  [[nodiscard]] virtual const Members& members() = 0;
  [[nodiscard]] virtual CorrelationId next_correlation_id() = 0;
  // Returns false if the message could not be sent. A message that was sent can still be lost.
  virtual bool send(base::NodeId to, Message message) = 0;
  // Starts a linearizable read of the blobs that the state references, in a range of buckets that begins at
  // `first_bucket`. The result must be passed to Scrubber::on_referenced_blobs() exactly once. If the cluster
  // has a file store, the result may leave out the blobs that are safely stored there, so that the scrubber
  // deletes their local copies.
  virtual void read_referenced_blobs(unsigned first_bucket) = 0;
  // Logs a warning for the operator. A node logs at most one of these warnings per minute.
  virtual void warn(const std::string& warning) = 0;
};

}  // namespace parley::blobs

// Ports: all that the keeper of blobs knows of the world beyond its disk. Owned by: whoever runs the keeper.
// Called on the keeper's thread; none blocks or calls back.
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
using Reports = std::map<base::NodeId, std::optional<Report>>;  // nothing: silent
using SurveyDone = std::move_only_function<void(base::Result<Reports>)>;

struct Members {
  base::ClusterId cluster_id;
  base::NodeId self;
  std::set<base::NodeId> others;
  std::set<base::NodeId> voters;
};

class Ports {
 public:
  virtual ~Ports() = default;
  [[nodiscard]] virtual Time now() = 0;
  [[nodiscard]] virtual const Members& members() = 0;
  [[nodiscard]] virtual AskId next_ask() = 0;
  // False: it has not left.
  virtual bool send(base::NodeId to, Message message) = 0;
  // A linearizable read, answered once by Patrol::on_named.
  virtual void read_named(unsigned first_shelf) = 0;
  // For the operator.
  virtual void warn(const std::string& what) = 0;
};

}  // namespace parley::blobs

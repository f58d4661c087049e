// Checks that a history is linearizable, and that every node ends up with the messages that the history
// implies.
//
// A general linearizability checker must search for a valid order. Here every operation has a log position,
// so sorting by position gives the order. The history is linearizable if that order meets two conditions:
// 1. If operation A completed before operation B began, B is not ordered before A.
// 2. A model of the chat that executes the operations in position order returns the recorded responses.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/soak/support/history.h"

namespace parley::testing {

enum class Anomaly : std::uint8_t {
  lost,        // A node lacks an acknowledged message.
  duplicated,  // A node has a message twice, or two writes returned the same position.
  reordered,   // The positions contradict real time, or a node's inbox is in the wrong order.
  // A node has a message that the recorded operations do not explain, or one with the wrong read state.
  diverged,
  // A response differs from the expected one. The checker finds the expected response by executing all
  // operations in position order.
  misread,
  count,
};

struct CheckResult {
  std::array<std::uint64_t, static_cast<std::size_t>(Anomaly::count)> anomalies{};
  std::vector<std::string> examples;  // Descriptions of the first few anomalies.

  [[nodiscard]] std::uint64_t operator[](Anomaly anomaly) const {
    return anomalies[static_cast<std::size_t>(anomaly)];
  }
  [[nodiscard]] bool is_clean() const { return anomalies == decltype(anomalies){}; }
  void add(Anomaly anomaly, std::string example);
};

// `nodes` maps each node id to the inboxes that the node held after the last operation.
[[nodiscard]] CheckResult check_history(std::vector<Operation> history, const std::map<int, Inboxes>& nodes);

}  // namespace parley::testing

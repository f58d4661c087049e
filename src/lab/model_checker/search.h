// The breadth-first search over the states of a ClusterModel. Calls on different threads are independent.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "lab/model_checker/model_checker.h"

namespace parley::lab::model_checker {

// The reason why a search ended without a verdict.
struct Interruption {
  enum class Cause : std::uint8_t { too_many_states, asymmetry, term_disorder };

  Cause cause = Cause::too_many_states;
  std::string details;
};

// Explores the states of the model within `bounds`, which must be valid, and stops at the first violation.
// The search uses the techniques for skipping states (reductions) that `options` enables.
[[nodiscard]] std::expected<Report, Interruption> search(const Bounds& bounds, const Options& options);

}  // namespace parley::lab::model_checker

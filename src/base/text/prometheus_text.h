// Reads single values from Prometheus' text format, as a node serves it at /metrics.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::base {

// Returns the value of the metric `name`, or nullopt if the metric is missing. If the metric has labels,
// `name` must include them exactly as the text has them, as in `parley_peer_healthy{node="2"}`.
[[nodiscard]] std::optional<double> find_metric(std::string_view text, std::string_view name);

// Returns the value of the first label of the metric `name`, or an empty string if the metric is missing.
[[nodiscard]] std::string find_metric_label(std::string_view text, std::string_view name);

// Returns true if the metric `name` is present with labels, even if their values are empty.
[[nodiscard]] bool has_labelled_metric(std::string_view text, std::string_view name);

}  // namespace parley::base

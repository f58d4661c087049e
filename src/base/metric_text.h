// Reads single values from Prometheus' text format, as a node serves it at /metrics.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::base {

// The value of the metric `name`, which has no labels.
[[nodiscard]] std::optional<double> find_metric(std::string_view text, std::string_view name);

// The value of the first label of the metric `name`. Empty if the metric is missing.
[[nodiscard]] std::string find_metric_label(std::string_view text, std::string_view name);

}  // namespace parley::base

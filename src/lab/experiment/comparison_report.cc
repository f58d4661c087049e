#include "lab/experiment/comparison_report.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace parley::lab {
namespace {

// Returns the quotient with one decimal place. It avoids floating point, so that every machine agrees.
std::string quotient_text(std::uint64_t dividend, std::uint64_t divisor, std::string_view unit = "") {
  if (divisor == 0) {
    return "-";
  }
  const std::uint64_t tenths = (20 * dividend + divisor) / (2 * divisor);
  return fmt::format("{}.{}{}", tenths / 10, tenths % 10, unit);
}

std::string answered_share(const Availability& availability) {
  return quotient_text(100 * availability.answered, availability.requests, "%");
}

// Returns a row with one cell for each kind of fault. `cell` receives the kind and its counts.
std::string promise_row(std::string_view label, const ProtocolResults& results, const auto& cell) {
  std::string row = fmt::format("{:<20}", label);
  for (const FaultKind kind : kAllFaultKinds) {
    row += fmt::format("  {:>{}}", cell(kind, results.by_fault[std::to_underlying(kind)]),
                       fault_kind_name(kind).size());
  }
  return row + '\n';
}

std::string promise_table(const ProtocolResults& results) {
  std::string table = promise_row(results.name, results,
                                  [](FaultKind kind, const RunCounts&) { return fault_kind_name(kind); });
  table += promise_row("  all runs", results, [](FaultKind, const RunCounts& counts) { return counts.runs; });
  for (const Promise promise : kAllPromises) {
    table += promise_row(
        fmt::format("  {}", promise_name(promise)), results,
        [promise](FaultKind, const RunCounts& counts) { return counts.broken[std::to_underlying(promise)]; });
  }
  if (std::ranges::any_of(results.by_fault, [](const RunCounts& counts) { return counts.stopped > 0; })) {
    table += promise_row("  stopped (storm)", results,
                         [](FaultKind, const RunCounts& counts) { return counts.stopped; });
  }
  table += promise_row("  sends acknowledged", results,
                       [](FaultKind, const RunCounts& counts) { return answered_share(counts.sends); });
  table += promise_row("  reads answered", results,
                       [](FaultKind, const RunCounts& counts) { return answered_share(counts.reads); });
  return table;
}

std::string availability_and_cost_table(const Comparison& comparison) {
  constexpr std::string_view kRow = "{:<19}  {:>10}  {:>10}  {:>10}  {:>18}  {:>21}\n";
  std::string table = fmt::format("{:<19}  {:>34}\n", "", "requests answered with");
  table += fmt::format(kRow, "", "1 server", "2 servers", "3 servers", "messages per write",
                       "round trips per write");
  for (const ProtocolResults& results : comparison.protocols) {
    const auto answered = [&](std::size_t servers) {
      return answered_share(results.availability_and_cost.availability[servers - 1]);
    };
    const WriteCost& cost = results.availability_and_cost.write_cost;
    table +=
        fmt::format(kRow, results.name, answered(1), answered(2), answered(3),
                    quotient_text(cost.messages, cost.writes), quotient_text(cost.hops, 2 * cost.writes));
  }
  return table;
}

nlohmann::ordered_json results_as_json(const ProtocolResults& results) {
  nlohmann::ordered_json json{{"name", results.name}, {"title", results.title}};
  for (const FaultKind kind : kAllFaultKinds) {
    const RunCounts& counts = results.by_fault[std::to_underlying(kind)];
    nlohmann::ordered_json& cell = json["faults"][std::string(fault_kind_name(kind))];
    cell["runs"] = counts.runs;
    cell["stopped"] = counts.stopped;
    for (const Promise promise : kAllPromises) {
      cell["broken"][std::string(promise_name(promise))] = counts.broken[std::to_underlying(promise)];
    }
    cell["sends"] = {{"requests", counts.sends.requests}, {"answered", counts.sends.answered}};
    cell["reads"] = {{"requests", counts.reads.requests}, {"answered", counts.reads.answered}};
  }
  std::size_t servers = 0;
  for (const Availability& availability : results.availability_and_cost.availability) {
    json["availability"].push_back({{"servers_alive", ++servers},
                                    {"requests", availability.requests},
                                    {"answered", availability.answered}});
  }
  const WriteCost& cost = results.availability_and_cost.write_cost;
  json["write_cost"] = {{"writes", cost.writes}, {"messages", cost.messages}, {"hops", cost.hops}};
  return json;
}

}  // namespace

std::string format_comparison_table(const Comparison& comparison) {
  std::string text =
      fmt::format("Runs that broke each promise, by kind of fault ({} {}, seed {})\n", comparison.schedules,
                  comparison.schedules == 1 ? "schedule" : "schedules", comparison.seed);
  for (const ProtocolResults& results : comparison.protocols) {
    text += '\n' + promise_table(results);
  }
  return text + "\nAvailability and cost\n\n" + availability_and_cost_table(comparison);
}

std::string format_comparison_json(const Comparison& comparison) {
  nlohmann::ordered_json json{{"schedules", comparison.schedules}, {"seed", comparison.seed}};
  json["protocols"] = nlohmann::ordered_json::array();
  for (const ProtocolResults& results : comparison.protocols) {
    json["protocols"].push_back(results_as_json(results));
  }
  return json.dump(2) + '\n';
}

}  // namespace parley::lab

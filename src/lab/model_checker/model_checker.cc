#include "lab/model_checker/model_checker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "lab/model_checker/search.h"

namespace parley::lab::model_checker {
namespace {

// Each search has a limit on its number of states, and this is the highest value allowed for that limit.
// State ids have 32 bits. This value leaves a margin below the largest id, because a search may exceed its
// limit by the successors of one state.
constexpr std::uint64_t kLargestStateLimit = 2'000'000'000;

// Returns the reason why the term-order reduction would be unsound within `bounds`, or nullopt if no such
// reason is known. With this reduction, the search explores only runs in which the steps of a term come
// before those of any later term.
std::optional<std::string_view> term_order_obstacle(const Bounds& bounds) {
  if (bounds.pre_vote) {
    return "pre-votes pass between nodes in different terms";
  }
  if (bounds.crashes_lose_terms && bounds.crashes > 0 && bounds.pending_writes > 0) {
    return "a crash can return a node to an earlier term";
  }
  return std::nullopt;
}

std::string describe_reductions(const Reductions& reductions) {
  std::vector<std::string_view> names;
  if (reductions.symmetry) {
    names.emplace_back("symmetry");
  }
  if (reductions.term_order) {
    names.emplace_back("term order");
  }
  if (reductions.message_pruning) {
    names.emplace_back("message pruning");
  }
  if (reductions.subsumption) {
    names.emplace_back("subsumption");
  }
  return names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "));
}

std::string format_violation(const Violation& violation) {
  std::string text =
      fmt::format("VIOLATION of {}: {}.\nThe shortest path to it (2/3 means index 2, term 3):\n",
                  name_of(violation.property), violation.explanation);
  std::size_t number = 0;
  for (const TraceStep& step : violation.trace) {
    text += fmt::format("{:3}. {}\n       {}\n", ++number, step.event, step.result);
  }
  return text;
}

}  // namespace

std::string_view name_of(Property property) {
  switch (property) {
    case Property::election_safety:
      return "election safety";
    case Property::log_matching:
      return "log matching";
    case Property::leader_completeness:
      return "leader completeness";
    case Property::state_machine_safety:
      return "state machine safety";
    case Property::durability:
      return "durability";
    case Property::core_invariants:
      return "the core's invariants";
  }
  std::unreachable();
}

std::expected<Report, std::string> check(const Bounds& bounds, const Options& options) {
  if (auto valid = validate(bounds); !valid) {
    return std::unexpected(valid.error());
  }
  if (options.max_states == 0 || options.max_states > kLargestStateLimit) {
    return std::unexpected(fmt::format("the limit on states must be between 1 and {}, not {}",
                                       kLargestStateLimit, options.max_states));
  }
  Options used = options;
  std::vector<std::string> notes;
  const auto disable_term_order = [&](std::string_view reason) {
    used.reductions.term_order = false;
    notes.push_back(fmt::format("Term order is not used, because {}.", reason));
  };
  if (const auto obstacle = term_order_obstacle(bounds); obstacle && used.reductions.term_order) {
    disable_term_order(*obstacle);
  }
  // If a reduction turns out to be unsound for these bounds, the search starts again without it.
  for (;;) {
    auto report = search(bounds, used);
    if (report) {
      report->notes = std::move(notes);
      return std::move(*report);
    }
    const std::string& details = report.error().details;
    switch (report.error().cause) {
      case Interruption::Cause::too_many_states:
        return std::unexpected(fmt::format(
            "the search exceeded its limit of {} states without a verdict. {} Lower the bounds, or "
            "raise --max-states.",
            options.max_states, details));
      case Interruption::Cause::asymmetry:
        used.reductions.symmetry = false;
        notes.push_back(fmt::format("Symmetry is not used, because node ids break a tie when {}.", details));
        break;
      case Interruption::Cause::term_disorder:
        disable_term_order(details);
        break;
    }
  }
}

std::string format_report(const Report& report) {
  std::string text = fmt::format("Bounds: {}\nReductions: {}\n", describe(report.bounds),
                                 describe_reductions(report.reductions));
  for (const std::string& note : report.notes) {
    text += "  " + note + "\n";
  }
  text +=
      fmt::format("Explored: {} distinct states, {} transitions, depth {} ({} node states, {} outcomes)\n",
                  report.states, report.transitions, report.depth, report.node_states, report.outcomes);
  return text + (report.violation ? format_violation(*report.violation)
                                  : "All safety properties hold in every state within the bounds.\n");
}

}  // namespace parley::lab::model_checker

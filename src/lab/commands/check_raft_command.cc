// `parley-lab check-raft`: explores every interleaving of the Raft core within bounds.
#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "args/value_parsers.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"
#include "lab/model_checker/model_checker.h"

namespace parley::lab {
namespace {

using model_checker::Bounds;
using model_checker::Preset;
using model_checker::PresetSize;

struct CheckRaftOptions {
  std::vector<Preset> presets;
  std::vector<std::function<void(Bounds&)>> bound_changes;
  model_checker::Options search;
};

// Returns the preset with this name. The names "quick" and "soak" select all presets of that size.
std::vector<Preset> presets_named(std::string_view name) {
  std::vector<Preset> presets;
  for (const Preset& preset : model_checker::all_presets()) {
    if (name == preset.name || name == (preset.size == PresetSize::quick ? "quick" : "soak")) {
      presets.push_back(preset);
    }
  }
  return presets;
}

args::Option preset_option(std::vector<Preset>& into) {
  const auto parse = [&into](const std::string& name) -> args::ParseStatus {
    const std::vector<Preset> presets = presets_named(name);
    if (presets.empty()) {
      return std::unexpected(fmt::format("there is no preset \"{}\"", name));
    }
    into.insert(into.end(), presets.begin(), presets.end());
    return {};
  };
  return {.name = "--preset",
          .value_name = "NAME,...",
          .help = "Check these presets; the names quick and soak select a whole group (default: quick)",
          .parse = args::list_of(parse)};
}

// Returns the options that override single bounds. Each given option appends to `changes` a function that
// sets its bound.
std::vector<args::Option> bound_options(std::vector<std::function<void(Bounds&)>>& changes) {
  const auto number = [&changes](std::string name, std::uint32_t Bounds::* field, std::string_view help) {
    const auto store = [&changes, field](std::uint64_t value) {
      changes.emplace_back([=](Bounds& bounds) { bounds.*field = static_cast<std::uint32_t>(value); });
    };
    const model_checker::BoundRange range = model_checker::range_of(field);
    return args::Option{.name = std::move(name),
                        .value_name = "N",
                        .help = fmt::format("{} (default: {})", help, Bounds{}.*field),
                        .parse = args::whole_number(range.min, range.max, store),
                        .group = "Bounds"};
  };
  const auto flag = [&changes](std::string name, bool Bounds::* field, std::string help) {
    const auto parse = [&changes, field](const std::string& value) {
      changes.emplace_back([field, is_set = value == "true"](Bounds& bounds) { bounds.*field = is_set; });
      return args::ParseStatus{};
    };
    return args::Option{.name = std::move(name), .help = std::move(help), .parse = parse, .group = "Bounds"};
  };
  return {
      number("--terms", &Bounds::terms, "The terms in which a leader can be elected"),
      number("--commands", &Bounds::commands, "The commands that leaders may append"),
      number("--crashes", &Bounds::crashes, "The crashes of all nodes together"),
      number("--membership-changes", &Bounds::membership_changes, "The changes to the set of voters"),
      number("--leadership-transfers", &Bounds::leadership_transfers, "The transfers of leadership"),
      number("--heartbeats", &Bounds::heartbeats, "The rounds of heartbeats that each leader may send"),
      number("--pending-writes", &Bounds::pending_writes, "The unsynced batches that a node may have"),
      number("--entries-per-append", &Bounds::entries_per_append, "The entries that fit in one message"),
      number("--voters", &Bounds::voters, "The initial voters; the other nodes are learners"),
      flag("--pre-vote", &Bounds::pre_vote, "Also explore the messages of pre-votes"),
      flag("--crashes-lose-terms", &Bounds::crashes_lose_terms, "Also crash nodes whose term is not synced")};
}

std::string presets_help() {
  std::string text =
      "Bounds without --preset start from their defaults. With --preset, they replace the preset's values.\n"
      "The exit code is 1 if a safety property is violated.\n\nPresets:";
  for (const Preset& preset : model_checker::all_presets()) {
    text += fmt::format("\n  {:<25} {}: {}", preset.name, preset.size == PresetSize::quick ? "quick" : "soak",
                        preset.summary);
  }
  return text;
}

CommandResult run_check_raft(const CheckRaftOptions& options) {
  std::vector<Preset> presets = options.presets;
  if (presets.empty()) {
    presets = options.bound_changes.empty() ? presets_named("quick") : std::vector<Preset>(1);
  }
  for (Preset& preset : presets) {
    for (const auto& change : options.bound_changes) {
      change(preset.bounds);
    }
    if (!preset.name.empty()) {
      print_line(fmt::format("== {}: {}", preset.name, preset.summary));
    }
    const auto report = model_checker::check(preset.bounds, options.search);
    if (!report) {
      return std::unexpected(report.error());
    }
    fmt::print("{}", model_checker::format_report(*report));
    if (report->violation) {
      return ExitCode::failed;
    }
  }
  return ExitCode::done;
}

}  // namespace

args::Command check_raft_command() {
  const auto options = std::make_shared<CheckRaftOptions>();
  args::Command command{
      .name = "check-raft",
      .help = "Explore every interleaving of Parley's Raft core within small bounds, and check its safety",
      .footer = presets_help(),
      .options = {preset_option(options->presets),
                  {.name = "--max-states",
                   .value_name = "N",
                   .help = fmt::format("Give up after N states, to limit the memory (default: {})",
                                       options->search.max_states),
                   .parse = args::count_into(options->search.max_states)}},
      .handler = CommandHandler([options] { return run_check_raft(*options); })};
  for (args::Option& option : bound_options(options->bound_changes)) {
    command.options.push_back(std::move(option));
  }
  return command;
}

}  // namespace parley::lab

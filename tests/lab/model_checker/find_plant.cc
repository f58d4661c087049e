// The test of one planted bug. It is linked with a patched Raft core, and succeeds if the model checker
// reports a violation of the expected property.
//
// Usage: PROGRAM PRESET PROPERTY
#include <fmt/core.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <vector>

#include "lab/model_checker/model_checker.h"

namespace {

namespace checker = parley::lab::model_checker;

int fail(std::string_view reason) {
  fmt::print(stderr, "FAILED: {}\n", reason);
  return EXIT_FAILURE;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string_view> arguments(argv + 1, argv + argc);
  if (arguments.size() != 2) {
    return fail("expected the name of a preset and the name of a property");
  }
  // Only a quick preset is accepted. The regular tests show that the unmodified core passes those presets, so
  // any violation here must come from the planted bug.
  const checker::Preset* preset = checker::find_preset(arguments[0]);
  if (preset == nullptr || preset->size != checker::PresetSize::quick) {
    return fail(fmt::format("no quick preset is named '{}'", arguments[0]));
  }
  const auto report = checker::check(preset->bounds);
  if (!report) {
    return fail(report.error());
  }
  fmt::print("{}", checker::format_report(*report));
  if (!report->violation) {
    return fail("the model checker did not find the planted bug");
  }
  if (checker::name_of(report->violation->property) != arguments[1]) {
    return fail(fmt::format("expected a violation of {}", arguments[1]));
  }
  return EXIT_SUCCESS;
}

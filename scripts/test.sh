# shellcheck shell=bash
# ./dev test and ./dev sim. scripts/stages.sh explains the format of the stage lists.
#
# The tests often wait and leave the CPU idle. To use that time, a background job (a "track") runs the web app's stages
# while the server's stages run in the foreground. The track runs one stage at a time. It starts only after the fault
# tolerance suite, which measures how long a cluster is unavailable and so must not compete for the CPU.

# The process suites and the browser tests that plain `./dev test` runs. --all adds the others.
core_suites=(main_suite persistence_suite fault_tolerance_suite)
core_browser_spec='direct_messages\.spec\.ts'

# The process suites that --all repeats under AddressSanitizer, chosen because they send the most varied input.
# `./dev soak asan` runs all suites that way.
asan_suites=(main_suite bad_input_suite random_input_suite)

quick_stages=(
  'install              |  2 | require_packages build test'
  'build release        | 20 | build_targets release'
  'core process suites  |  2 | test_core_suites'
  'web app unit tests   |  2 | npm_run test                      | web'
  'browser journey      |  2 | test_core_browser_spec            | web'
  'unit and simulation  |  5 | test_quick_unit_tests'
)
# Do not rename the stage "core process suites" without updating .ci/run, which starts the linters in the background
# when that stage's log appears. The stage "prebuild asan" starts the asan build in the background at the lowest
# priority (the track "idle"), and the stage "build asan" later finishes that build.
#
# The sanitized tests start only after the web app's stages have ended. The browser tests need almost two cores. Beside
# the many threads of the sanitized tests, a browser test takes several times as long, and can exceed its timeout.
all_stages=(
  'install              |  2 | require_packages build test clang webkit'
  'build release        | 20 | build_targets release'
  'prebuild asan        | 30 | build_asan_tests                  | idle'
  'simulator seeds      | 10 | test_simulator_seeds              | idle'
  'core process suites  |  2 | test_core_suites'
  'long process tests   |  3 | test_long_cases'
  'web app unit tests   |  2 | npm_run test                      | web'
  'browser journey      |  2 | test_core_browser_spec            | web'
  'npm clients          |  1 | npm_run test:connect              | web'
  'other browser tests  | 11 | test_other_browser_specs          | web'
  'long browser tests   |  4 | test_views_and_long_browser_specs | web'
  'webkit               |  2 | test_webkit                       | web'
  'unit and simulation  |  5 | test_labels release unit sim'
  'other process suites | 10 | test_other_suites'
  'build asan           | 10 | build_asan_tests'
  'asan unit tests      |  4 | test_labels asan unit             | after web'
  'asan process suites  |  2 | test_asan_suites'
)

# run_ctest PRESET [ARGUMENT…]: runs CTest. The number of parallel tests is the number of cores plus one, because the
# tests wait for about a third of their time.
run_ctest() {
  ctest --test-dir "build/$1" --output-on-failure --no-label-summary --no-tests=error -j $((CPU_COUNT + 1)) "${@:2}"
}

# Like run_ctest, but skips the GoogleTest cases whose full names (Suite.Case) begin with "Long". test_long_cases runs
# those.
run_ctest_without_long_cases() { GTEST_FILTER='-Long*' run_ctest "$@"; }

# test_labels PRESET LABEL…: runs the tests that have one of the labels.
test_labels() { run_ctest_without_long_cases "$1" -L "$(any_of "${@:2}")"; }

test_quick_unit_tests() { run_ctest_without_long_cases release -L "$(any_of unit sim)" -LE '^slow$'; }
test_core_suites() { run_ctest_without_long_cases release -R "$(any_of "${core_suites[@]}")"; }
test_other_suites() { run_ctest_without_long_cases release -L '^process$' -E "$(any_of "${core_suites[@]}")"; }
test_long_cases() { GTEST_FILTER='Long*' run_ctest release -L '^long$'; }
test_simulator_seeds() { build/release/parley_sim --processes "$SIMULATOR_PROCESSES" --seeds 1..2000; }

build_asan_tests() { build_targets asan tests_unit "${asan_suites[@]}"; }
test_asan_suites() { run_ctest_without_long_cases asan -R "$(any_of "${asan_suites[@]}")"; }

# run_playwright NAME [ARGUMENT…]: runs tests in web/e2e, and saves the screenshots and logs of failed tests in
# build/web/e2e/NAME. Each stage needs its own folder, because Playwright empties the folder when it starts.
run_playwright() { npm_run e2e "${@:2}" --output "$PWD/build/web/e2e/$1"; }

# These three functions together run each test in web/e2e once, in Chromium against real clusters. The last one also
# runs the tests of single views, which use a scripted model instead of a cluster.
test_core_browser_spec() { run_playwright journey "$core_browser_spec" --grep-invert @long; }
test_other_browser_specs() { run_playwright other --grep-invert "@long|$core_browser_spec"; }
test_views_and_long_browser_specs() { npm_run test:views && run_playwright long --grep @long; }

# Runs one end-to-end test of the web app in WebKit, Safari's engine. The command names /usr/bin/python3, because the
# first python3 on the PATH may be another installation, which would not find Debian's Selenium package.
test_webkit() { xvfb-run -a /usr/bin/python3 -B tests/clients/webkit_journey.py build/release; }

# label_of ARGUMENT: prints the CTest label that an argument of ./dev test names. A folder may be given as a path.
label_of() {
  local label=${1#./}
  label=${label#tests/}
  label=${label%/}
  [[ $label =~ ^(unit|sim|process|long|slow)$ || ($label != */* && -f tests/$label/CMakeLists.txt) ]] ||
    die "unknown label '$1'; use unit, sim, process, or a folder directly in tests/"
  echo "$label"
}

test_selection() {
  local preset=release regex='' labels=() filters=()
  while [[ $# != 0 ]]; do
    case $1 in
      --preset) preset=${2:-}; [[ -n $preset ]] || die '--preset needs a name'; shift 2 ;;
      -R) regex=${2:-}; [[ -n $regex ]] || die '-R needs a regular expression'; shift 2 ;;
      --all) die '--all cannot be combined with other arguments; a label or -R already runs the slow and long tests that it selects' ;;
      -*) die "unknown option '$1'; see ./dev test --help" ;;
      *) labels+=("$(label_of "$1")"); shift ;;
    esac
  done
  require_packages build test
  build_targets "$preset" "${labels[@]/#/tests_}"
  [[ -z $regex ]] || filters+=(-R "$regex")
  [[ ${#labels[@]} == 0 ]] || filters+=(-L "$(any_of "${labels[@]}")")
  if [[ -n $regex && $(run_ctest "$preset" --show-only "${filters[@]}" 2>&1) == *'Total Tests: 0'* ]]; then
    die "no selected test program matches '$regex'. -R matches the names of programs. To select cases, run a program" \
      "with --gtest_filter: build/$preset/tests/PROGRAM --gtest_filter='*CASE*'"
  fi
  run_ctest "$preset" "${filters[@]}"
}

help_test() {
  cat <<'END'
Usage: ./dev test [--all]
       ./dev test [--preset PRESET] [-R REGEX] [LABEL…]

Without arguments, builds the release preset and runs the quick tests: the unit tests, a short simulation, the main,
persistence and fault tolerance suites on real processes, the web app's unit tests, and one journey in Chromium.
A table at the end shows the time, the CPU time and the result of each stage.

  --all            also run all other tests: the other process suites and browser tests, the simulator's scenarios
                   and 2,000 seeds, the model checker, a build of the Raft library alone, a journey in WebKit, and the
                   unit tests and three process suites under AddressSanitizer and UndefinedBehaviorSanitizer

The other arguments select CTest tests, which then run with their long cases:

  LABEL            run the tests with this label: unit, sim, process, or a folder in tests/ (raft or tests/raft)
  -R REGEX         run the test programs whose names match; to select cases, run a program with --gtest_filter
  --preset PRESET  use this build (default: release)
END
}

dev_test() {
  # The suites pass the paths of libraries in LD_PRELOAD, which the dynamic linker splits at spaces and colons.
  [[ $(pwd -P) != *[' :']* ]] ||
    die "the tests cannot run in '$(pwd -P)', because that path contains a space or a colon; clone Parley elsewhere"
  case "$*" in
    '') run_stages test "${quick_stages[@]}" ;;
    --all) run_stages test "${all_stages[@]}" ;;
    *) test_selection "$@" ;;
  esac
}

help_sim() {
  cat <<'END'
Usage: ./dev sim [--seeds N | --seeds A..B | --seed N --trace] [--nodes N]

Runs clusters of the production code in virtual time, with faults that each seed determines. At the first failure, the
simulator stops and prints how to replay it, how many of the seed's faults it needs, and the last events before it.
For all options, see build/release/parley_sim --help.
END
}

dev_sim() {
  require_packages build
  build_targets release parley_sim
  build/release/parley_sim --processes "$SIMULATOR_PROCESSES" "$@"
}

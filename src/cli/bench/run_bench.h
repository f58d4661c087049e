// Runs `parley bench`: creates temporary accounts on a running cluster, generates load with them and prints a
// report. It deletes the accounts afterwards, also after a failure or an interrupt.
//
// Used only on the main thread.
#pragma once

#include "cli/bench/bench_options.h"
#include "cli/context/cli_context.h"
#include "cli/process/exit_code.h"

namespace parley::cli {

[[nodiscard]] ExitCode run_bench(CliContext& context, const BenchOptions& options);

}  // namespace parley::cli

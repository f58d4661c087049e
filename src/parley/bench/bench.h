// Runs `parley bench`: creates temporary accounts on a running cluster, generates load with them and prints a
// report. It deletes the accounts afterwards, also after a failure or an interrupt.
//
// Used only on the main thread.
#pragma once

#include "parley/bench/options.h"
#include "parley/exit_code.h"
#include "parley/session.h"

namespace parley::cli {

[[nodiscard]] ExitCode run_bench(Session& session, const BenchOptions& options);

}  // namespace parley::cli

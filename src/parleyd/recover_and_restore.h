// Implements --recover-alone and --restore, which create a new cluster from one surviving node or from a
// backup. Each function prints its progress and returns the exit code. Used only on the main thread.
#pragma once

#include "parleyd/options.h"

namespace parley::parleyd {

[[nodiscard]] int recover_alone(const Options& options);
[[nodiscard]] int restore(const Options& options);

}  // namespace parley::parleyd

// --recover-alone and --restore: a new cluster from what is left. Each prints what it does, and returns the
// exit code. Owned by: nobody. The main thread.
#pragma once

#include "parleyd/options.h"

namespace parley::parleyd {

[[nodiscard]] int recover_alone(const Options& options);
[[nodiscard]] int restore(const Options& options);

}  // namespace parley::parleyd

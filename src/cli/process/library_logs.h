// Turns off the log output of gRPC and protobuf. Every error of theirs that matters is also returned as the
// error of a call.
#pragma once

namespace parley::cli {

// Call this once at startup. gRPC keeps logging if the environment variable GRPC_VERBOSITY is set.
void silence_libraries();

}  // namespace parley::cli

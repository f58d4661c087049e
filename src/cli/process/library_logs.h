// Turns off the log output of gRPC and protobuf. Every error of theirs that matters is also returned as the
// error of a call.
#pragma once

namespace parley::cli {

// Turns off the logging of gRPC and protobuf, except that gRPC keeps logging if the environment variable
// GRPC_VERBOSITY is set. Call this once at startup.
void silence_libraries();

}  // namespace parley::cli

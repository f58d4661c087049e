// The precompiled header for the tests that call the API through gRPC.
#pragma once

#include "client.h"
#include "test.h"

#include <google/protobuf/util/json_util.h>
#include <grpcpp/grpcpp.h>

#include "tests/client/scripted_server.h"
#include "tests/process/support/cluster.h"

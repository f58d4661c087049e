// The precompiled header for the code that calls the API through gRPC.
#pragma once

#include "standard.h"

#include "client/client.h"
#include "parley/v1/api.grpc.pb.h"

// The precompiled header for the tests of the layers that serve the API.
#pragma once

#include "server.h"
#include "test.h"

#include "tests/service/api.h"

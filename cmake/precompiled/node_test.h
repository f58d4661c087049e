// The precompiled header for the tests of the state machine and of the node.
#pragma once

#include "node.h"
#include "test.h"

#include "tests/chat/chat_harness.h"
#include "tests/node/support/test_cluster.h"

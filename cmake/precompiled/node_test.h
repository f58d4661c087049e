// The precompiled header for the tests of the state machine, of the node, and of the code that uses a node directly.
#pragma once

#include "node.h"
#include "test.h"

#include "tests/chat/chat_harness.h"
#include "tests/node/support/test_cluster.h"

// Deprecated: this header keeps an include path of the 0.1 releases working.
#pragma once

#include "raft/policy/candidacy.h"

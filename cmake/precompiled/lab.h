// The precompiled header for the lab (`parley-lab`).
#pragma once

#include "standard.h"

#include <nlohmann/json.hpp>

#include "lab/protocol/protocol.h"
#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

// The precompiled header for the state machine.
#pragma once

#include "standard.h"

#include "chat/apply/command_executor.h"
#include "chat/commands/command.h"
#include "chat/query/reader.h"
#include "chat/state_machine.h"

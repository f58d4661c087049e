// The groups under which `parley --help` lists the commands.
#pragma once

#include "cli/args/command.h"

namespace parley::cli {

// Sorts the commands of `program` into their groups. A command that has no group yet comes last, under
// "Other".
void group_commands(Command& program);

}  // namespace parley::cli

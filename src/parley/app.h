// The commands of `parley`, put together: parses the command line, runs the one that was asked for.
// Owned by: nobody. The main thread.
#pragma once

#include <string>

#include "parley/command_line.h"
#include "parley/session.h"

namespace parley::cli {

// Each adds a group of commands to the program.
void add_account_commands(Command& program);
void add_message_commands(Command& program);
void add_change_commands(Command& program);
void add_file_commands(Command& program);
void add_room_commands(Command& program);
void add_people_commands(Command& program);
void add_watch_command(Command& program);
void add_chat_command(Command& program);
void add_admin_commands(Command& program);
void add_cluster_commands(Command& program);
void add_export_command(Command& program);
void add_open_command(Command& program);
void add_bench_command(Command& program);
void add_demo_command(Command& program);
// Or to `parley cluster`.
void add_doctor_command(Command& cluster);
void add_backup_command(Command& cluster);
void add_tls_commands(Command& cluster);

// A command with its examples at the end of its help.
Command& add_command(Command& above, const std::string& name, const std::string& about,
                     const std::string& example);
// --stale of what is read.
[[nodiscard]] Option stale_option(bool& into);
// --request-id of a write: asks again for what ended as "outcome unknown".
void add_request_id(Command& command, std::string& request_id);

// The program.
[[nodiscard]] ExitCode run(int argc, char** argv);

}  // namespace parley::cli

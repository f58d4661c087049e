// The `parley` program: builds the tree of commands, parses the command line and runs the selected command.
// Also declares the helpers with which each *_command(s).cc file registers its commands.
//
// Used only on the main thread.
#pragma once

#include <string>

#include "cli/args/command.h"
#include "cli/context/cli_context.h"

namespace parley::cli {

// A shell treats an unquoted # as the start of a comment, so `parley join #ops` arrives without its argument.
inline constexpr const char* kUnquotedRoomHint = "if you typed #room, put it in quotes";
// The hint for a missing text argument that the command passes to body_from_arguments().
inline constexpr const char* kStandardInputHint = "use - to read it from standard input";

// Each of these functions adds one or more top-level commands to the program.
void add_account_commands(Command& program);
void add_second_factor_commands(Command& program);
void add_message_commands(Command& program);
void add_edit_and_search_commands(Command& program);
void add_activity_commands(Command& program);
void add_preference_commands(Command& program);
void add_devices_command(Command& program);
void add_file_commands(Command& program);
void add_room_commands(Command& program);
void add_people_commands(Command& program);
void add_watch_command(Command& program);
void add_chat_command(Command& program);
void add_setup_command(Command& program);
void add_admin_commands(Command& program);
void add_cluster_commands(Command& program);
void add_export_command(Command& program);
void add_import_command(Command& program);
void add_open_command(Command& program);
void add_bench_command(Command& program);
void add_demo_command(Command& program);
// Each of these functions adds subcommands to `parley admin`. `data` is the variable that receives the value
// of `admin --data`, and must stay alive as long as `admin`.
void add_claim_links_command(Command& admin, const std::string& data);
void add_erasure_commands(Command& admin, const std::string& data);
void add_bot_commands(Command& admin, const std::string& data);
void add_hook_commands(Command& admin, const std::string& data);
void add_admin_push_command(Command& admin, const std::string& data);
void add_admin_login_commands(Command& admin, const std::string& data);
void add_admin_sso_commands(Command& admin, const std::string& data);
void add_rate_limits_command(Command& admin, const std::string& data);
// Each of these functions adds subcommands to `parley cluster`.
void add_doctor_command(Command& cluster);
void add_file_store_command(Command& cluster);
void add_may_restart_command(Command& cluster);
void add_cluster_invite_command(Command& cluster);
void add_backup_command(Command& cluster);
void add_cluster_export_command(Command& cluster);
void add_scheduled_backup_commands(Command& cluster);
void add_tls_commands(Command& cluster);

// Adds a subcommand to `parent` and returns it. `example` appears at the end of the subcommand's help.
Command& add_command(Command& parent, const std::string& name, const std::string& help,
                     const std::string& example);
// Returns the argument NAME, which names a conversation: an account, a room or a group.
[[nodiscard]] Argument conversation_argument(ValueParser parse, Arity arity = Arity::one);
// Returns the --stale option, with which a command makes stale reads.
[[nodiscard]] Option stale_option(bool& into);
// Returns the --preview option, with which a command reads a public room that the user has not joined.
[[nodiscard]] Option preview_option(bool& into);
// Adds the --request-id option, with which a user retries a write whose outcome was unknown.
void add_request_id_option(Command& command, std::string& request_id);

// Runs the program and returns its exit code.
[[nodiscard]] ExitCode run(int argc, char** argv);

}  // namespace parley::cli

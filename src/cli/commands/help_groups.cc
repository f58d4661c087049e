#include "cli/commands/help_groups.h"

#include <algorithm>
#include <list>
#include <string_view>
#include <vector>

namespace parley::cli {

void group_commands(Command& program) {
  const struct {
    const char* title;
    std::vector<std::string_view> names;
  } groups[] = {
      {"Your account",
       {"register", "login", "logout", "me", "sessions", "passwd", "second-factor", "reset-password",
        "delete-account", "export"}},
      {"Chatting", {"chat", "open", "send", "inbox", "history", "thread", "unread", "search", "watch"}},
      {"Working with messages",
       {"show", "link", "edit", "react", "pin", "read", "mark-unread", "retract", "delete"}},
      {"Keeping up",
       {"activity", "save", "saved", "favorite", "favorites", "notifications", "quiet-hours", "devices"}},
      {"Rooms and users", {"rooms", "join", "leave", "room", "group", "people", "users"}},
      {"Files", {"files", "get", "delete-file"}},
      {"Administration", {"setup", "admin", "cluster", "import"}},
      {"Demo and benchmarks", {"demo", "bench"}}};
  std::list<Command> ungrouped;
  ungrouped.swap(program.subcommands);
  for (const auto& group : groups) {
    for (const std::string_view name : group.names) {
      if (const auto found = std::ranges::find(ungrouped, name, &Command::name); found != ungrouped.end()) {
        found->group = group.title;
        program.subcommands.splice(program.subcommands.end(), ungrouped, found);
      }
    }
  }
  for (Command& command : ungrouped) {
    command.group = "Other";
  }
  program.subcommands.splice(program.subcommands.end(), ungrouped);
}

}  // namespace parley::cli

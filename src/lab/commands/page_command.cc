// `parley-lab page`: serves the lab's page on this machine, and opens it in the browser.
#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

#include "args/value_parsers.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"
#include "lab/page/page_server.h"

namespace parley::lab {
namespace {

struct PageOptions {
  std::uint16_t port = 0;
  bool skips_browser = false;
};

// Returns true if there is a graphical display. Without one, xdg-open would start a text browser in this
// terminal.
bool has_display() { return std::getenv("DISPLAY") != nullptr || std::getenv("WAYLAND_DISPLAY") != nullptr; }

// Opens `url` in the user's browser, without waiting for the browser. A failure is not reported, because the
// user can open the printed address.
void start_browser(std::string url) {
  posix_spawn_file_actions_t redirections;
  ::posix_spawn_file_actions_init(&redirections);
  ::posix_spawn_file_actions_addopen(&redirections, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  ::posix_spawn_file_actions_adddup2(&redirections, STDOUT_FILENO, STDERR_FILENO);
  // The browser must not inherit the listening socket, or the port would stay in use after this process ends.
  ::posix_spawn_file_actions_addclosefrom_np(&redirections, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);  // Ctrl-C must not reach the browser.
  std::string program = "xdg-open";
  const std::array<char*, 3> argv{program.data(), url.data(), nullptr};
  ::posix_spawnp(nullptr, program.c_str(), &redirections, &attributes, argv.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&redirections);
}

CommandResult run_page(const PageOptions& options) {
  const auto server = PageServer::listen(options.port);
  if (!server) {
    return std::unexpected(server.error());
  }
  print_line(fmt::format("The lab is at {} until you press Ctrl-C.", (*server)->url()));
  if (!options.skips_browser && has_display()) {
    start_browser((*server)->url());
  }
  (*server)->run();
  return ExitCode::done;
}

}  // namespace

args::Command page_command() {
  const auto options = std::make_shared<PageOptions>();
  return {.name = "page",
          .help = "Open a page on which to step through examples and to cause faults by hand (the default)",
          .footer = "Only browsers on this machine can reach the page.",
          .options = {{.name = "--port",
                       .value_name = "N",
                       .help = "The port on 127.0.0.1 (default: any free port)",
                       .parse = args::integer_into(options->port, 0)},
                      {.name = "--no-browser",
                       .help = "Only print the page's address",
                       .parse = args::flag_into(options->skips_browser)}},
          .handler = CommandHandler([options] { return run_page(*options); })};
}

}  // namespace parley::lab

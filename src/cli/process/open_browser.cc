#include "cli/process/open_browser.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <vector>

namespace parley::cli {
namespace {

constexpr int kBrowserPoll_ms = 20;
constexpr int kBrowserPolls = 75;

bool has_display() {
  const auto is_set = [](const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr && *value != '\0';
  };
  return is_set("DISPLAY") || is_set("WAYLAND_DISPLAY");
}

}  // namespace

bool open_in_browser(std::string url) {
  if (!has_display()) {
    return false;
  }
  posix_spawn_file_actions_t file_actions;
  ::posix_spawn_file_actions_init(&file_actions);
  ::posix_spawn_file_actions_addopen(&file_actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  ::posix_spawn_file_actions_addopen(&file_actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  std::string word = "xdg-open";
  std::vector<char*> argv = {word.data(), url.data(), nullptr};
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);  // Ctrl-C must not reach the browser.
  pid_t pid = -1;
  const int failed = ::posix_spawnp(&pid, word.c_str(), &file_actions, &attributes, argv.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&file_actions);
  // On some desktops xdg-open does not exit, because it becomes the browser process. So wait only briefly,
  // and assume success if it has not failed by then.
  int status = 0;
  for (int attempt = 0; failed == 0 && attempt < kBrowserPolls; ++attempt) {
    if (::waitpid(pid, &status, WNOHANG) == pid) {
      return WIFEXITED(status) && WEXITSTATUS(status) == 0;
    }
    ::poll(nullptr, 0, kBrowserPoll_ms);
  }
  return failed == 0;
}

}  // namespace parley::cli

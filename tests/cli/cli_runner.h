// CliRunner runs the built `parley` program as a child process and captures its output. Each runner has its
// own temporary XDG_CONFIG_HOME, and thus its own profiles.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/test_folder.h"

namespace parley::testing {

// A TestFolder for tests that run programs. It is always in /tmp, because it may hold Unix sockets, whose
// paths must be short.
class TempFolder {
 public:
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  test::TestFolder folder_{"/tmp"};
  std::filesystem::path path_{folder_.path()};
};

// Splits `text` into lines without their newlines. The last line need not end in a newline.
[[nodiscard]] std::vector<std::string> lines_of(std::string_view text);

// Returns the path of the program `name` in the build folder, which PARLEY_BINARY_DIR specifies.
[[nodiscard]] std::filesystem::path program(const std::string& name);

struct CliResult {
  int exit_code = -1;  // -1 if the program timed out or was killed by a signal.
  int signal = 0;      // The signal that killed the program, or zero.
  std::string out;
  std::string err;
};

class CliRunner {
 public:
  using OnErr = std::function<void(const std::string& err)>;

  // `servers` is passed to every run as --servers, unless it is empty.
  explicit CliRunner(std::string servers);

  // Runs the program with `input` on its stdin, and waits for it to exit. Kills it after two minutes.
  [[nodiscard]] CliResult run(const std::vector<std::string>& arguments, const std::string& input = {}) const;
  // Like run(), but sends `signal` once stdout contains `until`.
  [[nodiscard]] CliResult run_until(const std::vector<std::string>& arguments, const std::string& until,
                                    int signal) const;
  // Like run(), but sends `signal` once `should_signal` returns true.
  [[nodiscard]] CliResult run_signalled(const std::vector<std::string>& arguments, int signal,
                                        const std::function<bool()>& should_signal,
                                        const std::string& input = {}) const;
  // Like run(), but calls `on_err` with all of stderr so far whenever more arrives.
  [[nodiscard]] CliResult run_watched(const std::vector<std::string>& arguments, const std::string& input,
                                      const OnErr& on_err) const;

  [[nodiscard]] const std::filesystem::path& config_home() const { return home_.path(); }
  [[nodiscard]] const std::string& servers() const { return servers_; }
  // Sets a command that prefixes the program's command line, for example to change its network namespace or
  // its clock.
  void set_wrapper(std::vector<std::string> wrapper) { wrapper_ = std::move(wrapper); }
  [[nodiscard]] const std::vector<std::string>& wrapper() const { return wrapper_; }
  void set_servers(std::string servers) { servers_ = std::move(servers); }

 private:
  std::string servers_;
  std::vector<std::string> wrapper_;
  TempFolder home_;
};

}  // namespace parley::testing

#include "tests/process/support/process.h"

#include <atomic>
#include <csignal>
#include <optional>
#include <string>

#include "base/ensure.h"
#include "cli/launcher/free_ports.h"
#include "cli/launcher/process_control.h"
#include "tests/support/wait_until.h"

namespace parley::testing {

Process::Process(const std::vector<std::string>& command, const std::filesystem::path& log) {
  const auto pid = launcher::start_process(command, log, launcher::ProcessGroup::inherited);
  if (!pid) {
    base::stop_process(pid.error());
  }
  pid_ = *pid;
}

Process::~Process() {
  if (is_running()) {
    send_signal(SIGKILL);
    launcher::wait_and_reap(pid_);
  }
}

// Once the child has been reaped, its id may belong to another process, which must not receive a signal.
void Process::send_signal(int signal) const {
  if (!has_exited_) {
    ::kill(pid_, signal);
  }
}

void Process::freeze() const {
  if (!has_exited_) {
    launcher::freeze_process(pid_);
  }
}

bool Process::is_running() {
  if (const auto status = has_exited_ ? std::nullopt : launcher::reap_if_exited(pid_)) {
    has_exited_ = true;
    wait_status_ = *status;
  }
  return !has_exited_;
}

bool Process::wait_for_exit(std::chrono::milliseconds limit) {
  return wait_until([this] { return !is_running(); }, limit, std::chrono::milliseconds(2));
}

std::uint16_t free_port() {
  constexpr launcher::PortRange kPorts{
      .name = "test", .first_port = 12'000, .ports_per_block = 300, .blocks = 60};
  static const std::optional<unsigned> first = launcher::reserve_port_block(kPorts);
  base::ensure(first.has_value(), "a block of ports must be free for this test program");
  static std::atomic<unsigned> next = 0;
  for (unsigned attempt = 0; attempt < kPorts.ports_per_block; ++attempt) {
    const auto port = static_cast<std::uint16_t>(*first + next++ % kPorts.ports_per_block);
    if (launcher::is_port_free(port, {.on_all_interfaces = true})) {
      return port;
    }
  }
  base::stop_process("all ports in this test program's block are in use");
}

}  // namespace parley::testing

// NodeService starts and stops the node on this machine: as the systemd service parleyd, or, if
// Machine::uses_systemd is false, as a background process that outlives this command. The calls block. Used
// only on the main thread.
#pragma once

#include <stop_token>
#include <string>

#include "cli/setup/request.h"

namespace parley::cli::setup {

class NodeService {
 public:
  explicit NodeService(const Machine& machine) : machine_(machine) {}

  // Starts the node, and returns once it accepts calls on its admin socket. If the node fails during its
  // start, the error includes the last lines that it logged.
  [[nodiscard]] base::Result<void> start(const std::stop_token& stop) const;
  // Stops the node, and returns once it has exited. This also works for a node that the operator started by
  // hand on the same data folder.
  [[nodiscard]] base::Result<void> stop() const;
  // Makes the node start at boot. Does nothing without systemd.
  [[nodiscard]] base::Result<void> enable() const;
  // Returns true if the node's user cannot reach the existing `path`, because that user may not enter one of
  // its parent folders. Returns false if this process cannot switch to that user to find out.
  [[nodiscard]] bool is_locked_out_of(const std::string& path) const;
  // Returns the id of the node's process, or 0 if it is unknown.
  [[nodiscard]] pid_t process_id() const;
  // Returns the command or file that shows the node's log output.
  [[nodiscard]] std::string log_location() const;

 private:
  [[nodiscard]] base::Result<void> start_with_systemd(const std::stop_token& stop) const;
  [[nodiscard]] base::Result<void> start_in_background(const std::stop_token& stop) const;

  const Machine& machine_;
};

}  // namespace parley::cli::setup

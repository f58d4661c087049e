// A Finding is the result of one health check, as `parley cluster doctor` and the web app show it.
#pragma once

#include <cstdint>
#include <string>

namespace parley::health {

enum class Health : std::uint8_t { ok, warning, wrong };

// The command of the findings whose remedy is to read a node's log.
inline constexpr const char* kShowLogCommand = "journalctl -u parleyd -e";

struct Finding {
  // What was checked, such as "disk". docs/operate/monitor.md lists the subjects.
  std::string subject;
  Health health = Health::ok;
  std::string description;
  std::string remedy;   // Empty if and only if `health` is ok.
  std::string command;  // The shell command that the remedy calls for, if there is one.
};

}  // namespace parley::health

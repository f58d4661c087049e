// Parses the lines of the scripts that ScriptedCluster runs, and the values of their options.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "raft/config.h"
#include "raft/types.h"

namespace parley::raft::testing {

// One parsed line of a script, in the form `name positional... key=value...`.
struct Command {
  std::string name;
  std::vector<std::string> words;
  std::map<std::string, std::string> options;

  [[nodiscard]] static Command parse(const std::string& line);
  [[nodiscard]] bool has(const std::string& key) const { return options.contains(key); }
  [[nodiscard]] std::string text(const std::string& key, const std::string& fallback) const;
  [[nodiscard]] std::uint64_t number(const std::string& key, std::uint64_t fallback) const;
};

[[nodiscard]] std::vector<std::string> split(const std::string& text, char separator);
// Parses "3" or "3@2" as a node id and an incarnation. The incarnation defaults to 1.
[[nodiscard]] Member parse_member(const std::string& word);
// Parses a list of members that are separated by commas.
[[nodiscard]] std::vector<Member> parse_members(const std::string& text);
// Parses the options `voters`, `learners` and `auto`.
[[nodiscard]] Configuration parse_configuration(const Command& command);
// Returns a copy of `flow` in which the command's options override the fields with the same names.
[[nodiscard]] FlowConfig parse_flow(const Command& command, FlowConfig flow);

}  // namespace parley::raft::testing

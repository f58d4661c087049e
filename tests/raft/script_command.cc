#include "script_command.h"

#include <cstddef>
#include <sstream>

namespace parley::raft::testing {

Command Command::parse(const std::string& line) {
  Command command;
  std::istringstream in(line);
  in >> command.name;
  for (std::string word; in >> word;) {
    const std::size_t equals = word.find('=');
    if (equals == std::string::npos) {
      command.words.push_back(word);
    } else {
      command.options[word.substr(0, equals)] = word.substr(equals + 1);
    }
  }
  return command;
}

std::string Command::text(const std::string& key, const std::string& fallback) const {
  const auto found = options.find(key);
  return found == options.end() ? fallback : found->second;
}

std::uint64_t Command::number(const std::string& key, std::uint64_t fallback) const {
  const auto found = options.find(key);
  return found == options.end() ? fallback : std::stoull(found->second);
}

Member parse_member(const std::string& word) {
  const std::size_t at = word.find('@');
  return {.id = NodeId(static_cast<std::uint32_t>(std::stoul(word.substr(0, at)))),
          .incarnation = Incarnation(at == std::string::npos ? 1 : std::stoull(word.substr(at + 1)))};
}

std::vector<std::string> split(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, separator);) {
    parts.push_back(part);
  }
  return parts;
}

std::vector<Member> parse_members(const std::string& text) {
  std::vector<Member> members;
  for (const std::string& word : split(text, ',')) {
    members.push_back(parse_member(word));
  }
  return members;
}

Configuration parse_configuration(const Command& command) {
  return {.voters = parse_members(command.text("voters", "")),
          .learners = parse_members(command.text("learners", "")),
          .leaves_joint_by_itself = command.text("auto", "true") == "true"};
}

FlowConfig parse_flow(const Command& command, FlowConfig flow) {
  flow.max_append_entries = command.number("max_append_entries", flow.max_append_entries);
  flow.max_append_size_bytes = command.number("max_append_size_bytes", flow.max_append_size_bytes);
  flow.max_inflight_appends = command.number("max_inflight_appends", flow.max_inflight_appends);
  flow.max_inflight_bytes = command.number("max_inflight_bytes", flow.max_inflight_bytes);
  flow.max_uncommitted_bytes = command.number("max_uncommitted_bytes", flow.max_uncommitted_bytes);
  flow.max_cached_bytes = command.number("max_cached_bytes", flow.max_cached_bytes);
  flow.max_unapplied_bytes = command.number("max_unapplied_bytes", flow.max_unapplied_bytes);
  flow.max_pending_reads = command.number("max_pending_reads", flow.max_pending_reads);
  return flow;
}

}  // namespace parley::raft::testing

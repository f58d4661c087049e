#include "raft/codec.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "base/byte_reader.h"
#include "base/ensure.h"
#include "base/little_endian.h"
#include "raft/membership.h"

namespace parley::raft {
namespace {

using base::append_le;

constexpr std::uint8_t kConfigurationLayout = 1;
constexpr std::uint8_t kBootstrapLayout = 1;
// The bits of a configuration's flags byte.
constexpr std::uint8_t kLeavesJointByItself = 1;
constexpr std::uint8_t kHasRemovedMembers = 2;
constexpr std::size_t kMaxMembersPerList = 1024;
constexpr std::size_t kMaxStateSeedBytes = 64;

void append_members(std::string& out, const std::vector<Member>& members) {
  for (const Member& member : members) {
    append_le(out, member.id.value());
    append_le(out, member.incarnation.value());
  }
}

void append_count(std::string& out, const std::vector<Member>& members) {
  base::ensure(members.size() <= kMaxMembersPerList, "a member list must not exceed the format's limit");
  append_le(out, static_cast<std::uint16_t>(members.size()));
}

Member read_member(base::ByteReader& reader) {
  const NodeId id(reader.take<std::uint32_t>());
  return {.id = id, .incarnation = Incarnation(reader.take<std::uint64_t>())};
}

std::expected<std::vector<Member>, std::string> read_members(base::ByteReader& reader, std::uint16_t count) {
  std::vector<Member> members;
  members.reserve(count);
  NodeId previous;  // Starts at 0, so the check for ascending ids also rejects id 0.
  for (std::uint16_t i = 0; i < count; ++i) {
    const Member member = read_member(reader);
    if (reader.failed()) {
      return std::unexpected("a list of members ends too early");
    }
    if (member.id <= previous) {
      return std::unexpected("a list of members is not sorted by id, or names one twice");
    }
    if (member.incarnation.is_none()) {
      return std::unexpected("a member without an incarnation");
    }
    members.push_back(member);
    previous = member.id;
  }
  return members;
}

// Unlike the other lists, removed members are in order of removal, and an id may occur with several
// incarnations.
std::expected<std::vector<Member>, std::string> read_removed_members(base::ByteReader& reader) {
  const auto count = reader.take<std::uint16_t>();
  if (reader.failed() || count == 0 || count > kMaxRemoved) {
    return std::unexpected("a configuration with a wrong number of removed members");
  }
  std::vector<Member> removed;
  removed.reserve(count);
  for (std::uint16_t i = 0; i < count; ++i) {
    removed.push_back(read_member(reader));
  }
  if (reader.failed()) {
    return std::unexpected("a list of removed members ends too early");
  }
  return removed;
}

}  // namespace

std::string encode(const Configuration& configuration) {
  std::string out;
  append_le(out, kConfigurationLayout);
  append_le(out, static_cast<std::uint8_t>((configuration.leaves_joint_by_itself ? kLeavesJointByItself : 0) |
                                           (configuration.removed.empty() ? 0 : kHasRemovedMembers)));
  const std::vector<Member>* const lists[] = {&configuration.voters, &configuration.outgoing_voters,
                                              &configuration.learners, &configuration.next_learners};
  for (const auto* list : lists) {
    append_count(out, *list);
  }
  for (const auto* list : lists) {
    append_members(out, *list);
  }
  if (!configuration.removed.empty()) {
    append_count(out, configuration.removed);
    append_members(out, configuration.removed);
  }
  return out;
}

std::string encode(const BootstrapRecord& record) {
  base::ensure(record.state_seed.size() <= kMaxStateSeedBytes,
               "a state seed must not exceed the format's limit");
  std::string out;
  append_le(out, kBootstrapLayout);
  append_le(out, static_cast<std::uint8_t>(record.state_seed.size()));
  for (const std::uint8_t byte : record.cluster_id.bytes) {
    append_le(out, byte);
  }
  out += record.state_seed;
  out += encode(record.configuration);
  return out;
}

std::expected<Configuration, std::string> decode_configuration(std::string_view bytes) {
  base::ByteReader reader(bytes);
  if (reader.take<std::uint8_t>() != kConfigurationLayout) {
    return std::unexpected("a configuration of a layout that this program does not know");
  }
  const auto flags = reader.take<std::uint8_t>();
  if ((flags & ~(kLeavesJointByItself | kHasRemovedMembers)) != 0) {
    return std::unexpected("a configuration with flags that this program does not know");
  }
  Configuration configuration;
  configuration.leaves_joint_by_itself = (flags & kLeavesJointByItself) != 0;
  std::vector<Member>* const lists[] = {&configuration.voters, &configuration.outgoing_voters,
                                        &configuration.learners, &configuration.next_learners};
  std::uint16_t counts[std::size(lists)] = {};
  for (std::uint16_t& count : counts) {
    count = reader.take<std::uint16_t>();
    if (reader.failed()) {
      return std::unexpected("a configuration ends within its head");
    }
    if (count > kMaxMembersPerList) {
      return std::unexpected("a configuration with more members than the format allows");
    }
  }
  for (std::size_t i = 0; i < std::size(lists); ++i) {
    auto members = read_members(reader, counts[i]);
    if (!members) {
      return std::unexpected(members.error());
    }
    *lists[i] = std::move(*members);
  }
  if ((flags & kHasRemovedMembers) != 0) {
    auto removed = read_removed_members(reader);
    if (!removed) {
      return std::unexpected(removed.error());
    }
    configuration.removed = std::move(*removed);
  }
  if (reader.left_bytes() != 0) {
    return std::unexpected("bytes behind the end of a configuration");
  }
  return configuration;
}

std::expected<BootstrapRecord, std::string> decode_bootstrap_record(std::string_view bytes) {
  base::ByteReader reader(bytes);
  if (reader.take<std::uint8_t>() != kBootstrapLayout) {
    return std::unexpected("the bootstrap entry has an unknown format");
  }
  const std::size_t state_seed_bytes = reader.take<std::uint8_t>();
  if (state_seed_bytes > kMaxStateSeedBytes) {
    return std::unexpected("the bootstrap entry's state seed is longer than the format allows");
  }
  BootstrapRecord record;
  for (std::uint8_t& byte : record.cluster_id.bytes) {
    byte = reader.take<std::uint8_t>();
  }
  record.state_seed = reader.take_bytes(state_seed_bytes);
  if (reader.failed()) {
    return std::unexpected("the bootstrap entry's header is truncated");
  }
  auto configuration = decode_configuration(reader.take_bytes(reader.left_bytes()));
  if (!configuration) {
    return std::unexpected(configuration.error());
  }
  record.configuration = std::move(*configuration);
  return record;
}

std::expected<std::optional<Configuration>, std::string> configuration_of(const Entry& entry) {
  Configuration configuration;
  if (entry.kind == EntryKind::founding) {
    auto record = decode_bootstrap_record(entry.data.view());
    if (!record) {
      return std::unexpected(record.error());
    }
    configuration = std::move(record->configuration);
  } else if (entry.kind == EntryKind::configuration) {
    auto decoded = decode_configuration(entry.data.view());
    if (!decoded) {
      return std::unexpected(decoded.error());
    }
    configuration = std::move(*decoded);
  } else {
    return std::nullopt;
  }
  if (auto valid = validate(configuration); !valid) {
    return std::unexpected(valid.error());
  }
  return configuration;
}

}  // namespace parley::raft

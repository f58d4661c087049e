// The commands that nodes propose to run the cluster, and not on behalf of a user. chat/commands/command.h
// explains the parts of a command.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/cluster_record.h"
#include "chat/model/types.h"

namespace parley::chat {

// Does a bounded amount of clean-up, such as deleting expired sessions, old stored results and the rows of
// deleted accounts (rule 9). The leader proposes one Sweep at a time while StateMachine::has_sweep_work() is
// true, and gives priority to clients' writes.
struct Sweep {
  static constexpr std::uint32_t kNumber = 9;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  using Fields = FieldList<>;
  bool operator==(const Sweep&) const = default;
};

// Advances cluster time. The leader proposes a Tick when something, such as a session, is due to expire.
// While something is waiting to expire later, the leader also proposes a Tick after a long period without
// entries. This Tick records the elapsed time in the log. A new leader continues cluster time from the last
// entry, so without the Tick a change of leader would postpone the expiry by that whole period.
struct Tick {
  static constexpr std::uint32_t kNumber = 10;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  using Fields = FieldList<>;
  bool operator==(const Tick&) const = default;
};

// Stores a node's addresses in the state, so that other nodes and clients can look them up.
struct AnnounceNode {
  static constexpr std::uint32_t kNumber = 11;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  base::NodeId node;
  base::Incarnation incarnation;
  std::string peer_address;
  std::string client_address;
  std::string http_address;

  using Fields = FieldList<Field<1, &AnnounceNode::node>, Field<2, &AnnounceNode::incarnation>,
                           Field<3, &AnnounceNode::peer_address>, Field<4, &AnnounceNode::client_address>,
                           Field<5, &AnnounceNode::http_address>>;
  bool operator==(const AnnounceNode&) const = default;

  void validate(CommandValidator& validator) const {
    constexpr std::size_t kMaxAddressBytes = 512;
    validator.require(!node.is_none() && !incarnation.is_none(), "the node id or incarnation is missing");
    validator.require(
        std::max({peer_address.size(), client_address.size(), http_address.size()}) <= kMaxAddressBytes,
        "a node address is too long");
  }
};

// Makes all nodes compare their state hashes as of this entry (rule 13). Changes no rows.
struct CompareStates {
  static constexpr std::uint32_t kNumber = 13;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  using Fields = FieldList<>;
  bool operator==(const CompareStates&) const = default;
};

// Raises the state's format to `format`, and does nothing else. The leader proposes this command once all
// members support the format, so that an upgraded chat gets the format's rules without any user's action.
//
// The leader does not propose this command for a state in format 1, because such a state has no rooms or
// files that a newer format would have to convert. That state stays in format 1 until another command needs a
// newer format. Applying any such command raises the state's format as a side effect (rule 19).
struct RaiseFormat {
  static constexpr std::uint32_t kNumber = 33;
  static constexpr StateFormat kSinceFormat = StateFormat::v4_rule_changes;

  StateFormat format = kNewestStateFormat;

  using Fields = FieldList<Field<1, &RaiseFormat::format>>;
  bool operator==(const RaiseFormat&) const = default;

  [[nodiscard]] StateFormat required_format() const { return format; }

  void validate(CommandValidator& validator) const {
    validator.require(format >= StateFormat::v4_rule_changes, "RaiseFormat requires state format 4 or newer");
  }
};

// Stores a cluster record if its version is still `expected_version` (compare-and-set). The position of this
// entry becomes the new version. A node may propose the same command again after a change of leader. The
// state machine recognizes the repeated command by its request key, and returns the first result. Without the
// key, the repeated command would fail, because the first attempt has changed the version.
struct WriteRecord {
  static constexpr std::uint32_t kNumber = 45;
  static constexpr StateFormat kSinceFormat = StateFormat::v6_cluster_records;

  RequestKey request;
  std::string name;
  std::string value;
  Position expected_version;  // None if the record must not exist yet.

  using Fields = FieldList<Field<1, &WriteRecord::request>, Field<2, &WriteRecord::name>,
                           Field<3, &WriteRecord::value>, Field<4, &WriteRecord::expected_version>>;
  bool operator==(const WriteRecord&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(is_valid_record_name(name), "the record's name is invalid");
    validator.require(value.size() <= kMaxRecordValueBytes, "the record's value exceeds 64 KiB");
  }
};

}  // namespace parley::chat

#include "operations/ca_rotation/rotation_record.h"

#include <sstream>
#include <utility>

#include "base/hex.h"

namespace parley::operations {
namespace {

// The name of the cluster record that holds the progress of a CA rotation. The record's value is text with
// one field on each line: the field's name, and then its values. Unknown fields are ignored when the record
// is parsed.
constexpr std::string_view kRotationRecordName = "ca_rotation";

std::string node_ids_to_text(const std::set<base::NodeId>& ids) {
  std::string text;
  for (const base::NodeId id : ids) {
    text += " " + std::to_string(id.value());
  }
  return text;
}

std::set<base::NodeId> read_node_ids(std::istream& line) {
  std::set<base::NodeId> ids;
  for (std::uint32_t id = 0; line >> id;) {
    ids.insert(base::NodeId(id));
  }
  return ids;
}

std::string read_hex_field(std::istream& line) {
  std::string digits;
  line >> digits;
  return base::from_hex(digits).value_or("");
}

void read_rotation_field(std::istream& line, RotationRecord& rotation) {
  std::string name;
  line >> name;
  if (unsigned phase = 0; name == "phase" && line >> phase) {
    rotation.phase = phase <= std::to_underlying(RotationPhase::finished) ? static_cast<RotationPhase>(phase)
                                                                          : RotationPhase::none;
  } else if (name == "cluster") {
    line >> rotation.cluster_id;
  } else if (name == "old_ca") {
    rotation.old_ca = read_hex_field(line);
  } else if (name == "new_ca") {
    rotation.new_ca = read_hex_field(line);
  } else if (name == "recipients") {
    rotation.recipients = read_node_ids(line);
  } else if (name == "done") {
    rotation.done = read_node_ids(line);
  } else if (name == "finished_rotations") {
    line >> rotation.finished_rotations;
  }
}

}  // namespace

base::Result<RotationRecord> read_rotation(ClusterAccess& cluster, node::ReadMode mode) {
  const auto record = cluster.read(kRotationRecordName, mode);
  if (!record) {
    return std::unexpected(record.error());
  }
  RotationRecord rotation{.version = record->version};
  std::istringstream lines(record->value);
  for (std::string text; std::getline(lines, text);) {
    std::istringstream line(text);
    read_rotation_field(line, rotation);
  }
  return rotation;
}

base::Result<base::Position> write_rotation(ClusterAccess& cluster, const RotationRecord& rotation) {
  std::ostringstream text;
  text << "phase " << unsigned{std::to_underlying(rotation.phase)} << '\n'
       << "cluster " << rotation.cluster_id << '\n'
       << "old_ca " << base::to_hex(rotation.old_ca) << '\n'
       << "new_ca " << base::to_hex(rotation.new_ca) << '\n'
       << "recipients" << node_ids_to_text(rotation.recipients) << '\n'
       << "done" << node_ids_to_text(rotation.done) << '\n'
       << "finished_rotations " << rotation.finished_rotations << '\n';
  return cluster.write(
      {.name = std::string(kRotationRecordName), .value = text.str(), .version = rotation.version});
}

}  // namespace parley::operations

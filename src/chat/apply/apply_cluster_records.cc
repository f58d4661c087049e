// Applies the command that writes a cluster record.
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const WriteRecord& command) {
  const Position version = store_.records.version_of(command.name);
  if (version != command.expected_version) {
    return refuse(Verdict::record_changed);
  }
  if (version.is_none() && store_.records.count() >= kMaxRecords) {
    return refuse(Verdict::too_many_records);
  }
  store_.records.put(command.name, command.value, position_);
  return done({});
}

}  // namespace parley::chat

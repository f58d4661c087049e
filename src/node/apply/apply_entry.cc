#include "node/apply/apply_entry.h"

#include <utility>

#include "base/ensure.h"
#include "node/log/timestamped_entry.h"
#include "raft/codec.h"

namespace parley::node {

chat::StateResult<chat::AppliedCommand> apply_entry(chat::StateMachine& state, const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::command) {
    const auto stamped = parse_timestamped_entry(entry.data.view());
    if (!stamped) {
      return std::unexpected(
          chat::StateError{.what = "a log entry does not contain a known command", .is_newer_format = true});
    }
    return state.apply(entry.index, stamped->stamp, stamped->command);
  }
  chat::StateResult<void> done;
  if (entry.kind == raft::EntryKind::founding) {
    const auto bootstrap = raft::decode_bootstrap_record(entry.data.view());
    base::ensure(bootstrap.has_value(),
                 "entry 1 must be decodable, because it was validated before it was stored");
    done = state.apply_bootstrap(entry.index, bootstrap->cluster_id, bootstrap->state_seed);
  } else {
    done = state.apply_no_op(entry.index);
  }
  if (!done) {
    return std::unexpected(std::move(done.error()));
  }
  return chat::AppliedCommand{};
}

}  // namespace parley::node

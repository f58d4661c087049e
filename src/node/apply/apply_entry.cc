#include "node/apply/apply_entry.h"

#include <utility>

#include "base/ensure.h"
#include "node/log/timestamped_entry.h"
#include "raft/codec.h"

namespace parley::node {

chat::StateResult<chat::Applied> run_entry(chat::StateMachine& state, const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::command) {
    const auto stamped = read_stamped_entry(entry.data.view());
    if (!stamped) {
      return std::unexpected(
          chat::StateError{.what = "an entry that is no command of ours", .is_newer_format = true});
    }
    return state.apply(entry.index, stamped->stamp, stamped->command);
  }
  chat::StateResult<void> done;
  if (entry.kind == raft::EntryKind::founding) {
    const auto founding = raft::decode_founding(entry.data.view());
    base::ensure(founding.has_value(), "entry 1 decodes: it was checked before it was stored");
    done = state.apply_founding(entry.index, founding->cluster_id, founding->state_seed);
  } else {
    done = state.apply_nothing(entry.index);
  }
  if (!done) {
    return std::unexpected(std::move(done.error()));
  }
  return chat::Applied{};
}

}  // namespace parley::node

// Checks a history against the five correctness properties below, which the lab calls promises. The checkers
// identify a message by its text. The epilogue is the last part of a run: the simulator repairs all faults,
// and then one client makes the final reads. A final replica is the content of one server's database after
// the epilogue.
//
// nothing_lost    If a message was acknowledged, at least one final read succeeds, and each successful final
//                 read returns the message.
// nothing_twice   No read and no final replica lists a message twice.
// one_order       No two reads or final replicas list two messages in opposite orders.
// no_stale_read   A read returns each message that was acknowledged, or returned by another read, before the
//                 read began. The final reads are exempt. Otherwise every lost message would count as a stale
//                 read too.
// replicas_equal  After the epilogue, all servers hold the same messages with the same ids in the same order.
//
// A send that failed may or may not have taken effect, and neither outcome breaks a promise. A run that the
// simulator stopped early has no final state, so it cannot break nothing_lost or replicas_equal. Thread-safe.
#pragma once

#include <span>
#include <vector>

#include "lab/simulation/history.h"
#include "lab/simulation/run_record.h"

namespace parley::lab {

// Returns the first violation of each promise, in the order of kAllPromises. `events` serves only to find the
// moment at which an acknowledged message was lost, and may be empty.
[[nodiscard]] std::vector<Violation> check_promises(const History& history,
                                                    std::span<const Event> events = {});

}  // namespace parley::lab

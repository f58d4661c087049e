// Derives the notices for pushes and hooks from the sends and edits in a range of positions
// (docs/delivery.md, The scan). Private to chat, and used only on the thread that uses the Reader.
#pragma once

#include "chat/model/delivery_types.h"
#include "chat/tables/store.h"

namespace parley::chat {

// Returns the notices for the range of positions in `request`. The scan can stop early, so the result's
// `through` says how far it got. The caller must have a read snapshot open.
[[nodiscard]] ScanResult scan_for_delivery(Store& store, const ScanRequest& request);

}  // namespace parley::chat

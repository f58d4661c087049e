// The precompiled header for the node's code, and for code that runs or calls whole nodes.
#pragma once

#include "logging.h"
#include "standard.h"

#include "node/core/core_loop.h"
#include "node/replica.h"

#ifdef __clang__
namespace parley_precompiled {

template <typename Variant>
void instantiate_move(Variant& value) {
  Variant moved = std::move(value);
  value = std::move(moved);
}

inline void instantiate_node(parley::node::CoreEvent& event, parley::node::PeerMessage& message) {
  instantiate_move(event);
  instantiate_move(message);
}

}  // namespace parley_precompiled
#endif

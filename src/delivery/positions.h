// Positions records how far delivery has progressed for every receiver. The leader saves it as a cluster
// record, and the next leader resumes from it (docs/delivery.md, Delivery positions).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "chat/model/delivery_types.h"

namespace parley::delivery {

// A receiver's *delivery position* says that everything that was due to the receiver up to that position has
// been delivered, skipped or dropped, except for the calls in `set_aside`.
struct Positions {
  // The maximum sizes of the lists `lagging` and `set_aside`. Even if both lists are full, the encoded struct
  // fits into one cluster record.
  static constexpr std::size_t kMaxLagging = 2'500;
  static constexpr std::size_t kMaxSetAside = 800;

  struct Lagging {
    chat::ReceiverId receiver;
    base::Position position;
    bool operator==(const Lagging&) const = default;
  };
  // A call that a hook has refused several times. It is retried separately, so that later calls can proceed.
  struct SetAside {
    chat::ReceiverId receiver;
    chat::MessageId message;
    std::int64_t sent_at_unix_ms = 0;
    bool operator==(const SetAside&) const = default;
  };

  base::Position shared;  // Delivery resumes from here for the receivers that are not in `lagging`.
  // The receivers that resume from a position of their own. Normally they are all behind `shared`.
  //
  // If too many receivers are behind to fit into this list, `shared` is lowered until no unlisted receiver is
  // behind it. The next leader may then repeat deliveries to the unlisted receivers. To spare hooks these
  // repeats, hooks are listed before subscriptions, even if they are ahead of the lowered `shared`.
  std::vector<Lagging> lagging;
  std::vector<SetAside> set_aside;
  // The number of messages that all leaders so far have dropped because of their age, counted once for each
  // receiver, and the time of the latest drop.
  std::uint64_t expired = 0;
  std::int64_t last_expired_unix_ms = 0;
  bool operator==(const Positions&) const = default;
};

// Encodes `positions` for a cluster record. `lagging` must have at most kMaxLagging elements, and `set_aside`
// at most kMaxSetAside.
[[nodiscard]] std::string encode(const Positions& positions);
// Returns nullopt if the bytes are damaged or have an unknown version. Empty bytes give the default value.
[[nodiscard]] std::optional<Positions> decode_positions(std::string_view bytes);

}  // namespace parley::delivery

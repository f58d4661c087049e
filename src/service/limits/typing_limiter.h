// TypingLimiter decides which typing notices this node passes on. It limits each account, and also the node
// as a whole, so that the notices cannot crowd out Raft's messages on the links between nodes. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <mutex>

#include "node/api/typing_notice.h"
#include "node/util/steady_time.h"

namespace parley::service {

class TypingLimiter {
 public:
  // The period over which notices are counted. Within this window, a second notice from the same account for
  // the same conversation and thread is dropped. A client calls SendTyping every 3 seconds while its user
  // types, but if one call is delayed, the next call arrives less than 3 seconds after it. The window is
  // shorter than 3 seconds so that this next call is not dropped.
  static constexpr std::chrono::seconds kWindow{2};
  // The most notices that are admitted within one window: from one account, and from all accounts together.
  static constexpr std::size_t kMaxPerAccount = 4;
  static constexpr std::size_t kMaxPerNode = 500;

  // Returns false if the notice must be dropped.
  [[nodiscard]] bool admit(const node::TypingNotice& notice, node::SteadyTime now) {
    const std::scoped_lock lock(mutex_);
    while (!recent_.empty() && now - recent_.front().at >= kWindow) {
      recent_.pop_front();
    }
    std::size_t of_account = 0;
    for (const Admitted& earlier : recent_) {
      if (earlier.account == notice.account) {
        if (earlier.conversation == notice.conversation && earlier.thread == notice.thread) {
          return false;
        }
        ++of_account;
      }
    }
    if (of_account >= kMaxPerAccount || recent_.size() >= kMaxPerNode) {
      return false;
    }
    recent_.push_back({notice.account, notice.conversation, notice.thread, now});
    return true;
  }

 private:
  struct Admitted {
    chat::AccountId account;
    chat::ConversationId conversation;
    chat::MessageId thread;
    node::SteadyTime at;
  };

  std::mutex mutex_;
  std::deque<Admitted> recent_;  // Oldest first.
};

}  // namespace parley::service

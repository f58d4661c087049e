// Runs random logins, renewals, logouts, sweeps and crashes against both the state machine and a simple model
// of the sessions. Both must agree on which sessions are valid and which are due for renewal.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::User;
using testing::World;

constexpr std::int64_t kHour_ms = 3'600'000;

struct ModelSession {
  User user;
  std::int64_t renewed_ms = 0;
};

class Life {
 public:
  explicit Life(std::uint64_t seed) : random_(seed) {
    for (const char* name : {"ada", "bob", "eve"}) {
      users_.push_back(world_.create(name));
      open(users_.back());
    }
  }

  void step() {
    world_.stamp().cluster_time_ms += static_cast<std::int64_t>(pick(40)) * kHour_ms;
    const std::uint64_t what = pick(20);
    if (what < 5) {
      User& user = users_[pick(users_.size())];
      ASSERT_EQ(world_.log_in(user).verdict, Verdict::done);
      make_room(user.id);
      open(user);
    } else if (what < 15) {
      renew(pick(ever_.size()));
    } else if (what < 17) {
      log_out(pick(ever_.size()));
    } else if (what < 19) {
      (void)world_.sweep_all();
      std::erase_if(sessions_, [this](const ModelSession& session) { return find(session.user) == nullptr; });
    } else {
      world_.crash_and_open();
      world_.replay();
    }
  }

  void compare() {
    (void)world_.apply(Tick{});
    Reader& reader = world_.read();
    for (const User& user : ever_) {
      const auto known = reader.session(user.session);
      const ModelSession* const there = find(user);
      ASSERT_EQ(known->has_value(), there != nullptr);
      if (there != nullptr) {
        EXPECT_EQ((*known)->is_renewable, is_renewable(*there));
      }
    }
  }

 private:
  std::size_t pick(std::size_t below) { return random_() % below; }
  [[nodiscard]] std::int64_t now_ms() { return world_.stamp().cluster_time_ms; }
  [[nodiscard]] bool is_renewable(const ModelSession& session) {
    return now_ms() - session.renewed_ms >= kSessionRenewal_ms;
  }
  void open(const User& user) {
    sessions_.push_back({user, now_ms()});
    ever_.push_back(user);
  }
  // At the session limit, removes the account's session that was least recently opened or renewed. Expired
  // sessions count towards the limit until they are swept.
  void make_room(AccountId account) {
    const auto is_theirs = [account](const ModelSession& session) { return session.user.id == account; };
    if (std::cmp_greater_equal(std::ranges::count_if(sessions_, is_theirs), base::kMaxSessionsPerAccount)) {
      sessions_.erase(std::ranges::find_if(sessions_, is_theirs));
    }
  }
  // Returns null if the user's session has ended or expired.
  const ModelSession* find(const User& user) {
    const auto at = std::ranges::find(sessions_, user.session, [](const auto& s) { return s.user.session; });
    const bool lives = at != sessions_.end() && now_ms() < at->renewed_ms + base::kSessionLifetime_ms;
    return lives ? &*at : nullptr;
  }
  void renew(std::size_t which) {
    const User user = ever_[which];
    const ModelSession* const there = find(user);
    const auto result = world_.apply(RenewSession{.authority = user.authority()});
    ASSERT_EQ(result.verdict, there != nullptr ? Verdict::done : Verdict::session_ended);
    if (there != nullptr && is_renewable(*there)) {
      forget(user);
      sessions_.push_back({user, now_ms()});
    }
  }
  void log_out(std::size_t which) {
    const User user = ever_[which];
    const auto result = world_.apply(LogOut{.request = world_.key(), .authority = user.authority()});
    ASSERT_EQ(result.verdict, find(user) != nullptr ? Verdict::done : Verdict::session_ended);
    if (result.verdict == Verdict::done) {
      forget(user);
    }
  }
  void forget(const User& user) {
    std::erase_if(sessions_,
                  [&](const ModelSession& session) { return session.user.session == user.session; });
  }

  std::mt19937_64 random_;
  World world_;
  std::vector<User> users_;
  std::vector<User> ever_;              // One element for each session that was ever opened.
  std::vector<ModelSession> sessions_;  // Ordered by the time of opening or last renewal.
};

TEST(ModelCheck, SessionsMatchTheModel) {
  for (std::uint64_t seed = 1; seed <= 12 && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life life(seed);
    for (int step = 0; step < 300 && !::testing::Test::HasFailure(); ++step) {
      life.step();
      life.compare();
    }
  }
}

}  // namespace
}  // namespace parley::chat

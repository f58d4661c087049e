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

using testing::ChatHarness;
using testing::User;

constexpr std::int64_t kHour_ms = 3'600'000;

struct ModelSession {
  User user;
  std::int64_t renewed_ms = 0;
};

class SessionModelCheck {
 public:
  explicit SessionModelCheck(std::uint64_t seed) : random_(seed) {
    for (const char* name : {"ada", "bob", "eve"}) {
      users_.push_back(harness_.create_account(name));
      open(users_.back());
    }
  }

  void step() {
    harness_.timestamp().cluster_time_ms += static_cast<std::int64_t>(pick(40)) * kHour_ms;
    const std::uint64_t choice = pick(20);
    if (choice < 5) {
      User& user = users_[pick(users_.size())];
      ASSERT_EQ(harness_.log_in(user).verdict, Verdict::done);
      evict_if_at_limit(user.id);
      open(user);
    } else if (choice < 15) {
      renew(pick(all_sessions_.size()));
    } else if (choice < 17) {
      log_out(pick(all_sessions_.size()));
    } else if (choice < 19) {
      (void)harness_.sweep_all();
      std::erase_if(sessions_, [this](const ModelSession& session) { return find(session.user) == nullptr; });
    } else {
      harness_.crash_and_reopen();
      harness_.replay();
    }
  }

  void compare() {
    (void)harness_.apply(Tick{});
    Reader& reader = harness_.read();
    for (const User& user : all_sessions_) {
      const auto actual = reader.session(user.session);
      const ModelSession* const expected = find(user);
      ASSERT_EQ(actual->has_value(), expected != nullptr);
      if (expected != nullptr) {
        EXPECT_EQ((*actual)->is_renewable, is_renewable(*expected));
      }
    }
  }

 private:
  std::size_t pick(std::size_t below) { return random_() % below; }
  [[nodiscard]] std::int64_t now_ms() { return harness_.timestamp().cluster_time_ms; }
  [[nodiscard]] bool is_renewable(const ModelSession& session) {
    return now_ms() - session.renewed_ms >= kSessionRenewalInterval_ms;
  }
  void open(const User& user) {
    sessions_.push_back({user, now_ms()});
    all_sessions_.push_back(user);
  }
  // At the session limit, removes the account's session that was least recently opened or renewed. Expired
  // sessions count towards the limit until they are swept.
  void evict_if_at_limit(AccountId account) {
    const auto belongs_to_account = [account](const ModelSession& session) {
      return session.user.id == account;
    };
    if (std::cmp_greater_equal(std::ranges::count_if(sessions_, belongs_to_account),
                               base::kMaxSessionsPerAccount)) {
      sessions_.erase(std::ranges::find_if(sessions_, belongs_to_account));
    }
  }
  // Returns null if the user's session has ended or expired.
  const ModelSession* find(const User& user) {
    const auto at = std::ranges::find(sessions_, user.session, [](const auto& s) { return s.user.session; });
    const bool is_valid = at != sessions_.end() && now_ms() < at->renewed_ms + base::kSessionLifetime_ms;
    return is_valid ? &*at : nullptr;
  }
  void renew(std::size_t index) {
    const User user = all_sessions_[index];
    const ModelSession* const expected = find(user);
    const auto result = harness_.apply(RenewSession{.principal = user.principal()});
    ASSERT_EQ(result.verdict, expected != nullptr ? Verdict::done : Verdict::session_ended);
    if (expected != nullptr && is_renewable(*expected)) {
      remove_session(user);
      sessions_.push_back({user, now_ms()});
    }
  }
  void log_out(std::size_t index) {
    const User user = all_sessions_[index];
    const auto result =
        harness_.apply(LogOut{.request = harness_.new_request_key(), .principal = user.principal()});
    ASSERT_EQ(result.verdict, find(user) != nullptr ? Verdict::done : Verdict::session_ended);
    if (result.verdict == Verdict::done) {
      remove_session(user);
    }
  }
  void remove_session(const User& user) {
    std::erase_if(sessions_,
                  [&](const ModelSession& session) { return session.user.session == user.session; });
  }

  std::mt19937_64 random_;
  ChatHarness harness_;
  std::vector<User> users_;
  std::vector<User> all_sessions_;      // One element for each session that was ever opened.
  std::vector<ModelSession> sessions_;  // Ordered by the time of opening or last renewal.
};

TEST(ModelCheck, SessionsMatchTheModel) {
  for (std::uint64_t seed = 1; seed <= 12 && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SessionModelCheck model_check(seed);
    for (int step = 0; step < 300 && !::testing::Test::HasFailure(); ++step) {
      model_check.step();
      model_check.compare();
    }
  }
}

}  // namespace
}  // namespace parley::chat

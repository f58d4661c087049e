#include "tests/chat/random_workload.h"

#include <algorithm>
#include <set>
#include <string>

namespace parley::chat::testing {
namespace {

constexpr std::uint64_t kUsers = 6;

}  // namespace

std::vector<MessageId> RandomWorkload::random_message_ids() {
  std::set<std::uint64_t> ids;
  const std::uint64_t count = 1 + pick(6);
  const std::uint64_t newest = harness_.position().value();
  while (ids.size() < count) {
    ids.insert(1 + pick(newest + 3));
  }
  std::vector<MessageId> out(ids.begin(), ids.end());
  std::ranges::shuffle(out, random_);
  return out;
}

void RandomWorkload::change_accounts() {
  const std::uint64_t choice = pick(10);
  if (choice < 3 && users_.size() > 2) {
    const auto at = users_.begin() + static_cast<std::ptrdiff_t>(pick(users_.size()));
    (void)harness_.delete_account(*at);
    users_.erase(at);
  } else if (choice < 6 && users_.size() < kUsers) {
    // Names come from a small set, so the name of a deleted account is often reused by a new account.
    User user{.name = "user" + std::to_string(pick(kUsers)), .session = harness_.new_session()};
    const auto result = harness_.apply(CreateAccount{.request = harness_.new_request_key(),
                                                     .name = user.name,
                                                     .password_hash = "h" + std::to_string(++counter_),
                                                     .session = user.session});
    if (result.verdict == Verdict::done) {
      user.id = result.account;
      users_.push_back(user);
    }
  } else if (choice == 6) {
    (void)harness_.log_in(users_[pick(users_.size())]);
  } else if (choice == 7) {
    User& user = users_[pick(users_.size())];
    const auto result = harness_.apply(ChangePassword{.request = harness_.new_request_key(),
                                                      .principal = user.principal(),
                                                      .checked_version = user.version,
                                                      .new_password_hash = "changed"});
    user.version = result.verdict == Verdict::done ? user.version.next() : user.version;
  } else {
    (void)harness_.apply(Sweep{});
  }
}

void RandomWorkload::step() {
  harness_.timestamp().cluster_time_ms += static_cast<std::int64_t>(pick(50));
  harness_.timestamp().wall_unix_ms += static_cast<std::int64_t>(pick(50));
  if (users_.size() < 2) {
    users_.push_back(harness_.create_account("first" + std::to_string(++counter_)));
    return;
  }
  const std::uint64_t choice = pick(100);
  const User& user = users_[pick(users_.size())];
  if (choice < 50) {
    (void)harness_.try_send(user, users_[pick(users_.size())].name, "body " + std::to_string(++counter_));
  } else if (choice < 53) {
    (void)harness_.try_send(user, "nobody");
  } else if (choice < 68) {
    (void)harness_.mark_read(user, random_message_ids());
  } else if (choice < 83) {
    (void)harness_.delete_messages(user, random_message_ids());
  } else if (choice < 90) {
    (void)harness_.apply_again(2 + pick(harness_.position().value() - 1));
  } else {
    change_accounts();
  }
}

}  // namespace parley::chat::testing

#include "tests/delivery/simulation.h"

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <utility>
#include <vector>

#include "delivery/dispatcher.h"
#include "tests/delivery/model_chat.h"

namespace parley::delivery::testing {
namespace {

using base::Position;

constexpr std::uint64_t kPeople = 3;  // The accounts 1 to 3 have subscriptions, and the next two are bots.
constexpr std::uint64_t kAccounts = 5;
constexpr std::size_t kMaxReceivers = 8;
constexpr std::size_t kCrowdSize = 150;
constexpr std::size_t kMaxInFlightWithCrowd = 128;
constexpr int kActions = 70;
constexpr std::int64_t kRound_ms = 5;  // The minimum delay before the next scheduled round.
constexpr std::int64_t kHealthyResponse_ms = 5;
constexpr std::int64_t kWallClockOffset_ms = 1'800'000'000'000;

enum class Behavior : std::uint8_t { healthy, slow, flaky, hanging, dead, overloaded, refusing };

// What the simulator knows about one receiver. The dispatcher never sees any of this.
struct SimulatedReceiver {
  Behavior behavior = Behavior::healthy;
  bool was_always_healthy = true;
  std::set<Position> outstanding;  // The messages that are due, and have been neither delivered nor skipped.
  std::set<Position> delivered;
  std::map<Position, int> refusals;
  std::int64_t asked_to_wait_until_ms = 0;
};

struct SimulatedLeader {
  Dispatcher dispatcher;
  bool is_running = true;
  std::optional<std::int64_t> next_round_ms;
  // Callbacks that the next round runs. Each callback passes the outcome of one attempt to the dispatcher.
  std::vector<std::function<void()>> outcomes;
  std::set<chat::ReceiverId> in_flight;
  std::set<chat::ReceiverId> seen_receivers;  // Used only by the planted bug `hides_new_receiver`.
};

class DeliverySimulation {
 public:
  DeliverySimulation(std::uint64_t seed, PlantedBug bug, std::size_t crowd_size)
      : random_(seed), bug_(bug), crowd_size_(crowd_size) {
    const bool has_crowd = crowd_size > 0;
    has_failovers_ = pick(3) != 0 && !has_crowd;
    is_roomy_ = pick(3) == 0 || has_crowd;
    if (pick(12) != 0 || has_crowd) {
      choose_short_waits();
    }
    if (has_crowd) {
      limits_.max_in_flight = kMaxInFlightWithCrowd;
    }
    if (!is_roomy_) {
      choose_small_sizes();
    }
    scan_limits_.max_time_span_ms = limits_.lifetime_ms / 24;
  }

  SimulationResult run() {
    start_leader();
    if (crowd_size_ > 0) {
      add_crowd();
    }
    for (int i = 0; i < 3; ++i) {
      add_receiver();
    }
    for (int i = 0; i < kActions && result_.violation.empty(); ++i) {
      act();
      wake_leaders();
      const std::int64_t longest_pause_ms =
          pick(25) == 0 ? limits_.lifetime_ms : 2 * limits_.save_interval_ms;
      run_until(now_ms_ + between(kRound_ms, longest_pause_ms));
    }
    finish();
    return result_;
  }

 private:
  std::uint64_t pick(std::uint64_t below) { return random_() % below; }
  std::int64_t between(std::int64_t low, std::int64_t high) {
    return low + static_cast<std::int64_t>(pick(static_cast<std::uint64_t>(high - low + 1)));
  }
  [[nodiscard]] Now now() const { return {.steady_ms = now_ms_, .unix_ms = now_ms_ + kWallClockOffset_ms}; }
  void at(std::int64_t time_ms, std::function<void()> event) { events_.emplace(time_ms, std::move(event)); }
  void trace(std::uint64_t value) {
    result_.trace_hash =
        (result_.trace_hash ^ value ^ static_cast<std::uint64_t>(now_ms_)) * 0x100000001b3U + 1;
  }
  void check(bool holds, const char* rule, chat::ReceiverId receiver = {}, Position message = {}) {
    if (!holds && result_.violation.empty()) {
      result_.violation = std::string(rule) + " (receiver " + std::to_string(receiver.value()) +
                          ", message " + std::to_string(message.value()) + ", at " + std::to_string(now_ms_) +
                          " ms)";
    }
  }

  // ---- The limits

  // Most runs use waits far below the defaults, so that messages expire within a few retries.
  void choose_short_waits() {
    limits_.read_wait_ms = between(0, 3'000);
    limits_.burst_wait_ms = between(0, 4'000);
    limits_.first_backoff_ms = between(50, 500);
    limits_.max_backoff_ms = between(2'000, 10'000);
    limits_.max_retry_after_ms = between(5'000, 20'000);
    limits_.lifetime_ms = between(60'000, 200'000);
    limits_.save_interval_ms = between(100, 1'000);
    limits_.idle_save_interval_ms = between(1'000, 5'000);
  }

  void choose_small_sizes() {
    limits_.max_in_flight = 1 + pick(8);
    limits_.push_queue = 1 + pick(6);
    limits_.hook_queue = 1 + pick(8);
    limits_.set_aside_per_hook = pick(4);
    limits_.max_lagging = pick(kMaxReceivers);
    limits_.max_set_aside = pick(6);
    limits_.catch_up_span = pick(30);
    scan_limits_.max_messages = 1 + pick(12);
    attempts_per_round_ = 1 + pick(4);
  }

  // ---- The people, the admin and the faults

  void act() {
    const std::uint64_t choice = pick(100);
    if (choice < 50) {
      for (std::uint64_t count = 1 + pick(pick(4) == 0 ? 8 : 2); count > 0; --count) {
        send_message();
      }
    } else if (choice < 58) {
      const chat::AccountId reader(1 + pick(kPeople));
      chat_.read(reader, chat::ConversationId(1 + pick(3)));
    } else if (choice < 66) {
      add_receiver();
    } else if (choice < 84) {
      change_receiver(choice);
    } else if (has_failovers_) {
      fail_over();
    }
  }

  void send_message() {
    ModelMessage message{.conversation = chat::ConversationId(1 + pick(3)),
                         .topic = chat::MessageId(pick(4) == 0 ? 1U : 0U),
                         .sent_at_unix_ms = now().unix_ms};
    for (std::uint64_t account = 1; account <= kAccounts; ++account) {
      if (pick(2) == 0) {
        message.accounts.emplace_back(account);
      }
    }
    const Position position = chat_.send(message);
    for (const auto& [id, receiver] : chat_.receivers()) {
      if (std::ranges::find(message.accounts, receiver.account) != message.accounts.end()) {
        receivers_.at(id).outstanding.insert(position);
      }
    }
  }

  // Adds the crowd: many push subscriptions whose URLs have the same origin (server). These subscriptions all
  // begin to hang at once, either at the start of the run or at a random later time.
  void add_crowd() {
    for (std::size_t i = 0; i < crowd_size_; ++i) {
      const chat::ReceiverId id = chat_.add_receiver(chat::ReceiverKind::push, chat::AccountId(1), "crowd");
      receivers_[id].was_always_healthy = false;
    }
    at(pick(2) == 0 ? 0 : between(0, 30 * limits_.save_interval_ms), [this] {
      for (auto& [id, receiver] : receivers_) {
        if (chat_.receivers().at(id).origin == "crowd") {
          receiver.behavior = Behavior::hanging;
        }
      }
    });
  }

  void add_receiver() {
    if (chat_.receivers().size() == crowd_size_ + kMaxReceivers) {
      return;
    }
    const chat::AccountId account(1 + pick(kAccounts));
    const auto kind = account.value() <= kPeople ? chat::ReceiverKind::push : chat::ReceiverKind::hook;
    const bool shares_origin = crowd_size_ == 0 && pick(2) == 0;
    choose_behavior(receivers_[chat_.add_receiver(kind, account, shares_origin ? "shared" : "")]);
    // In half of the cases, send a message at once. This tests a leader that learns of a receiver and of the
    // receiver's first messages in the same scan.
    if (pick(2) == 0) {
      send_message();
    }
  }

  void choose_behavior(SimulatedReceiver& receiver) {
    receiver.behavior = pick(3) == 0 ? Behavior::healthy : static_cast<Behavior>(1 + pick(6));
    receiver.was_always_healthy = receiver.was_always_healthy && receiver.behavior == Behavior::healthy;
  }

  void change_receiver(std::uint64_t choice) {
    if (receivers_.size() == crowd_size_) {
      return;
    }
    // Choose any receiver except the subscriptions that add_crowd() created, which all begin to hang at once.
    // Those subscriptions have the lowest ids, so skip the first `crowd_size_` receivers.
    auto chosen = receivers_.begin();
    std::advance(chosen, crowd_size_ + pick(receivers_.size() - crowd_size_));
    if (choice < 69) {
      chat_.remove_receiver(chosen->first);
      receivers_.erase(chosen);
    } else if (choice < 72) {
      chat_.change_receiver(chosen->first);
      chosen->second.asked_to_wait_until_ms = 0;
    } else {
      choose_behavior(chosen->second);
    }
  }

  // Schedules a failover after a random delay, so that it can fall between any two rounds. The old leader
  // sometimes keeps running for a while, like a real leader that has not yet detected that it was deposed.
  void fail_over() {
    at(now_ms_ + between(0, 2 * limits_.save_interval_ms), [this] {
      ++result_.failovers;
      SimulatedLeader& deposed = leaders_.back();
      const std::int64_t overlap_ms = pick(3) == 0 ? between(0, 3 * limits_.save_interval_ms) : 0;
      at(now_ms_ + overlap_ms, [&deposed] { deposed.is_running = false; });
      start_leader();
    });
  }

  // ---- The leaders

  void start_leader() {
    Positions saved = decode_positions(record_).value();
    if (bug_ == PlantedBug::ignores_saved_lagging) {
      saved.lagging.clear();
    } else if (bug_ == PlantedBug::ignores_saved_set_aside) {
      saved.set_aside.clear();
    }
    leaders_.push_back({.dispatcher = Dispatcher(std::move(saved), random_(), limits_)});
    wake(leaders_.back(), now_ms_);
  }

  void wake(SimulatedLeader& leader, std::int64_t time_ms) {
    if (!leader.is_running || (leader.next_round_ms && *leader.next_round_ms <= time_ms)) {
      return;
    }
    leader.next_round_ms = time_ms;
    at(time_ms, [this, &leader] {
      if (leader.is_running && leader.next_round_ms == now_ms_) {
        leader.next_round_ms.reset();
        run_round(leader);
      }
    });
  }

  void wake_leaders() {
    for (SimulatedLeader& leader : leaders_) {
      wake(leader, now_ms_);
    }
  }

  // Imitates DeliveryTask::run_round() in src/operations: passes outcomes to the dispatcher, runs the scans,
  // starts the attempts that are due, and saves the delivery positions.
  void run_round(SimulatedLeader& leader) {
    Dispatcher& dispatcher = leader.dispatcher;
    for (const auto& pass_outcome : std::exchange(leader.outcomes, {})) {
      pass_outcome();
    }
    bool has_more = false;
    if (const chat::ScanRequest live = dispatcher.live_scan();
        live.after < chat_.applied() || !live.known_receivers_version) {
      has_more = run_scan(leader, live) < chat_.applied();
    }
    if (const auto catch_up = dispatcher.catch_up_scan()) {
      run_scan(leader, *catch_up);
      has_more = true;
    }
    for (const Attempt& attempt : dispatcher.take_due(now(), attempts_per_round_)) {
      begin_attempt(leader, attempt);
    }
    if (auto positions = dispatcher.positions_to_save(now())) {
      save(leader, *std::move(positions));
    }
    // Run another round if notices have just expired, because that may have made space in a paused queue. The
    // real delivery task needs no such step, because it polls regularly.
    const Stats stats = dispatcher.stats(now());
    has_more = has_more || stats.last_expired_unix_ms == now().unix_ms;
    check(stats.push.queued <= stats.push.receivers * limits_.push_queue &&
              stats.hooks.queued <= stats.hooks.receivers * limits_.hook_queue + limits_.max_set_aside,
          "the queues must stay within their limits");
    if (const auto due_ms = has_more ? std::optional(now_ms_) : dispatcher.next_due_steady_ms()) {
      wake(leader, std::max(*due_ms, now_ms_ + kRound_ms));
    }
  }

  // Returns the position at which the scan ended.
  Position run_scan(SimulatedLeader& leader, chat::ScanRequest request) {
    request.limits = scan_limits_;
    chat::ScanResult result = chat_.scan(request);
    if (bug_ == PlantedBug::hides_new_receiver && result.receivers && !result.receivers->empty() &&
        leader.seen_receivers.insert(result.receivers->back().id).second) {
      result.receivers->pop_back();
      result.receivers_version = Position();
    }
    if (bug_ == PlantedBug::ignores_origins && result.receivers) {
      for (chat::Receiver& receiver : *result.receivers) {
        receiver.origin.clear();
      }
    }
    leader.dispatcher.on_scan(result, [](chat::AccountId account) { return is_online(account); }, now());
    return result.through;
  }

  static bool is_online(chat::AccountId account) { return account.value() == 1; }

  // Saves the delivery positions in the simulated cluster record. The save either takes effect at once, or is
  // reported to the dispatcher as failed. A failed save may still take effect later, even after newer saves.
  void save(SimulatedLeader& leader, Positions positions) {
    if (bug_ == PlantedBug::saves_head_for_everyone) {
      positions.lagging.clear();
    }
    check_record(positions);
    const auto apply = [this, bytes = encode(positions)] {
      record_ = bytes;
      chat_.append_other_entry();
      wake_leaders();
    };
    if (is_finishing_ || pick(6) != 0) {
      at(now_ms_, apply);
      return;
    }
    leader.dispatcher.on_save_failed();
    if (pick(2) == 0) {
      at(now_ms_ + between(0, 5 * limits_.save_interval_ms), apply);
    }
  }

  // ---- The attempts

  void begin_attempt(SimulatedLeader& leader, const Attempt& attempt) {
    const chat::ReceiverId id = attempt.receiver.id;
    check(leader.in_flight.insert(id).second, "a receiver may have only one attempt in flight", id);
    check(leader.in_flight.size() <= limits_.max_in_flight, "too many attempts are in flight");
    trace(id.value() ^ (attempt.notices.front().last.value() << 32U));
    const auto receiver = receivers_.find(id);
    const auto is_read = [&](const chat::Notice& notice) {
      return chat_.has_read(attempt.receiver.account, notice.conversation, notice.last);
    };
    if (receiver == receivers_.end() || std::ranges::all_of(attempt.notices, is_read)) {
      settle(attempt);
      report(leader, attempt, Outcome::skipped, 0);
      return;
    }
    check_timing(attempt, receiver->second);
    const bool reports_early = bug_ == PlantedBug::reports_delivery_before_response;
    if (reports_early) {
      report(leader, attempt, Outcome::delivered, 0);
    }
    const Response response = respond(receiver->second, attempt);
    at(now_ms_ + response.after_ms, [this, &leader, attempt, response, reports_early] {
      // The request of a leader that has stopped may or may not have reached the receiver.
      if (leader.is_running || pick(2) == 0) {
        record_response(attempt, response);
      }
      if (!reports_early) {
        report(leader, attempt, response.outcome, response.retry_after_ms);
      }
    });
  }

  void report(SimulatedLeader& leader, const Attempt& attempt, Outcome outcome, std::int64_t retry_after_ms) {
    leader.outcomes.emplace_back([this, &leader, attempt, outcome, retry_after_ms] {
      leader.in_flight.erase(attempt.receiver.id);
      leader.dispatcher.on_outcome(attempt.id, outcome, retry_after_ms, now());
    });
    wake(leader, now_ms_);
  }

  struct Response {
    Outcome outcome = Outcome::delivered;
    std::int64_t after_ms = kHealthyResponse_ms;
    std::int64_t retry_after_ms = 0;
  };

  Response respond(const SimulatedReceiver& receiver, const Attempt& attempt) {
    switch (receiver.behavior) {
      case Behavior::healthy:
        break;
      case Behavior::slow:
        return {.after_ms = between(100, 2'000)};
      case Behavior::flaky:
        return {.outcome = pick(2) == 0 ? Outcome::delivered : Outcome::failed, .after_ms = between(1, 300)};
      case Behavior::hanging:
        return {.outcome = Outcome::failed, .after_ms = 10'000};
      case Behavior::dead:
        return {.outcome = Outcome::failed};
      case Behavior::overloaded:
        return {.outcome = pick(2) == 0 ? Outcome::delivered : Outcome::failed,
                .retry_after_ms = between(0, limits_.max_retry_after_ms)};
      case Behavior::refusing:
        return {.outcome = attempt.notices.front().last.value() % 4 == 0 ? Outcome::message_refused
                                                                         : Outcome::delivered};
    }
    return {};
  }

  void record_response(const Attempt& attempt, const Response& response) {
    const chat::ReceiverId id = attempt.receiver.id;
    const auto found = receivers_.find(id);
    if (found == receivers_.end()) {
      return;
    }
    SimulatedReceiver& receiver = found->second;
    if (response.outcome != Outcome::delivered) {
      receiver.refusals[attempt.notices.front().last] += response.outcome == Outcome::message_refused ? 1 : 0;
      if (chat_.receivers().at(id).version == attempt.receiver.version) {
        receiver.asked_to_wait_until_ms = now_ms_ + response.retry_after_ms;
      }
      return;
    }
    ++result_.deliveries;
    for (const chat::Notice& notice : attempt.notices) {
      const bool is_repeat = !receiver.outstanding.contains(notice.last);
      result_.repeats += is_repeat ? 1U : 0U;
      check(notice.newest.front().value() == notice.last.value() && notice.last.value() > id.value(),
            "a notice must name its newest message, which must be newer than the receiver", id, notice.last);
      check(has_failovers_ || !receiver.delivered.contains(notice.last),
            "only a failover may repeat a delivery", id, notice.last);
      const bool is_in_order = receiver.delivered.empty() || *receiver.delivered.rbegin() < notice.last;
      check(has_failovers_ || attempt.receiver.kind == chat::ReceiverKind::push || is_in_order ||
                receiver.refusals[notice.last] >= 3,
            "a hook's calls must be in order unless they were set aside", id, notice.last);
      receiver.delivered.insert(notice.last);
    }
    settle(attempt);
  }

  [[nodiscard]] bool covers(const Attempt& attempt, Position position) const {
    const ModelMessage& message = chat_.messages().at(position);
    return std::ranges::any_of(attempt.notices, [&](const chat::Notice& notice) {
      return notice.first <= position && position <= notice.last &&
             (attempt.receiver.kind == chat::ReceiverKind::hook ||
              (notice.conversation == message.conversation && notice.topic == message.topic));
    });
  }

  // Records that the attempt's messages have been delivered or skipped.
  void settle(const Attempt& attempt) {
    if (const auto receiver = receivers_.find(attempt.receiver.id); receiver != receivers_.end()) {
      std::erase_if(receiver->second.outstanding,
                    [&](Position position) { return covers(attempt, position); });
    }
  }

  // ---- The checks

  [[nodiscard]] std::int64_t age_ms(Position message) const {
    return now().unix_ms - chat_.messages().at(message).sent_at_unix_ms;
  }

  // In a run without failovers, checks that a receiver's Retry-After is obeyed. If the run also has high
  // limits on queues and attempts (`is_roomy_`), checks that a receiver that has always been healthy is not
  // delayed by the other receivers.
  void check_timing(const Attempt& attempt, const SimulatedReceiver& receiver) {
    const chat::ReceiverId id = attempt.receiver.id;
    check(has_failovers_ || now_ms_ >= receiver.asked_to_wait_until_ms, "Retry-After must be obeyed", id);
    if (has_failovers_ || !is_roomy_ || !receiver.was_always_healthy) {
      return;
    }
    // The longest delay that a healthy receiver may see. It allows for 30 requests in a row, because a
    // receiver gets only one request at a time, and a burst of messages needs several.
    std::int64_t allowed_ms = 30 * (kHealthyResponse_ms + kRound_ms);
    if (attempt.receiver.kind == chat::ReceiverKind::push) {
      allowed_ms +=
          limits_.burst_wait_ms + (is_online(attempt.receiver.account) ? limits_.read_wait_ms + 1'000 : 0);
    }
    for (const Position message : receiver.outstanding) {
      ++result_.delays_checked;
      check(age_ms(message) <= allowed_ms, "a healthy receiver must not be delayed", id, message);
    }
  }

  // Checks that a leader could resume from this record without skipping a due message that has not expired.
  void check_record(const Positions& positions) {
    trace(positions.shared.value() ^ (positions.lagging.size() << 32U));
    result_.records_with_set_aside += positions.set_aside.empty() ? 0U : 1U;
    check(positions.lagging.size() <= limits_.max_lagging &&
              positions.set_aside.size() <= limits_.max_set_aside,
          "a record must stay within its limits");
    for (const auto& [id, receiver] : receivers_) {
      const auto lagging = std::ranges::find(positions.lagging, id, &Positions::Lagging::receiver);
      const Position claimed = lagging == positions.lagging.end() ? positions.shared : lagging->position;
      for (const Position message : receiver.outstanding) {
        if (message > claimed) {
          break;
        }
        const Positions::SetAside as_set_aside{id, chat::MessageId(message.value()),
                                               chat_.messages().at(message).sent_at_unix_ms};
        check(age_ms(message) >= limits_.lifetime_ms ||
                  std::ranges::find(positions.set_aside, as_set_aside) != positions.set_aside.end(),
              "a saved position must not pass an outstanding message", id, message);
      }
    }
  }

  void run_until(std::int64_t end_ms) {
    constexpr std::uint64_t kMaxEvents = 1'000'000;
    while (!events_.empty() && events_.begin()->first <= end_ms && result_.violation.empty()) {
      const auto event = events_.extract(events_.begin());
      now_ms_ = event.key();
      event.mapped()();
      check(++event_count_ < kMaxEvents, "the dispatcher must not keep its caller busy");
    }
    now_ms_ = end_ms;
  }

  // Lets the receivers recover, except for the dead ones, and checks that all work comes to an end.
  void finish() {
    is_finishing_ = true;
    for (auto& [id, receiver] : receivers_) {
      receiver.behavior = receiver.behavior == Behavior::dead ? Behavior::dead : Behavior::healthy;
    }
    run_until(now_ms_ + 3 * limits_.lifetime_ms);
    const Dispatcher& last = leaders_.back().dispatcher;
    const Stats stats = last.stats(now());
    check(stats.push.queued + stats.hooks.queued == 0, "every queue must become empty");
    check(!last.next_due_steady_ms(), "an idle chat must cause no further saves");
    std::uint64_t never_delivered = 0;
    for (const auto& [id, receiver] : receivers_) {
      never_delivered += receiver.outstanding.size();
      if (receiver.was_always_healthy && is_roomy_ && !receiver.outstanding.empty()) {
        check(false, "a healthy receiver must get every message", id, *receiver.outstanding.begin());
      }
    }
    for (const SimulatedLeader& leader : leaders_) {
      const Stats own = leader.dispatcher.stats(now());
      result_.expired += own.push.expired + own.hooks.expired;
    }
    check(result_.expired >= never_delivered, "every message that is never delivered must be counted");
  }

  std::mt19937_64 random_;
  PlantedBug bug_;
  std::size_t crowd_size_;
  bool has_failovers_ = false;
  // Whether the limits on queues and attempts are so high that only a crowd (see add_crowd()) can reach them.
  bool is_roomy_ = false;
  Limits limits_;
  chat::ScanLimits scan_limits_;
  std::size_t attempts_per_round_ = 100;

  std::int64_t now_ms_ = 0;
  // The pending events, keyed by time. Events with the same time run in the order in which they were added.
  std::multimap<std::int64_t, std::function<void()>> events_;
  std::uint64_t event_count_ = 0;
  bool is_finishing_ = false;

  ModelChat chat_;
  std::string record_;  // The saved positions, encoded.
  std::map<chat::ReceiverId, SimulatedReceiver> receivers_;
  // Every leader so far. Pending events hold references to leaders, and std::list keeps those references
  // valid when a leader is added.
  std::list<SimulatedLeader> leaders_;
  SimulationResult result_;
};

}  // namespace

SimulationResult simulate_delivery(std::uint64_t seed, PlantedBug bug) {
  return DeliverySimulation(seed, bug, 0).run();
}

SimulationResult simulate_hanging_crowd(std::uint64_t seed, PlantedBug bug) {
  return DeliverySimulation(seed, bug, kCrowdSize).run();
}

}  // namespace parley::delivery::testing

#include "lab/simulation/simulator.h"

#include <fmt/core.h>

#include <deque>
#include <stdexcept>
#include <utility>

#include "lab/simulation/simulated_network.h"
#include "lab/simulation/simulated_server.h"
#include "lab/simulation/simulated_users.h"
#include "lab/simulation/users.h"

namespace parley::lab {
namespace {

// A run is stopped if it makes no progress, which means that no step begins and no request finishes. Three
// limits apply to a period without progress:
// - kMaxActionsWithoutProgress limits the actions that the EventQueue runs. It catches a protocol whose
//   timers loop without delay.
// - kMaxRequestTime limits the virtual time for which the simulator waits for the users' requests. It catches
//   a client that never responds.
// - kStormMessages (run_record.h) limits the messages that are sent, not counting periodic ones.
constexpr std::size_t kMaxActionsWithoutProgress = 100'000;
constexpr Duration kMaxRequestTime{60'000};

class Simulation {
 public:
  Simulation(const Protocol& protocol, std::uint64_t seed, Detail detail)
      : protocol_name_(protocol.name),
        detail_(detail),
        network_(seed, queue_, recorder_),
        users_(protocol, queue_, network_, recorder_) {
    for (const ServerId id : simulated_server_ids()) {
      servers_.emplace_back(id, protocol, network_);
    }
  }

  SimulatedRun run(const std::vector<Step>& steps) && {
    run_prologue();
    for (const Step& step : steps) {
      run_step([&] {
        std::visit([this](const auto& action) { perform(action); }, step.action);
        wait(step.wait);
      });
    }
    run_step([this] { run_epilogue(); });
    if (!is_stopped()) {
      result_.history.final_servers = server_states();
    }
    result_.history.operations = users_.take_operations();
    result_.record.events = recorder_.take_events();
    return std::move(result_);
  }

 private:
  void run_prologue() {
    for (SimulatedServer& server : servers_) {
      server.start();
    }
    wait(kSettlingWait);
    for (const User user : {User::alice, User::bob}) {
      if (is_stopped()) {
        break;
      }
      users_.create_account(user);
      wait_for_users();
      if (!is_stopped() && !users_.has_account(user)) {
        throw std::runtime_error(fmt::format("{} could not create an account for {}, although nothing failed",
                                             protocol_name_, first_name_of(user)));
      }
    }
    wait(kCallTimeout);  // Lets the accounts reach every replica.
    if (detail_ == Detail::all_events) {
      std::vector<const SimulatedServer*> watched;
      for (const SimulatedServer& server : servers_) {
        watched.push_back(&server);
      }
      recorder_.start(watched);
      result_.record.start = outcome();
    }
  }

  void run_step(const auto& body) {
    if (!is_stopped()) {
      recorder_.begin_step(step_);
      network_.links().begin_step(queue_.now());
      note_progress();
      body();
    }
    if (detail_ == Detail::all_events) {
      result_.record.steps.push_back(outcome());
    }
    ++step_;
  }

  void run_epilogue() {
    wait_for_users();
    if (!is_stopped()) {
      perform(HealStep{});
    }
    wait(kSettlingWait);
    // Restart the servers in the reverse order of their crashes, as a careful operator would: the server that
    // crashed last probably has the newest data.
    while (!crashed_.empty() && !is_stopped()) {
      perform(RestartStep{.server = crashed_.back()});
      wait(kSettlingWait);
    }
    if (is_stopped()) {
      return;
    }
    // Make one final read per server, so that a client which uses the servers in turn reads from all of them.
    for (std::uint32_t read = 0; read < kSimulatedServers; ++read) {
      users_.enqueue({.user = User::bob, .is_final_read = true});
    }
    wait_for_users();
  }

  void perform(const SendStep& step) { users_.enqueue({.user = step.user, .sent_text = step.text}); }
  void perform(const ReadStep& step) { users_.enqueue({.user = step.user}); }

  void perform(const CrashStep& step) {
    SimulatedServer& server = servers_[node_index(step.server)];
    if (!server.is_running()) {
      return;
    }
    recorder_.add(Fault{step});
    server.crash();
    crashed_.push_back(step.server);
  }

  void perform(const RestartStep& step) {
    SimulatedServer& server = servers_[node_index(step.server)];
    if (server.is_running()) {
      return;
    }
    recorder_.add(Fault{step});
    std::erase(crashed_, step.server);
    server.start();
    recorder_.add_store_changes();
  }

  void perform(const CutStep& step) {
    if (network_.links().cut(step.side)) {
      recorder_.add(Fault{step});
    }
  }

  void perform(const HealStep& step) {
    if (network_.links().heal()) {
      recorder_.add(Fault{step});
    }
  }

  void wait(Duration duration) {
    const Duration deadline = queue_.now() + duration;
    while (run_next(deadline)) {
    }
  }

  void wait_for_users() {
    while (!users_.are_idle() && !is_stopped()) {
      if (!run_next(progress_.time + kMaxRequestTime)) {
        stop();
      }
    }
  }

  // Runs the next queued action. Returns false if no action is due by `deadline`, or if the run has been
  // stopped.
  bool run_next(Duration deadline) {
    if (is_stopped() || !queue_.run_next(deadline)) {
      return false;
    }
    recorder_.add_store_changes();
    if (users_.finished_requests() != progress_.finished_requests) {
      note_progress();
    }
    if (++progress_.actions_since > kMaxActionsWithoutProgress ||
        network_.messages_sent() - progress_.messages_sent >= kStormMessages) {
      stop();
    }
    return true;
  }

  void note_progress() {
    progress_ = {.time = queue_.now(),
                 .finished_requests = users_.finished_requests(),
                 .messages_sent = network_.messages_sent()};
  }

  void stop() { result_.record.stopped_in_step = result_.record.stopped_in_step.value_or(step_); }
  [[nodiscard]] bool is_stopped() const { return result_.record.stopped_in_step.has_value(); }

  [[nodiscard]] std::vector<ServerState> server_states() const {
    std::vector<ServerState> states;
    for (const SimulatedServer& server : servers_) {
      states.push_back(server.state());
    }
    return states;
  }

  [[nodiscard]] StepOutcome outcome() {
    return {.servers = server_states(), .cut_links = network_.links().cut_links()};
  }

  // Describes the run's latest progress, which is the last moment at which a step began or a request
  // finished. `time`, `finished_requests` and `messages_sent` hold the clock and the totals at that moment.
  // `actions_since` counts the actions that the EventQueue has run since then.
  struct Progress {
    Duration time{};
    std::size_t finished_requests = 0;
    std::size_t messages_sent = 0;
    std::size_t actions_since = 0;
  };

  std::string_view protocol_name_;
  Detail detail_;
  EventQueue queue_;
  Recorder recorder_{queue_};
  SimulatedNetwork network_;
  std::deque<SimulatedServer> servers_;  // Not a vector, because a server cannot be moved.
  SimulatedUsers users_;
  std::vector<ServerId> crashed_;  // The servers that are down, in the order of their crashes.
  std::size_t step_ = 0;
  Progress progress_;
  SimulatedRun result_;
};

}  // namespace

SimulatedRun simulate(const Protocol& protocol, const Schedule& schedule, Detail detail) {
  return Simulation(protocol, schedule.seed, detail).run(schedule.steps);
}

}  // namespace parley::lab

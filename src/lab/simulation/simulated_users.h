// SimulatedUsers runs the clients of Alice and Bob, and keeps the history of their sends and reads. Each user
// executes one request at a time, and queues the others. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "lab/simulation/event_queue.h"
#include "lab/simulation/history.h"
#include "lab/simulation/recorder.h"
#include "lab/simulation/simulated_network.h"

namespace parley::lab {

class SimulatedUsers {
 public:
  SimulatedUsers(const Protocol& protocol, EventQueue& queue, SimulatedNetwork& network, Recorder& recorder);
  SimulatedUsers(const SimulatedUsers&) = delete;
  SimulatedUsers& operator=(const SimulatedUsers&) = delete;

  // Creates the user's account. The user must have no request in progress. This request is not recorded in
  // the history of sends and reads.
  void create_account(User user);
  // Queues a send or a read. The caller sets only the user, the text and `is_final_read` in `operation`.
  void enqueue(Operation operation);

  [[nodiscard]] bool are_idle() const;
  [[nodiscard]] bool has_account(User user) const { return users_[std::to_underlying(user)].has_account; }
  [[nodiscard]] std::size_t finished_requests() const { return finished_requests_; }
  [[nodiscard]] std::vector<Operation> take_operations();

 private:
  struct UserState {
    std::unique_ptr<Client> client;
    std::deque<Operation> waiting;
    bool is_busy = false;
    bool has_account = false;
  };

  void begin_next(UserState& user);
  void submit(std::size_t index);
  void complete(std::size_t index, const std::optional<Response>& response);
  [[nodiscard]] UserState& state_of(User user) { return users_[std::to_underlying(user)]; }

  EventQueue& queue_;
  SimulatedNetwork& network_;
  Recorder& recorder_;
  std::array<UserState, 2> users_;
  std::vector<Operation> operations_;
  std::size_t next_position_ = 0;
  std::size_t finished_requests_ = 0;
};

}  // namespace parley::lab

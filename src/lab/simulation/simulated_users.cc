#include "lab/simulation/simulated_users.h"

#include <algorithm>

#include "lab/simulation/simulated_server.h"
#include "lab/simulation/users.h"

namespace parley::lab {
namespace {

Request request_for(const Operation& operation) {
  if (!operation.sent_text) {
    return ListMessages{.account = account_of(operation.user)};
  }
  return SendMessage{.account = account_of(operation.user),
                     .recipient = account_of(partner_of(operation.user)).user,
                     .text = *operation.sent_text};
}

}  // namespace

SimulatedUsers::SimulatedUsers(const Protocol& protocol, EventQueue& queue, SimulatedNetwork& network,
                               Recorder& recorder)
    : queue_(queue), network_(network), recorder_(recorder) {
  for (const User user : {User::alice, User::bob}) {
    state_of(user).client = protocol.make_client(
        {.servers = simulated_server_ids(), .environment = network.environment_of(user)});
  }
}

void SimulatedUsers::create_account(User user) {
  UserState& state = state_of(user);
  state.is_busy = true;
  state.client->submit(
      CreateAccount{.account = account_of(user)}, [this, &state](const std::optional<Response>& response) {
        // A retry may be refused with account_exists, because the first attempt created the account.
        state.has_account =
            response && response->refusal.value_or(Refusal::account_exists) == Refusal::account_exists;
        state.is_busy = false;
        ++finished_requests_;
      });
}

void SimulatedUsers::enqueue(Operation operation) {
  UserState& user = state_of(operation.user);
  user.waiting.push_back(std::move(operation));
  if (!user.is_busy) {
    begin_next(user);
  }
}

bool SimulatedUsers::are_idle() const { return std::ranges::none_of(users_, &UserState::is_busy); }

std::vector<Operation> SimulatedUsers::take_operations() {
  for (std::size_t index = 0; index < operations_.size(); ++index) {
    operations_[index].messages = network_.messages_caused_by(index);
  }
  return std::move(operations_);
}

void SimulatedUsers::begin_next(UserState& user) {
  user.is_busy = !user.waiting.empty();
  if (!user.is_busy) {
    return;
  }
  const std::size_t index = operations_.size();
  operations_.push_back(std::move(user.waiting.front()));
  user.waiting.pop_front();
  // Schedule the request as a new action whose Cause names this operation. The messages that follow from the
  // action inherit the operation from that Cause, so they are counted for this operation. Going through the
  // queue also keeps the client from being called from inside its own response handler.
  queue_.schedule(queue_.now(), {.operation = index}, [this, index] { submit(index); });
}

void SimulatedUsers::submit(std::size_t index) {
  Operation& operation = operations_[index];
  operation.began_at = next_position_++;
  recorder_.add(Invocation{
      .user = operation.user, .sent_text = operation.sent_text, .is_final_read = operation.is_final_read});
  state_of(operation.user)
      .client->submit(request_for(operation),
                      [this, index](const std::optional<Response>& response) { complete(index, response); });
}

void SimulatedUsers::complete(std::size_t index, const std::optional<Response>& response) {
  Operation& operation = operations_[index];
  operation.ended_at = next_position_++;
  operation.succeeded = response && !response->refusal;
  if (operation.succeeded && !operation.sent_text) {
    operation.listed = texts_of(response->messages);
  }
  if (queue_.cause().operation == index) {
    operation.hops = queue_.cause().hops;
  }
  if (recorder_.is_recording()) {
    operation.completion_event = *recorder_.add(Completion{.user = operation.user,
                                                           .sent_text = operation.sent_text,
                                                           .succeeded = operation.succeeded,
                                                           .listed = operation.listed});
  }
  ++finished_requests_;
  begin_next(state_of(operation.user));
}

}  // namespace parley::lab

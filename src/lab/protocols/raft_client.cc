// The client for the lab's Raft protocol (raft_adapter.h). It looks for the leader, and retries a request
// under the same id.
#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "lab/protocol/uuid.h"
#include "lab/protocols/raft_adapter.h"

namespace parley::lab::raft_adapter {
namespace {

constexpr Duration kRetryPause{100};
// The client starts no further call for a request after this time, which is long enough for two elections.
constexpr Duration kRequestDeadline{1500};

class RaftClient final : public Client {
 public:
  explicit RaftClient(const ClientContext& context)
      : servers_(context.servers),
        environment_(context.environment),
        call_{.client = random_uuid(environment_)} {}

  void submit(Request request, ResponseHandler on_response) override {
    ++call_.sequence;
    call_.request = std::move(request);
    on_response_ = std::move(on_response);
    deadline_ = environment_.now() + kRequestDeadline;
    call_target(/*follows_hint=*/false);
  }

 private:
  using Reply = std::variant<rpc::Result, NotLeader>;

  void call_target(bool follows_hint) {
    if (environment_.now() >= deadline_) {
      environment_.note("gives up, because no leader has answered");
      return std::exchange(on_response_, nullptr)(std::nullopt);
    }
    rpc::call<Reply>(environment_, servers_[target_], call_, [=, this](const std::optional<Reply>& reply) {
      if (reply && std::holds_alternative<rpc::Result>(*reply)) {
        return std::exchange(on_response_, nullptr)(std::get<rpc::Result>(*reply).response);
      }
      // A hint is the leader that a NotLeader reply names. Outdated hints can form a cycle, so the client
      // does not follow two hints in a row.
      const auto hint = reply && !follows_hint ? std::get<NotLeader>(*reply).leader : std::nullopt;
      retry(hint);
    });
  }

  // Calls the server that `hint` names as the leader. Without a usable hint, calls the next server in
  // round-robin order after a pause. Following a hint does not move the round-robin position. Otherwise a
  // hint that names a dead leader could keep the client from ever reaching one of the other servers.
  void retry(std::optional<ServerId> hint) {
    if (const auto hinted = std::ranges::find(servers_, hint); hinted != servers_.end()) {
      target_ = static_cast<std::size_t>(hinted - servers_.begin());
      return call_target(/*follows_hint=*/true);
    }
    last_guess_ = (last_guess_ + 1) % servers_.size();
    if (last_guess_ == target_) {
      last_guess_ = (last_guess_ + 1) % servers_.size();
    }
    target_ = last_guess_;
    environment_.after(kRetryPause, [this] { call_target(/*follows_hint=*/false); });
  }

  std::vector<ServerId> servers_;
  Environment& environment_;
  std::size_t target_ = 0;  // The index of the presumed leader in servers_.
  // The index of the server that the client last tried in rotation, when it had no leader hint to follow.
  std::size_t last_guess_ = 0;

  Execute call_;
  ResponseHandler on_response_;
  Duration deadline_{};
};

}  // namespace

std::unique_ptr<Client> make_client(const ClientContext& context) {
  return std::make_unique<RaftClient>(context);
}

}  // namespace parley::lab::raft_adapter

// The handlers of the admin operations: AddNode, RemoveNode, ReplaceNode, TransferLeadership and VerifyNodes.
// An operator sends them over the admin socket of any node. The leader executes them, and other nodes forward
// them to the leader.
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/net/address.h"
#include "base/net/listen_address.h"
#include "node/files/blob_membership.h"
#include "service/handlers.h"
#include "service/handlers/admin_operation_errors.h"

namespace parley::service {
namespace {

constexpr std::uint32_t kMaxNodeId = 1'000'000;  // The same limit as for parleyd's --id.

base::Error unseen_end() {
  return base::outcome_unknown(base::Code::unavailable, "END_NOT_SEEN",
                               "It was begun, and this node has not seen its end. The status of the cluster "
                               "shows whether it is done.");
}

// Rewrites an error from forwarding. The node's call router words its errors for a node whose state is
// unusable, which is not why an admin operation is forwarded.
base::Error of_the_way(base::Error error) {
  if (error.outcome == base::Outcome::unknown) {
    return unseen_end();
  }
  if (error.trouble == base::NodeTrouble::no_leader || error.reason == "DEADLINE_EXCEEDED") {
    return base::refused(base::Code::unavailable, "NO_LEADER",
                         "No node leads: a majority of the nodes cannot be reached. Bring them back first.");
  }
  if (node::is_state_broken(error)) {
    return base::refused(base::Code::unavailable, "NO_LEADER",
                         "Leadership is changing just now. Try again in a moment.");
  }
  return error;
}

// A node whose data the cluster loses through an admin operation.
struct Leaving {
  base::NodeId id;
  node::Departure departure = node::Departure::removal;
};

// Runs one admin operation, and forwards it if this node is not the leader. Before a node is removed or
// replaced, the leader checks that the other nodes have copies of all files (rule 23).
template <class Request, class Response>
class Order : public std::enable_shared_from_this<Order<Request, Response>> {
 public:
  using Fill = std::function<void(const node::OrderOutcome&, Response&)>;

  Order(CallPtr<Request, Response> call, node::ClusterOrder order, Fill fill, std::optional<Leaving> leaving)
      : call_(std::move(call)), order_(std::move(order)), fill_(std::move(fill)), leaving_(leaving) {}

  void begin() {
    if (!leaving_) {
      submit();
      return;
    }
    const node::NodeStatus status = call_->node().status();
    if (!status.is_leader) {
      ask_leader();
    } else if (std::ranges::count(status.nodes, leaving_->id, &node::PeerView::id) == 0) {
      submit();  // This fails with the usual error for an unknown member.
    } else {
      check_files();
    }
  }

 private:
  void check_files() {
    const auto now = std::chrono::steady_clock::now();
    call_->node().blobs().survey(
        {}, now + (call_->deadline() - now) / 3,
        [self = this->shared_from_this()](base::Result<blobs::Reports> reports) {
          self->call_->post([self, reports = std::move(reports)] { self->on_file_reports(reports); });
        });
  }

  void on_file_reports(const base::Result<blobs::Reports>& reports) {
    const auto survive = reports ? node::check_files_survive(*reports, call_->node().status(), leaving_->id,
                                                             leaving_->departure)
                                 : std::unexpected(reports.error());
    if (survive) {
      submit();
    } else {
      call_->fail(survive.error());
    }
  }

  void submit() {
    // Use an earlier deadline than the call's, so that the client receives the outcome before it times out.
    const auto now = std::chrono::steady_clock::now();
    const node::Deadline in_time = now + (call_->deadline() - now) * 3 / 4;
    call_->node().change_cluster(
        order_, in_time, [self = this->shared_from_this()](node::OrderOutcome outcome) {
          self->call_->post([self, outcome = std::move(outcome)] { self->on_outcome(outcome); });
        });
  }

  void on_outcome(const node::OrderOutcome& outcome) {
    if (const auto* refused = std::get_if<node::OrderRefused>(&outcome)) {
      if (refused->why == node::OrderRefusal::not_leader) {
        ask_leader();
      } else {
        call_->fail(to_error(order_, *refused));
      }
    } else if (std::holds_alternative<node::OrderUnknown>(outcome)) {
      call_->fail(unseen_end());
    } else {
      fill_(outcome, call_->response());
      call_->succeed();
    }
  }

  void ask_leader() {
    if (call_->is_forwarded()) {
      // A call is forwarded only once. The forwarding node retries with the current leader.
      call_->fail(base::refused(base::NodeTrouble::no_leader, "This node does not lead."));
      return;
    }
    node::CallToLeader call = call_->for_leader();
    call.is_repeatable = false;  // Admin operations have no stored results, so a retry could run twice.
    call_->node().call_leader(
        std::move(call), [self = this->shared_from_this()](base::Result<std::string> answer) {
          self->call_->post([self, answer = std::move(answer)] { self->on_answer(answer); });
        });
  }

  void on_answer(const base::Result<std::string>& answer) {
    if (answer) {
      if (call_->response().ParseFromString(*answer)) {
        call_->succeed();
      } else {
        call_->fail(unseen_end());
      }
    } else if (node::is_state_broken(answer.error()) && answer.error().outcome == base::Outcome::refused &&
               !std::exchange(came_to_lead_, true)) {
      begin();  // This node has become the leader in the meantime.
    } else {
      call_->fail(of_the_way(answer.error()));
    }
  }

  const CallPtr<Request, Response> call_;
  const node::ClusterOrder order_;
  const Fill fill_;
  const std::optional<Leaving> leaving_;  // Set if the operation needs the check that no files are lost.
  bool came_to_lead_ = false;
};

template <class Request, class Response>
void carry_out(const CallPtr<Request, Response>& call, node::ClusterOrder order,
               typename Order<Request, Response>::Fill fill, std::optional<Leaving> leaving = std::nullopt) {
  std::make_shared<Order<Request, Response>>(call, std::move(order), std::move(fill), leaving)->begin();
}

std::optional<Leaving> unless_forced(const auto& request, node::Departure departure) {
  return request.force() ? std::nullopt : std::optional(Leaving{base::NodeId(request.node_id()), departure});
}

template <class Response>
void fill_position(const node::OrderOutcome& outcome, Response& response) {
  if (const auto* changed = std::get_if<node::MembersChanged>(&outcome)) {
    response.set_position(changed->position.value());
  }
}

// Fails the call and returns false if `id` is out of range.
bool check_id(CallBase& call, std::uint32_t id) {
  if (id != 0 && id <= kMaxNodeId) {
    return true;
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_NODE_ID",
                             "node_id must be a number from 1 to " + std::to_string(kMaxNodeId) + ".");
  error.field = "node_id";
  error.limit = "1 to " + std::to_string(kMaxNodeId);
  call.fail(std::move(error));
  return false;
}

v1::Likeness to_api(node::Likeness likeness) {
  switch (likeness) {
    case node::Likeness::same:
      return v1::LIKENESS_SAME;
    case node::Likeness::differs:
      return v1::LIKENESS_DIFFERS;
    case node::Likeness::disputed:
      return v1::LIKENESS_DISPUTED;
    case node::Likeness::not_counted:
      return v1::LIKENESS_NOT_COUNTED;
    case node::Likeness::silent:
      return v1::LIKENESS_SILENT;
  }
  return v1::LIKENESS_UNSPECIFIED;
}

// Reports how many voters remain and how many more of them may fail, in the leader's view. `status` may be
// slightly older than the removal, so the removed node is excluded explicitly.
void tell_rest(const node::NodeStatus& status, std::uint32_t removed, v1::RemoveNodeResponse& response) {
  std::uint32_t voters = 0;
  std::uint32_t alive = 0;
  for (const node::PeerView& node : status.nodes) {
    if (node.is_voter && node.id.value() != removed) {
      ++voters;
      alive += node.healthy ? 1 : 0;
    }
  }
  const std::uint32_t majority = voters / 2 + 1;
  response.set_voters(voters);
  response.set_may_fail(alive > majority ? alive - majority : 0);
}

}  // namespace

void add_node(const CallPtr<v1::AddNodeRequest, v1::AddNodeResponse>& call) {
  const v1::AddNodeRequest& request = call->request();
  if (!check_id(*call, request.node_id())) {
    return;
  }
  const auto address = base::parse_address(request.peer_addr());
  if (!address || base::is_every_address(*address)) {
    auto error = base::refused(base::Code::invalid_argument, "INVALID_ADDRESS",
                               "peer_addr: " + (address ? "name the one address at which the node is found."
                                                        : address.error() + "."));
    error.field = "peer_addr";
    call->fail(std::move(error));
    return;
  }
  carry_out(call, node::AddNode{base::NodeId(request.node_id()), base::to_string(*address)},
            fill_position<v1::AddNodeResponse>);
}

void remove_node(const CallPtr<v1::RemoveNodeRequest, v1::RemoveNodeResponse>& call) {
  const std::uint32_t id = call->request().node_id();
  if (!check_id(*call, id)) {
    return;
  }
  carry_out(
      call, node::RemoveNode{base::NodeId(id), call->request().force()},
      [call, id](const node::OrderOutcome& outcome, v1::RemoveNodeResponse& response) {
        fill_position(outcome, response);
        tell_rest(call->node().status(), id, response);
      },
      unless_forced(call->request(), node::Departure::removal));
}

void replace_node(const CallPtr<v1::ReplaceNodeRequest, v1::ReplaceNodeResponse>& call) {
  if (check_id(*call, call->request().node_id())) {
    carry_out(call, node::ReplaceNode{base::NodeId(call->request().node_id())},
              fill_position<v1::ReplaceNodeResponse>,
              unless_forced(call->request(), node::Departure::replacement));
  }
}

void transfer_leadership(const CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>& call) {
  const std::uint32_t id = call->request().node_id();
  if (id == 0 || check_id(*call, id)) {
    carry_out(call, node::TransferLeadership{base::NodeId(id)},
              [](const node::OrderOutcome& outcome, v1::TransferLeadershipResponse& response) {
                if (const auto* changed = std::get_if<node::LeaderChanged>(&outcome)) {
                  response.set_leader_id(changed->leader.value());
                  response.set_term(changed->term);
                }
              });
  }
}

void verify_nodes(const CallPtr<v1::VerifyNodesRequest, v1::VerifyNodesResponse>& call) {
  carry_out(call, node::VerifyStates{},
            [](const node::OrderOutcome& outcome, v1::VerifyNodesResponse& response) {
              if (const auto* compared = std::get_if<node::StatesCompared>(&outcome)) {
                response.set_position(compared->position.value());
                for (const node::ComparedNode& node : compared->nodes) {
                  v1::ComparedNode& item = *response.add_nodes();
                  item.set_node_id(node.id.value());
                  item.set_likeness(to_api(node.likeness));
                }
              }
            });
}

}  // namespace parley::service

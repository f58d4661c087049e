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
#include "base/node_id_limit.h"
#include "node/files/blob_membership.h"
#include "service/handlers.h"
#include "service/handlers/admin_operation_errors.h"

namespace parley::service {
namespace {

base::Error outcome_not_seen_error() {
  return base::outcome_unknown(base::Code::unavailable, "END_NOT_SEEN",
                               "The operation was started, but this node did not see it finish. Check the "
                               "cluster status to see whether it completed.");
}

// Rewrites the refusal of a forwarded admin operation, so that the message tells the operator what to do. The
// messages of ChatNode::call_leader() do not fit here: they assume that the call was forwarded because of an
// unusable state.
base::Error translate_forwarding_error(base::Error error) {
  if (error.node_problem == base::NodeProblem::no_leader || error.reason == "DEADLINE_EXCEEDED") {
    return base::refused(base::Code::unavailable, "NO_LEADER",
                         "This node cannot reach a leader, probably because a majority of the nodes is down "
                         "or cut off. Bring the missing nodes back first. If they are lost for good, see "
                         "\"Recover from a disaster\" in the manual.");
  }
  if (node::is_state_broken(error)) {
    return base::refused(base::Code::unavailable, "NO_LEADER",
                         "A leader change is in progress. Try again in a moment.");
  }
  return error;
}

// The node that an admin operation removes or replaces. Its copies of uploaded files will no longer be
// available to the cluster.
struct DepartingNode {
  base::NodeId id;
  node::NodeDeparture departure = node::NodeDeparture::removal;
};

// Returns true if the operation removes a current member other than this node.
bool removes_other_member(const node::AdminOperation& operation, const node::NodeStatus& status) {
  const auto* removal = std::get_if<node::RemoveNode>(&operation);
  return removal != nullptr && removal->id != status.self &&
         std::ranges::count(status.nodes, removal->id, &node::MemberStatus::id) > 0;
}

// Runs one admin operation, and forwards it if this node is not the leader. Before a node is removed or
// replaced without `force`, the leader checks that the other nodes have copies of all files (rule 23).
//
// A removal's outcome is unknown if the leader changes meanwhile. That is common, because a leader that
// removes itself loses its connections, often before it has responded. The node that received the operator's
// call therefore repeats the removal once, unless that node is the removal's target. The next leader then
// either removes the target, or reports that the target is not a member, which shows that the first attempt
// succeeded.
template <class Request, class Response>
class AdminOperationCall : public std::enable_shared_from_this<AdminOperationCall<Request, Response>> {
 public:
  using FillResponse = std::function<void(const node::AdminOutcome&, Response&)>;

  AdminOperationCall(CallPtr<Request, Response> call, node::AdminOperation operation, FillResponse fill,
                     std::optional<DepartingNode> departing)
      : call_(std::move(call)),
        operation_(std::move(operation)),
        fill_(std::move(fill)),
        departing_(departing),
        may_repeat_(!call_->is_forwarded() && removes_other_member(operation_, call_->node().status())) {}

  void begin() {
    if (!departing_) {
      submit();
      return;
    }
    const node::NodeStatus status = call_->node().status();
    if (!status.is_leader) {
      forward_to_leader();
    } else if (std::ranges::count(status.nodes, departing_->id, &node::MemberStatus::id) == 0) {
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
        [self = this->shared_from_this()](base::Result<blobs::ScrubReports> reports) {
          self->call_->post([self, reports = std::move(reports)] { self->on_file_reports(reports); });
        });
  }

  void on_file_reports(const base::Result<blobs::ScrubReports>& reports) {
    const auto file_check = reports ? node::check_files_survive(*reports, call_->node().status(),
                                                                departing_->id, departing_->departure)
                                    : std::unexpected(reports.error());
    if (file_check) {
      submit();
    } else {
      fail(file_check.error());
    }
  }

  void submit() {
    // Give the operation an earlier deadline than the call's, so that the client receives the operation's
    // outcome before the call times out.
    const auto now = std::chrono::steady_clock::now();
    const node::Deadline operation_deadline = now + (call_->deadline() - now) * 3 / 4;
    call_->node().run_admin_operation(
        operation_, operation_deadline, [self = this->shared_from_this()](node::AdminOutcome outcome) {
          self->call_->post([self, outcome = std::move(outcome)] { self->on_outcome(outcome); });
        });
  }

  void on_outcome(const node::AdminOutcome& outcome) {
    if (const auto* refused = std::get_if<node::AdminRefused>(&outcome)) {
      if (refused->reason == node::AdminRefusal::not_leader) {
        forward_to_leader();
      } else {
        fail(to_error(operation_, *refused));
      }
    } else if (std::holds_alternative<node::AdminOutcomeUnknown>(outcome)) {
      on_unknown_outcome();
    } else {
      fill_(outcome, call_->response());
      call_->succeed();
    }
  }

  void forward_to_leader() {
    if (call_->is_forwarded()) {
      // A call is forwarded only once. The forwarding node retries with the current leader.
      call_->fail(base::refused(base::NodeProblem::no_leader, "This node is not the leader."));
      return;
    }
    node::CallToLeader call = call_->make_leader_call();
    call.is_idempotent = false;  // Admin operations have no stored results, so a retry could run twice.
    call_->node().call_leader(std::move(call),
                              [self = this->shared_from_this()](base::Result<std::string> leader_response) {
                                self->call_->post([self, leader_response = std::move(leader_response)] {
                                  self->on_leader_response(leader_response);
                                });
                              });
  }

  void on_leader_response(const base::Result<std::string>& leader_response) {
    if (leader_response) {
      if (call_->response().ParseFromString(*leader_response)) {
        call_->succeed();
      } else {
        call_->fail(outcome_not_seen_error());
      }
    } else if (node::is_state_broken(leader_response.error()) &&
               leader_response.error().outcome == base::Outcome::refused &&
               !std::exchange(has_retried_as_leader_, true)) {
      // ChatNode::call_leader() returns this error if this node has itself become the leader in the meantime.
      // Start again, so that the operation runs here.
      begin();
    } else if (leader_response.error().outcome == base::Outcome::unknown) {
      on_unknown_outcome();
    } else {
      fail(translate_forwarding_error(leader_response.error()));
    }
  }

  void on_unknown_outcome() {
    if (may_repeat_ && !std::exchange(is_repeating_, true)) {
      has_retried_as_leader_ = false;
      begin();
    } else {
      call_->fail(outcome_not_seen_error());
    }
  }

  void fail(base::Error error) {
    if (!is_repeating_) {
      call_->fail(std::move(error));
    } else if (error.reason == "NOT_A_MEMBER") {
      report_completed_removal();
    } else {
      // The first attempt may still have removed the node, so the outcome is unknown.
      call_->fail(outcome_not_seen_error());
    }
  }

  // Responds to a repeated removal whose first attempt turned out to have succeeded. That attempt's response
  // was lost, so the position of the removal's entry is unknown. Report the position of a linearizable read
  // instead, which is at or after that entry.
  void report_completed_removal() {
    call_->node().read(node::ReadMode::linearizable, call_->deadline(),
                       [self = this->shared_from_this()](const base::Result<chat::Reader*>& reader,
                                                         const node::AsOf& as_of) {
                         const node::AdminOutcome outcome =
                             reader ? node::AdminOutcome(node::MembersChanged{as_of.position})
                                    : node::AdminOutcomeUnknown{};
                         self->call_->post([self, outcome] { self->on_outcome(outcome); });
                       });
  }

  const CallPtr<Request, Response> call_;
  const node::AdminOperation operation_;
  const FillResponse fill_;
  // Set if the leader must first check that the other nodes have copies of the departing node's files.
  const std::optional<DepartingNode> departing_;
  const bool may_repeat_;  // Whether the operation is repeated if its outcome is unknown.
  bool is_repeating_ = false;
  bool has_retried_as_leader_ = false;
};

template <class Request, class Response>
void run_admin_operation(const CallPtr<Request, Response>& call, node::AdminOperation operation,
                         typename AdminOperationCall<Request, Response>::FillResponse fill,
                         std::optional<DepartingNode> departing = std::nullopt) {
  std::make_shared<AdminOperationCall<Request, Response>>(call, std::move(operation), std::move(fill),
                                                          departing)
      ->begin();
}

std::optional<DepartingNode> departing_unless_forced(const auto& request, node::NodeDeparture departure) {
  return request.force() ? std::nullopt
                         : std::optional(DepartingNode{base::NodeId(request.node_id()), departure});
}

template <class Response>
void fill_position(const node::AdminOutcome& outcome, Response& response) {
  if (const auto* changed = std::get_if<node::MembersChanged>(&outcome)) {
    response.set_position(changed->position.value());
  }
}

// Fails the call and returns false if `id` is out of range.
bool check_node_id(CallBase& call, std::uint32_t id) {
  if (id != 0 && id <= base::kMaxNodeId) {
    return true;
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_NODE_ID",
                             "node_id must be a number from 1 to " + std::to_string(base::kMaxNodeId) + ".");
  error.field = "node_id";
  error.limit = "1 to " + std::to_string(base::kMaxNodeId);
  call.fail(std::move(error));
  return false;
}

v1::Likeness to_api(node::StateMatch likeness) {
  switch (likeness) {
    case node::StateMatch::same:
      return v1::LIKENESS_SAME;
    case node::StateMatch::differs:
      return v1::LIKENESS_DIFFERS;
    case node::StateMatch::disputed:
      return v1::LIKENESS_DISPUTED;
    case node::StateMatch::not_reported:
      return v1::LIKENESS_NOT_COUNTED;
    case node::StateMatch::unreachable:
      return v1::LIKENESS_SILENT;
  }
  return v1::LIKENESS_UNSPECIFIED;
}

// Reports how many voters remain and how many more of them may fail, in this node's view. `status` may be
// slightly older than the removal, so the removed node is excluded explicitly.
void fill_remaining_voters(const node::NodeStatus& status, std::uint32_t removed,
                           v1::RemoveNodeResponse& response) {
  std::uint32_t voters = 0;
  std::uint32_t alive = 0;
  for (const node::MemberStatus& node : status.nodes) {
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
  if (!check_node_id(*call, request.node_id())) {
    return;
  }
  const auto address = base::parse_address(request.peer_addr());
  if (!address || base::is_wildcard_address(*address)) {
    auto error = base::refused(
        base::Code::invalid_argument, "INVALID_ADDRESS",
        "peer_addr: " + (address
                             ? "specify the address at which the node can be reached, not a wildcard address."
                             : address.error() + "."));
    error.field = "peer_addr";
    call->fail(std::move(error));
    return;
  }
  run_admin_operation(call, node::AddNode{base::NodeId(request.node_id()), base::to_string(*address)},
                      fill_position<v1::AddNodeResponse>);
}

void remove_node(const CallPtr<v1::RemoveNodeRequest, v1::RemoveNodeResponse>& call) {
  const std::uint32_t id = call->request().node_id();
  if (!check_node_id(*call, id)) {
    return;
  }
  run_admin_operation(
      call, node::RemoveNode{base::NodeId(id), call->request().force()},
      [call, id](const node::AdminOutcome& outcome, v1::RemoveNodeResponse& response) {
        fill_position(outcome, response);
        fill_remaining_voters(call->node().status(), id, response);
      },
      departing_unless_forced(call->request(), node::NodeDeparture::removal));
}

void replace_node(const CallPtr<v1::ReplaceNodeRequest, v1::ReplaceNodeResponse>& call) {
  if (check_node_id(*call, call->request().node_id())) {
    run_admin_operation(call, node::ReplaceNode{base::NodeId(call->request().node_id())},
                        fill_position<v1::ReplaceNodeResponse>,
                        departing_unless_forced(call->request(), node::NodeDeparture::replacement));
  }
}

void transfer_leadership(const CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>& call) {
  const std::uint32_t id = call->request().node_id();
  if (id == 0 || check_node_id(*call, id)) {
    run_admin_operation(call, node::TransferLeadership{base::NodeId(id)},
                        [](const node::AdminOutcome& outcome, v1::TransferLeadershipResponse& response) {
                          if (const auto* changed = std::get_if<node::LeaderChanged>(&outcome)) {
                            response.set_leader_id(changed->leader.value());
                            response.set_term(changed->term);
                          }
                        });
  }
}

void verify_nodes(const CallPtr<v1::VerifyNodesRequest, v1::VerifyNodesResponse>& call) {
  run_admin_operation(call, node::VerifyStates{},
                      [](const node::AdminOutcome& outcome, v1::VerifyNodesResponse& response) {
                        if (const auto* compared = std::get_if<node::StatesCompared>(&outcome)) {
                          response.set_position(compared->position.value());
                          for (const node::ComparedNode& node : compared->nodes) {
                            v1::ComparedNode& item = *response.add_nodes();
                            item.set_node_id(node.id.value());
                            item.set_likeness(to_api(node.match));
                          }
                        }
                      });
}

}  // namespace parley::service

#include "cli/setup/local_node.h"

#include <algorithm>

#include "base/limits.h"
#include "base/net/unix_socket.h"
#include "base/os/file_descriptor.h"
#include "cli/terminal/output.h"
#include "client/admin_client.h"

namespace parley::cli::setup {
namespace {

// Calls a method on the admin socket, and returns `convert(response)`.
template <class Response, class Convert>
auto call_local_node(const std::string& data_folder, const std::stop_token& stop,
                     const google::protobuf::Message& request, const Convert& convert)
    -> base::Result<std::invoke_result_t<Convert, const Response&>> {
  auto admin = client::AdminClient::connect(data_folder);
  if (!admin) {
    return std::unexpected(base::refused(base::Code::unavailable, "NO_NODE",
                                         "the node with its data in " + data_folder + " is not running"));
  }
  const auto response = admin->read<Response>(request, {.timeout = std::chrono::seconds(20), .stop = stop});
  if (!response) {
    return std::unexpected(response.error());
  }
  if constexpr (std::is_void_v<std::invoke_result_t<Convert, const Response&>>) {
    return {};
  } else {
    return convert(*response);
  }
}

NodeState to_node_state(const v1::GetStatusResponse& status) {
  NodeState state{.cluster_id = status.cluster_id(),
                  .id = base::NodeId(status.node_id()),
                  .knows_leader = status.leader_id() != 0,
                  .trouble = status.trouble()};
  for (const v1::Node& node : status.nodes()) {
    state.members.push_back({.id = base::NodeId(node.id()),
                             .peer_address = node.peer_addr(),
                             .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
                             .is_healthy = node.healthy()});
  }
  return state;
}

std::vector<std::uint64_t> to_invitation_ids(const v1::ListLinksResponse& response) {
  std::vector<std::uint64_t> ids;
  for (const v1::Link& link : response.links()) {
    if (link.resets().empty()) {
      ids.push_back(link.id());
    }
  }
  return ids;
}

}  // namespace

const MemberState* NodeState::find(base::NodeId member) const {
  const auto found = std::ranges::find(members, member, &MemberState::id);
  return found == members.end() ? nullptr : &*found;
}

bool is_node_running(const std::string& data_folder) {
  return base::FileDescriptor(base::connect_to_unix_socket(data_folder, base::kAdminSocketName).value_or(-1))
             .fd() >= 0;
}

base::Result<NodeState> LocalNode::status() const {
  return call_local_node<v1::GetStatusResponse>(data_folder_, stop_, v1::GetStatusRequest(), &to_node_state);
}

base::Result<bool> LocalNode::has_accounts() const {
  // Only the accounts of people count here, not those of bots. Reading one page is enough: the maximum page
  // size exceeds the maximum number of bots, so the first page includes a person's account if there is any.
  v1::ListPeopleRequest request;
  request.set_page_size(base::kMaxPageSize);
  return call_local_node<v1::ListPeopleResponse>(data_folder_, stop_, request, [](const auto& page) {
    return !std::ranges::all_of(page.people(), &v1::Person::bot);
  });
}

base::Result<bool> LocalNode::is_registration_open() const {
  return call_local_node<v1::GetRegistrationResponse>(
      data_folder_, stop_, v1::GetRegistrationRequest(),
      [](const auto& response) { return response.registration() == v1::REGISTRATION_OPEN; });
}

base::Result<void> LocalNode::require_invitations() const {
  v1::SetRegistrationRequest request;
  request.set_registration(v1::REGISTRATION_INVITATION);
  return call_local_node<v1::SetRegistrationResponse>(data_folder_, stop_, request, [](const auto&) {});
}

base::Result<std::vector<std::uint64_t>> LocalNode::invitation_ids() const {
  return call_local_node<v1::ListLinksResponse>(data_folder_, stop_, v1::ListLinksRequest(),
                                                &to_invitation_ids);
}

base::Result<std::string> LocalNode::create_invitation() const {
  return call_local_node<v1::CreateInvitationResponse>(data_folder_, stop_, v1::CreateInvitationRequest(),
                                                       [](const auto& response) { return response.code(); });
}

base::Result<base::NodeId> LocalNode::reserve_node_id() const {
  return call_local_node<v1::ReserveNodeIdResponse>(
      data_folder_, stop_, v1::ReserveNodeIdRequest(),
      [](const auto& response) { return base::NodeId(response.node_id()); });
}

base::Result<void> LocalNode::confirm_restore() const {
  return call_local_node<v1::ConfirmRestoreResponse>(data_folder_, stop_, v1::ConfirmRestoreRequest(),
                                                     [](const auto&) {});
}

base::Result<bool> LocalNode::is_rotating_ca() const {
  return call_local_node<v1::GetCaRotationResponse>(
      data_folder_, stop_, v1::GetCaRotationRequest(), [](const auto& response) {
        const v1::CaRotationPhase phase = response.rotation().phase();
        return phase != v1::CA_ROTATION_PHASE_UNSPECIFIED && phase != v1::CA_ROTATION_PHASE_FINISHED;
      });
}

base::Result<bool> LocalNode::is_rehearsal() const {
  return call_local_node<v1::GetHealthResponse>(
      data_folder_, stop_, v1::GetHealthRequest(),
      [](const auto& health) { return health.restore_unconfirmed(); });
}

KeyState LocalNode::key_state() const {
  return call_local_node<v1::GetHealthResponse>(data_folder_, stop_, v1::GetHealthRequest(), key_state_of)
      .value_or(KeyState::unknown);
}

base::Result<PublicCertificateState> LocalNode::public_certificate() const {
  return call_local_node<v1::GetHealthResponse>(
      data_folder_, stop_, v1::GetHealthRequest(), [](const auto& health) {
        const v1::PublicCertificateStatus& status = health.public_certificate();
        return PublicCertificateState{
            .is_issued = status.expires_at().seconds() > health.checked_at().seconds(),
            .last_error = status.last_error(),
            .next_attempt = status.has_next_attempt_at() ? local_time(status.next_attempt_at()) : ""};
      });
}

}  // namespace parley::cli::setup

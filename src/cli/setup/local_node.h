// LocalNode makes the few API calls that are needed to set up a machine. It uses the admin socket of the node
// on this machine. Each call opens a new connection, so the node may restart between calls. The calls block.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "cli/context/unreadable_keys.h"

namespace parley::cli::setup {

struct MemberState {
  base::NodeId id;
  std::string peer_address;
  bool is_voter = false;
  bool is_healthy = false;
};

struct NodeState {
  std::string cluster_id;  // Empty until the node belongs to a cluster.
  base::NodeId id;
  bool knows_leader = false;
  std::vector<MemberState> members;
  // A description of the problem that keeps the node from doing part of its work. Empty if there is none.
  std::string trouble;

  // Returns the element of `members` that has this node id, or null if the cluster has no such member.
  [[nodiscard]] const MemberState* find(base::NodeId member) const;
};

struct PublicCertificateState {
  bool is_issued = false;
  std::string last_error;
  std::string next_attempt;  // The local time of the next try, or empty if the node reports none.
};

// True if a node accepts connections on the admin socket in `data_folder`.
[[nodiscard]] bool is_node_running(const std::string& data_folder);

class LocalNode {
 public:
  LocalNode(std::string data_folder, std::stop_token stop)
      : data_folder_(std::move(data_folder)), stop_(std::move(stop)) {}

  [[nodiscard]] base::Result<NodeState> status() const;
  // True if the chat has an account that is not a bot.
  [[nodiscard]] base::Result<bool> has_accounts() const;
  [[nodiscard]] base::Result<bool> is_registration_open() const;
  [[nodiscard]] base::Result<void> require_invitations() const;
  // Returns the ids of the invitations that can still be used.
  [[nodiscard]] base::Result<std::vector<std::uint64_t>> invitation_ids() const;
  // Returns the secret code of a new invitation for one account.
  [[nodiscard]] base::Result<std::string> create_invitation() const;
  [[nodiscard]] base::Result<base::NodeId> reserve_node_id() const;
  [[nodiscard]] base::Result<void> confirm_restore() const;
  // Returns true if a CA rotation has begun, and some member has not completed it yet.
  [[nodiscard]] base::Result<bool> is_rotating_ca() const;
  // True if the cluster was restored or recovered, and the operator has not confirmed that yet.
  [[nodiscard]] base::Result<bool> is_rehearsal() const;
  // Returns whether the cluster can decrypt its keys for push, webhooks and logins, or KeyState::unknown if
  // the call fails.
  [[nodiscard]] KeyState key_state() const;
  [[nodiscard]] base::Result<PublicCertificateState> public_certificate() const;

 private:
  std::string data_folder_;
  std::stop_token stop_;
};

}  // namespace parley::cli::setup

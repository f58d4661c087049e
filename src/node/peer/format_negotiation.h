// FormatNegotiation finds the newest command type that all members support. Command types are numbered, and
// new state formats come with new command types, so the number also shows which state formats all members
// support. This matters during a rolling upgrade or downgrade, because a node stops if the log contains a
// command that its release does not know.
//
// The class also checks whether all members support a given version of the peer protocol. It takes each
// member's newest command type and protocol version from that member's last Hello, even while the member is
// offline.
//
// Passive. Used only on the core thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "chat/commands/command.h"
#include "node/peer/peer_message.h"
#include "raft/membership.h"
#include "raft/types.h"

namespace parley::node {

class FormatNegotiation {
 public:
  void on_hello(const Hello& hello) {
    // Limit the size of the map, because before bootstrap a Hello with any id is accepted.
    if (versions_.size() < kMaxTrackedPeers || versions_.contains(hello.self.id)) {
      versions_.insert_or_assign(hello.self.id, PeerVersions{hello.newest_command, hello.peer_protocol});
    }
  }

  // Returns the number of the newest command type that all members support. If a member has not sent a Hello,
  // the number of its newest command type is assumed to be `default_if_unseen`.
  [[nodiscard]] std::uint32_t newest_common_command(const raft::Configuration& members,
                                                    const raft::Member& self,
                                                    std::uint32_t default_if_unseen) const {
    std::uint32_t newest = chat::kNewestCommand;
    for (const auto* group : {&members.voters, &members.outgoing_voters, &members.learners}) {
      for (const raft::Member& member : *group) {
        const auto found = versions_.find(member.id);
        if (member.id != self.id) {
          newest =
              std::min(newest, found == versions_.end() ? default_if_unseen : found->second.newest_command);
        }
      }
    }
    return newest;
  }

  // Returns whether the member supports the command with the number `command`. If the member has not sent a
  // Hello, its newest command is assumed to be `default_if_unseen`.
  [[nodiscard]] bool supports_command(const raft::Member& member, std::uint32_t command,
                                      std::uint32_t default_if_unseen) const {
    const auto found = versions_.find(member.id);
    return (found == versions_.end() ? default_if_unseen : found->second.newest_command) >= command;
  }

  // Returns whether all members support the peer protocol version `protocol`. `default_if_unseen` says
  // whether a member that has not sent a Hello counts as supporting it.
  [[nodiscard]] bool all_support_protocol(std::uint32_t protocol, const raft::Configuration& members,
                                          const raft::Member& self, bool default_if_unseen) const {
    return std::ranges::all_of(raft::all_members(members), [&](const raft::Member& member) {
      const auto found = versions_.find(member.id);
      return member.id == self.id ||
             (found == versions_.end() ? default_if_unseen : found->second.protocol >= protocol);
    });
  }

 private:
  static constexpr std::size_t kMaxTrackedPeers = 64;
  struct PeerVersions {
    std::uint32_t newest_command = 0;
    std::uint32_t protocol = 0;
  };
  std::map<base::NodeId, PeerVersions> versions_;
};

}  // namespace parley::node

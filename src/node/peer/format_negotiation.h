// FormatNegotiation finds the newest chat command and peer protocol that all members support, from the
// versions in their Hellos. During a rolling upgrade or downgrade, a newer command in the log would stop the
// nodes that run the older release. A member's last Hello still counts while the member is offline.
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

class CommonCommand {
 public:
  void heard(const Hello& hello) {
    // Limit the size of the map, because before bootstrap a Hello with any id is accepted.
    if (said_.size() < kMost || said_.contains(hello.self.id)) {
      said_.insert_or_assign(hello.self.id, Said{hello.newest_command, hello.peer_protocol});
    }
  }

  // Returns the newest command that all members support. `default_if_unseen` is assumed for members that have
  // not sent a Hello.
  [[nodiscard]] std::uint32_t of(const raft::Configuration& members, const raft::Member& self,
                                 std::uint32_t unheard) const {
    std::uint32_t newest = chat::kNewestCommand;
    for (const auto* some : {&members.voters, &members.outgoing_voters, &members.learners}) {
      for (const raft::Member& member : *some) {
        const auto said = said_.find(member.id);
        if (member.id != self.id) {
          newest = std::min(newest, said == said_.end() ? unheard : said->second.newest_command);
        }
      }
    }
    return newest;
  }

  // `default_if_unseen` is assumed to be the member's newest command if the member has not sent a Hello.
  [[nodiscard]] bool knows(const raft::Member& member, std::uint32_t command, std::uint32_t unheard) const {
    const auto said = said_.find(member.id);
    return (said == said_.end() ? unheard : said->second.newest_command) >= command;
  }

  // `default_if_unseen` says whether a member that has not sent a Hello counts as supporting `protocol`.
  [[nodiscard]] bool all_speak(std::uint32_t protocol, const raft::Configuration& members,
                               const raft::Member& self, bool unheard) const {
    return std::ranges::all_of(raft::all_members(members), [&](const raft::Member& member) {
      const auto said = said_.find(member.id);
      return member.id == self.id || (said == said_.end() ? unheard : said->second.protocol >= protocol);
    });
  }

 private:
  static constexpr std::size_t kMost = 64;
  struct Said {
    std::uint32_t newest_command = 0;
    std::uint32_t protocol = 0;
  };
  std::map<base::NodeId, Said> said_;
};

}  // namespace parley::node

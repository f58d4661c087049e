#include "gateway/peer/peer_links.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "gateway/peer/peer_link.h"

namespace parley::gateway {

PeerLinks::PeerLinks(PeerContext& context) : context_(context) {}

PeerLinks::~PeerLinks() = default;

void PeerLinks::set_peers(std::vector<node::PeerAddresses> peers) {
  std::vector<node::PeerAddresses> with_id;
  std::vector<node::PeerAddresses> without_id;
  for (auto& peer : peers) {
    (peer.id.is_none() ? without_id : with_id).push_back(std::move(peer));
  }
  set_named(std::move(with_id));
  set_nameless(std::move(without_id));
  keep_queues();
}

void PeerLinks::set_named(std::vector<node::PeerAddresses> peers) {
  std::erase_if(named_, [&](const auto& item) {
    const bool is_named = std::ranges::find(peers, item.first, &node::PeerAddresses::id) != peers.end();
    if (!is_named) {
      item.second->close();
    }
    return !is_named;
  });
  for (auto& peer : peers) {
    LinkPtr& link = named_[peer.id];
    if (!link) {
      link = take_nameless(peer.id);
    }
    if (link) {
      link->set_peer(std::move(peer));
    } else {
      link = std::make_shared<PeerLink>(context_, *this, std::move(peer));
      link->begin();
    }
  }
}

void PeerLinks::set_nameless(std::vector<node::PeerAddresses> peers) {
  std::erase_if(nameless_, [&](const LinkPtr& link) {
    const auto named = std::ranges::find(peers, link->addresses(), &node::PeerAddresses::addresses);
    if (named == peers.end()) {
      link->close();
      return true;
    }
    peers.erase(named);
    return false;
  });
  for (auto& peer : peers) {
    nameless_.push_back(std::make_shared<PeerLink>(context_, *this, std::move(peer)));
    nameless_.back()->begin();
  }
}

PeerLinks::LinkPtr PeerLinks::take_nameless(base::NodeId id) {
  const auto found =
      std::ranges::find_if(nameless_, [id](const LinkPtr& link) { return link->is_up_to(id); });
  if (found == nameless_.end()) {
    return nullptr;
  }
  LinkPtr link = std::move(*found);
  nameless_.erase(found);
  return link;
}

bool PeerLinks::is_up(base::NodeId peer) const {
  const auto named = named_.find(peer);
  return (named != named_.end() && named->second->is_up_to(peer)) ||
         std::ranges::any_of(nameless_, [peer](const LinkPtr& link) { return link->is_up_to(peer); });
}

bool PeerLinks::claim(const PeerLink& link, base::NodeId peer) {
  if (!link.id().is_none()) {
    // A link that was configured with the peer's id replaces any link that reached the peer by address only.
    for (const LinkPtr& other : nameless_) {
      if (other->is_up_to(peer)) {
        other->give_way();
      }
    }
  } else if (is_up(peer)) {
    return false;
  }
  const std::unique_lock lock(mutex_);
  queues_.insert_or_assign(peer, link.queue());
  return true;
}

void PeerLinks::keep_queues() {
  std::map<base::NodeId, std::shared_ptr<PeerQueue>> now;
  for (const auto& [id, link] : named_) {
    now.emplace(id, link->queue());
  }
  for (const LinkPtr& link : nameless_) {
    if (const auto id = link->up_to()) {
      now.insert_or_assign(*id, link->queue());
    }
  }
  const std::unique_lock lock(mutex_);
  queues_.swap(now);
}

void PeerLinks::send_hello() {
  for (const auto& [id, link] : named_) {
    link->send_hello();
  }
  for (const LinkPtr& link : nameless_) {
    link->send_hello();
  }
}

void PeerLinks::pump(const std::vector<base::NodeId>& to) {
  for (const base::NodeId id : to) {
    if (const auto found = named_.find(id); found != named_.end()) {
      found->second->pump();
    }
    for (const LinkPtr& link : nameless_) {
      if (link->is_up_to(id)) {
        link->pump();
      }
    }
  }
}

void PeerLinks::close() {
  for (const auto& [id, link] : named_) {
    link->close();
  }
  for (const LinkPtr& link : nameless_) {
    link->close();
  }
  named_.clear();
  nameless_.clear();
  keep_queues();
}

bool PeerLinks::send(base::NodeId to, node::PeerMessage message) {
  const std::shared_lock lock(mutex_);
  const auto found = queues_.find(to);
  return found != queues_.end() && found->second->push(std::move(message));
}

std::vector<base::NodeId> PeerLinks::to_wake() {
  std::vector<base::NodeId> woken;
  const std::shared_lock lock(mutex_);
  for (const auto& [id, queue] : queues_) {
    if (queue->wants_wake()) {
      woken.push_back(id);
    }
  }
  return woken;
}

}  // namespace parley::gateway

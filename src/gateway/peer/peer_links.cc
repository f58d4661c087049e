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
  set_links_by_id(std::move(with_id));
  set_links_by_address(std::move(without_id));
  rebuild_queue_map();
}

void PeerLinks::set_links_by_id(std::vector<node::PeerAddresses> peers) {
  std::erase_if(links_by_id_, [&](const auto& item) {
    const bool is_listed = std::ranges::find(peers, item.first, &node::PeerAddresses::id) != peers.end();
    if (!is_listed) {
      item.second->close();
    }
    return !is_listed;
  });
  for (auto& peer : peers) {
    LinkPtr& link = links_by_id_[peer.id];
    if (!link) {
      link = take_link_by_address(peer.id);
    }
    if (link) {
      link->set_peer(std::move(peer));
    } else {
      link = std::make_shared<PeerLink>(context_, *this, std::move(peer));
      link->start();
    }
  }
}

void PeerLinks::set_links_by_address(std::vector<node::PeerAddresses> peers) {
  std::erase_if(links_by_address_, [&](const LinkPtr& link) {
    const auto named = std::ranges::find(peers, link->addresses(), &node::PeerAddresses::addresses);
    if (named == peers.end()) {
      link->close();
      return true;
    }
    peers.erase(named);
    return false;
  });
  for (auto& peer : peers) {
    links_by_address_.push_back(std::make_shared<PeerLink>(context_, *this, std::move(peer)));
    links_by_address_.back()->start();
  }
}

PeerLinks::LinkPtr PeerLinks::take_link_by_address(base::NodeId id) {
  const auto found = std::ranges::find_if(links_by_address_,
                                          [id](const LinkPtr& link) { return link->is_connected_to(id); });
  if (found == links_by_address_.end()) {
    return nullptr;
  }
  LinkPtr link = std::move(*found);
  links_by_address_.erase(found);
  return link;
}

bool PeerLinks::is_up(base::NodeId peer) const {
  const auto named = links_by_id_.find(peer);
  return (named != links_by_id_.end() && named->second->is_connected_to(peer)) ||
         std::ranges::any_of(links_by_address_,
                             [peer](const LinkPtr& link) { return link->is_connected_to(peer); });
}

bool PeerLinks::claim(const PeerLink& link, base::NodeId peer) {
  if (!link.id().is_none()) {
    // A link that was configured with the peer's id replaces any link that reached the peer by address only.
    for (const LinkPtr& other : links_by_address_) {
      if (other->is_connected_to(peer)) {
        other->yield_to_other_link();
      }
    }
  } else if (is_up(peer)) {
    return false;
  }
  const std::unique_lock lock(mutex_);
  // A link that dials an address may have reached another node before. That node's messages must no longer go
  // to this link's queue.
  std::erase_if(queues_, [&link](const auto& item) { return item.second == link.queue(); });
  queues_.insert_or_assign(peer, link.queue());
  return true;
}

void PeerLinks::rebuild_queue_map() {
  std::map<base::NodeId, std::shared_ptr<PeerQueue>> queues;
  for (const auto& [id, link] : links_by_id_) {
    queues.emplace(id, link->queue());
  }
  for (const LinkPtr& link : links_by_address_) {
    if (const auto id = link->connected_id()) {
      queues.insert_or_assign(*id, link->queue());
    }
  }
  const std::unique_lock lock(mutex_);
  queues_.swap(queues);
}

void PeerLinks::send_hello() {
  for (const auto& [id, link] : links_by_id_) {
    link->send_hello();
  }
  for (const LinkPtr& link : links_by_address_) {
    link->send_hello();
  }
}

void PeerLinks::send_queued(const std::vector<base::NodeId>& to) {
  for (const base::NodeId id : to) {
    if (const auto found = links_by_id_.find(id); found != links_by_id_.end()) {
      found->second->send_queued();
    }
    for (const LinkPtr& link : links_by_address_) {
      if (link->is_connected_to(id)) {
        link->send_queued();
      }
    }
  }
}

bool PeerLinks::renew_connections() {
  bool is_done = true;
  for (const auto& [id, link] : links_by_id_) {
    is_done = link->renew_connection() && is_done;
  }
  for (const LinkPtr& link : links_by_address_) {
    is_done = link->renew_connection() && is_done;
  }
  return is_done;
}

void PeerLinks::close() {
  for (const auto& [id, link] : links_by_id_) {
    link->close();
  }
  for (const LinkPtr& link : links_by_address_) {
    link->close();
  }
  links_by_id_.clear();
  links_by_address_.clear();
  rebuild_queue_map();
}

bool PeerLinks::send(base::NodeId to, node::PeerMessage message) {
  const std::shared_lock lock(mutex_);
  const auto found = queues_.find(to);
  return found != queues_.end() && found->second->push(std::move(message));
}

std::vector<base::NodeId> PeerLinks::peers_to_wake() {
  std::vector<base::NodeId> woken;
  const std::shared_lock lock(mutex_);
  for (const auto& [id, queue] : queues_) {
    if (queue->needs_wake()) {
      woken.push_back(id);
    }
  }
  return woken;
}

}  // namespace parley::gateway

// Implements estimated_size_bytes() of peer_codec.h.
#include <cstddef>
#include <variant>

#include "node/peer/peer_codec.h"

namespace parley::node {
namespace {

std::size_t payload_bytes(const chat::CommandResult& result) {
  return result.account_name.size() + result.message.body.size() + result.message.sender_name.size() +
         result.message.recipient_name.size() + result.message.request_id.size() +
         10 * result.message_ids.size();
}

std::size_t payload_bytes(const Hello& hello) {
  std::size_t bytes = hello.peer_address.size();
  for (const ListedNode& listed : hello.cluster_list) {
    bytes += 40 + listed.peer_address.size();
  }
  return bytes;
}

std::size_t payload_bytes(const base::Error& error) {
  return error.message.size() + error.reason.size() + error.field.size() + error.limit.size() +
         10 * error.message_ids.size();
}

std::size_t payload_bytes(const DirectRequest& request) { return request.topic.size() + request.body.size(); }
std::size_t payload_bytes(const DirectResponse& response) { return response.body.size(); }

}  // namespace

std::size_t estimated_size_bytes(const PeerMessage& message) {
  constexpr std::size_t kFixed_bytes = 64;
  constexpr std::size_t kPerItem_bytes = 40;
  std::size_t bytes = kFixed_bytes;
  if (const auto* raft_message = std::get_if<RaftMessage>(&message)) {
    if (const auto* append = std::get_if<raft::AppendRequest>(&raft_message->message.body)) {
      for (const raft::Entry& entry : append->entries) {
        bytes += kPerItem_bytes + entry.data.size_bytes();
      }
    }
  } else if (const auto* forward = std::get_if<ForwardWrite>(&message)) {
    bytes += forward->command.size_bytes();
  } else if (const auto* reply = std::get_if<ForwardReply>(&message)) {
    if (const auto* result = std::get_if<chat::CommandResult>(&reply->answer)) {
      bytes += payload_bytes(*result);
    }
    if (const auto* error = std::get_if<base::Error>(&reply->answer)) {
      bytes += payload_bytes(*error);
    }
  } else if (const auto* call = std::get_if<ForwardCall>(&message)) {
    bytes += call->call.method.size() + call->call.request.size_bytes() + call->call.authorization.size() +
             call->call.address.size() + call->call.user_agent.size();
  } else if (const auto* answer = std::get_if<CallReply>(&message)) {
    if (const auto* response = std::get_if<base::Payload>(&answer->answer)) {
      bytes += response->size_bytes();
    }
    if (const auto* error = std::get_if<base::Error>(&answer->answer)) {
      bytes += payload_bytes(*error);
    }
  } else if (const auto* piece = std::get_if<SnapshotPiece>(&message)) {
    bytes += piece->data.size_bytes();
  } else if (const auto* blob = std::get_if<blobs::Message>(&message)) {
    bytes += sizeof(base::BlobHash) + blob->data_bytes();
  } else if (const auto* presence = std::get_if<Presence>(&message)) {
    bytes += 10 * presence->accounts.size();
  } else if (const auto* typing = std::get_if<TypingNotice>(&message)) {
    bytes += 10 * typing->recipients.size();
  } else if (const auto* direct = std::get_if<DirectMessage>(&message)) {
    bytes += std::visit([](const auto& content) { return payload_bytes(content); }, direct->content);
  } else if (const auto* hello = std::get_if<Hello>(&message)) {
    bytes += payload_bytes(*hello);
  } else if (const auto* request = std::get_if<JoinRequest>(&message)) {
    bytes += payload_bytes(request->hello);
  } else if (const auto* offer = std::get_if<BootstrapOffer>(&message)) {
    bytes += offer->record.state_seed.size() + kPerItem_bytes * (offer->record.configuration.voters.size() +
                                                                 offer->record.configuration.learners.size());
  }
  return bytes;
}

}  // namespace parley::node

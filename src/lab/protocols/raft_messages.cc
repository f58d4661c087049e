#include "lab/protocols/raft_messages.h"

#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "base/ensure.h"
#include "lab/protocols/raft_adapter.h"
#include "raft/membership.h"

namespace parley::raft {

// Only these kinds of entry are sent between servers. The membership is fixed, and every server writes the
// bootstrap entry for itself.
BOOST_DESCRIBE_ENUM(EntryKind, no_op, command)
PARLEY_LAB_JSON(Entry, index, term, kind, data)

PARLEY_LAB_JSON(PreVoteRequest, next_term, last_index, last_term)
PARLEY_LAB_JSON(PreVoteResponse, next_term, granted)
PARLEY_LAB_JSON(VoteRequest, last_index, last_term)
PARLEY_LAB_JSON(VoteResponse, granted)
PARLEY_LAB_JSON(AppendRequest, prev_index, prev_term, commit, entries)
PARLEY_LAB_JSON(AppendResponse, rejected, match_index, rejected_prev, hint_index, hint_term)
PARLEY_LAB_JSON(HeartbeatRequest, commit, round)
PARLEY_LAB_JSON(HeartbeatResponse, round)

}  // namespace parley::raft

namespace parley::lab::raft_adapter {
namespace {

// The Raft messages that the lab's servers exchange. The core's other messages serve snapshots, leadership
// transfers and reads on followers, which the lab does not use.
using PeerBody =
    std::variant<raft::HeartbeatRequest, raft::HeartbeatResponse, raft::AppendRequest, raft::AppendResponse,
                 raft::PreVoteRequest, raft::PreVoteResponse, raft::VoteRequest, raft::VoteResponse>;

bool contradicts_committed_entry(const raft::Core& core, raft::Index index, raft::Term term) {
  return index <= core.commit_index() && core.term_at(index) != term;
}

void check_append(const raft::AppendRequest& request, const raft::Core& core) {
  bool is_contradictory = request.prev_index.is_none() ||
                          contradicts_committed_entry(core, request.prev_index, request.prev_term);
  for (const raft::Entry& entry : request.entries) {
    is_contradictory |= contradicts_committed_entry(core, entry.index, entry.term);
    if (entry.kind == raft::EntryKind::command) {
      std::ignore = typed_json::parse<Execute>(entry.data.view());
    }
  }
  if (is_contradictory) {
    throw MalformedInput("The message contradicts an entry that is committed.");
  }
}

void check_peer_message(const raft::Message& message, const raft::Core& core) {
  if (message.from == message.to || !raft::is_member(core.configuration(), message.from)) {
    throw MalformedInput("The sender is not another member of this cluster.");
  }
  if (message.term < core.term()) {
    return;  // The core ignores the content of an outdated leader's message.
  }
  const auto* append = std::get_if<raft::AppendRequest>(&message.body);
  const bool is_from_leader =
      append != nullptr || std::holds_alternative<raft::HeartbeatRequest>(message.body);
  if (is_from_leader && message.term == core.term() && core.leader() && core.leader() != message.from) {
    throw MalformedInput("The sender claims to lead a term that has another leader.");
  }
  if (append != nullptr) {
    check_append(*append, core);
  }
}

}  // namespace

// The sender and the term are written as two more fields of the body.
Message encode_peer_message(const raft::Message& message) {
  return std::visit(
      [&]<typename Body>(const Body& body) -> Message {
        if constexpr (boost::mp11::mp_contains<PeerBody, Body>::value) {
          std::string json = R"({"from":)" + std::to_string(message.from.id.value());
          json.append(R"(,"term":)").append(std::to_string(message.term.value()));
          typed_json::finish_object(json, body);
          return {.type = std::string(typed_json::type_name<Body>()), .json = std::move(json)};
        } else {
          base::stop_process("the lab must not use snapshots, leadership transfers or reads on followers");
        }
      },
      message.body);
}

raft::Message decode_peer_message(const Message& message, const raft::Core& receiver) {
  PeerBody body;
  if (!typed_json::select_alternative(body, message.type)) {
    rpc::reject_message_type();
  }
  raft::Message decoded{.to = receiver.config().self};
  typed_json::parse_document(message.json, [&](typed_json::Value json) {
    ServerId from;
    typed_json::read(json.field("from"), from);
    decoded.from = member_of(from);
    typed_json::read(json.field("term"), decoded.term);
    std::visit(
        [&](auto& alternative) {
          typed_json::read(json, alternative);
          decoded.body = std::move(alternative);
        },
        body);
  });
  check_peer_message(decoded, receiver);
  return decoded;
}

}  // namespace parley::lab::raft_adapter

#include "node/peer/peer_codec.h"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/ensure.h"
#include "base/limits.h"
#include "parley/internal/v1/peer.pb.h"
#include "raft/codec.h"

namespace parley::node {
namespace {

namespace wire = parley::internal::v1;

// Thrown by the get() functions when a frame is invalid. decode_frame() catches it and rejects the whole
// frame.
struct BadFrame {
  std::string reason;
};

void require(bool condition, const char* reason) {
  if (!condition) {
    throw BadFrame{reason};
  }
}

template <class... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};

// ---- Shared fields and Hello ----
//
// Throughout this file, put() copies a value into its protobuf message, and get() validates and converts
// back.

void put(const raft::Member& member, wire::PeerMember& out) {
  out.set_id(member.id.value());
  out.set_incarnation(member.incarnation.value());
}
raft::Member get(const wire::PeerMember& in) {
  return {base::NodeId(in.id()), base::Incarnation(in.incarnation())};
}

raft::Index index_of(std::uint64_t value) { return raft::Index(value); }
raft::Term term_of(std::uint64_t value) { return raft::Term(value); }

// The name of the state file is not sent, because each node chooses its own.
void put(const raft::CompactionPoint& point, wire::SnapshotOffer& out) {
  out.set_index(point.index.value());
  out.set_term(point.term.value());
  out.set_configuration(raft::encode(point.configuration));
  out.set_founding(raft::encode(point.founding));
}

// The longest node address that a peer message may contain. Addresses are validated because any node that
// connects can supply one, and it is stored and logged as is.
constexpr std::size_t kMaxAddressBytes = 300;
constexpr int kMaxListedNodes = 16;

std::string take_address(std::string& in) {
  require(in.size() <= kMaxAddressBytes, "address is too long");
  require(std::ranges::all_of(in, [](char byte) { return byte > ' ' && byte <= '~'; }),
          "address contains invalid characters");
  return std::move(in);
}

using WireListedNodes = google::protobuf::RepeatedPtrField<wire::ListedNode>;
void put(const std::vector<ListedNode>& nodes, WireListedNodes& out) {
  for (const ListedNode& listed : nodes) {
    wire::ListedNode& item = *out.Add();
    item.set_id(listed.id.value());
    item.set_peer_address(listed.peer_address);
  }
}
std::vector<ListedNode> get(WireListedNodes& in) {
  require(in.size() <= kMaxListedNodes, "node list is too long");
  std::vector<ListedNode> nodes;
  for (wire::ListedNode& item : in) {
    nodes.push_back({base::NodeId(item.id()), take_address(*item.mutable_peer_address())});
  }
  return nodes;
}

void put(const Hello& hello, wire::PeerHello& out) {
  if (hello.has_cluster_id()) {
    out.set_cluster_id(hello.cluster_id.bytes.data(), hello.cluster_id.bytes.size());
  }
  put(hello.self, *out.mutable_self());
  out.set_peer_address(hello.peer_address);
  put(hello.cluster_list, *out.mutable_founders());
  out.set_process(hello.process_run_id);
  out.set_newest_command(hello.newest_command);
  out.set_peer_protocol(hello.peer_protocol);
  out.set_priority(hello.priority);
}
Hello get(wire::PeerHello& in) {
  Hello hello;
  if (!in.cluster_id().empty()) {
    require(in.cluster_id().size() == hello.cluster_id.bytes.size(), "cluster id is not 16 bytes long");
    std::copy(in.cluster_id().begin(), in.cluster_id().end(), hello.cluster_id.bytes.begin());
  }
  hello.self = get(in.self());
  require(!hello.self.id.is_none() && !hello.self.incarnation.is_none(),
          "Hello has no node id or incarnation");
  hello.peer_address = take_address(*in.mutable_peer_address());
  hello.cluster_list = get(*in.mutable_founders());
  hello.process_run_id = in.process();
  hello.newest_command = in.newest_command();
  hello.peer_protocol = in.peer_protocol();
  hello.priority = in.priority();
  return hello;
}

// ---- Raft messages ----

void put(const raft::Entry& entry, wire::RaftEntry& out) {
  out.set_index(entry.index.value());
  out.set_term(entry.term.value());
  out.set_kind(static_cast<std::uint32_t>(entry.kind));
  const std::string_view data = entry.data.view();
  out.set_data(data.data(), data.size());
}
raft::Entry get(wire::RaftEntry& in) {
  require(in.kind() >= 1 && in.kind() <= static_cast<std::uint32_t>(raft::EntryKind::command),
          "unknown entry kind");
  return {.index = index_of(in.index()),
          .term = term_of(in.term()),
          .kind = static_cast<raft::EntryKind>(in.kind()),
          .data = base::Payload(std::move(*in.mutable_data()))};
}

void put(const raft::MessageBody& body, wire::RaftMessage& out) {
  std::visit(
      Overloaded{
          [&](const raft::PreVoteRequest& m) {
            wire::PreVoteRequest& w = *out.mutable_pre_vote_request();
            w.set_next_term(m.next_term.value());
            w.set_last_index(m.last_index.value());
            w.set_last_term(m.last_term.value());
          },
          [&](const raft::PreVoteResponse& m) {
            wire::PreVoteResponse& w = *out.mutable_pre_vote_response();
            w.set_next_term(m.next_term.value());
            w.set_granted(m.granted);
          },
          [&](const raft::VoteRequest& m) {
            wire::VoteRequest& w = *out.mutable_vote_request();
            w.set_last_index(m.last_index.value());
            w.set_last_term(m.last_term.value());
            w.set_leadership_transfer(m.leadership_transfer);
          },
          [&](const raft::VoteResponse& m) { out.mutable_vote_response()->set_granted(m.granted); },
          [&](const raft::AppendRequest& m) {
            wire::AppendRequest& w = *out.mutable_append_request();
            w.set_prev_index(m.prev_index.value());
            w.set_prev_term(m.prev_term.value());
            w.set_commit(m.commit.value());
            for (const raft::Entry& entry : m.entries) {
              put(entry, *w.add_entries());
            }
          },
          [&](const raft::AppendResponse& m) {
            wire::AppendResponse& w = *out.mutable_append_response();
            w.set_rejected(m.rejected);
            w.set_match_index(m.match_index.value());
            w.set_rejected_prev(m.rejected_prev.value());
            w.set_hint_index(m.hint_index.value());
            w.set_hint_term(m.hint_term.value());
          },
          [&](const raft::HeartbeatRequest& m) {
            out.mutable_heartbeat_request()->set_commit(m.commit.value());
            out.mutable_heartbeat_request()->set_round(m.round);
          },
          [&](const raft::HeartbeatResponse& m) { out.mutable_heartbeat_response()->set_round(m.round); },
          [&](const raft::ReadIndexRequest& m) { out.mutable_read_index_request()->set_read_id(m.read_id); },
          [&](const raft::ReadIndexResponse& m) {
            out.mutable_read_index_response()->set_read_id(m.read_id);
            if (m.index) {
              out.mutable_read_index_response()->set_index(m.index->value());
            }
          },
          [&](const raft::TimeoutNow& m) { out.mutable_timeout_now()->set_by_order(m.by_order); },
          [&](const raft::SnapshotOffer& m) { put(m.point, *out.mutable_snapshot_offer()); },
      },
      body);
}

raft::AppendRequest get(wire::AppendRequest& in) {
  raft::AppendRequest request{.prev_index = index_of(in.prev_index()),
                              .prev_term = term_of(in.prev_term()),
                              .commit = index_of(in.commit())};
  request.entries.reserve(static_cast<std::size_t>(in.entries_size()));
  raft::Index previous = request.prev_index;
  for (wire::RaftEntry& entry : *in.mutable_entries()) {
    request.entries.push_back(get(entry));
    require(request.entries.back().index == previous.next(), "append request has a gap between its entries");
    previous = previous.next();
  }
  return request;
}
raft::CompactionPoint get(const wire::SnapshotOffer& in) {
  auto configuration = raft::decode_configuration(in.configuration());
  require(configuration.has_value(), "snapshot offer has an invalid configuration");
  auto record = raft::decode_bootstrap_record(in.founding());
  require(record.has_value(), "snapshot offer has an invalid bootstrap record");
  require(in.index() != 0 && in.term() != 0, "snapshot offer has no index or term");
  return {.index = index_of(in.index()),
          .term = term_of(in.term()),
          .configuration = std::move(*configuration),
          .founding = std::move(*record)};
}

raft::MessageBody get_body(wire::RaftMessage& in) {
  switch (in.body_case()) {
    case wire::RaftMessage::kPreVoteRequest: {
      const auto& w = in.pre_vote_request();
      return raft::PreVoteRequest{term_of(w.next_term()), index_of(w.last_index()), term_of(w.last_term())};
    }
    case wire::RaftMessage::kPreVoteResponse:
      return raft::PreVoteResponse{term_of(in.pre_vote_response().next_term()),
                                   in.pre_vote_response().granted()};
    case wire::RaftMessage::kVoteRequest: {
      const auto& w = in.vote_request();
      return raft::VoteRequest{index_of(w.last_index()), term_of(w.last_term()), w.leadership_transfer()};
    }
    case wire::RaftMessage::kVoteResponse:
      return raft::VoteResponse{in.vote_response().granted()};
    case wire::RaftMessage::kAppendRequest:
      return get(*in.mutable_append_request());
    case wire::RaftMessage::kAppendResponse: {
      const auto& w = in.append_response();
      return raft::AppendResponse{w.rejected(), index_of(w.match_index()), index_of(w.rejected_prev()),
                                  index_of(w.hint_index()), term_of(w.hint_term())};
    }
    case wire::RaftMessage::kHeartbeatRequest:
      return raft::HeartbeatRequest{index_of(in.heartbeat_request().commit()),
                                    in.heartbeat_request().round()};
    case wire::RaftMessage::kHeartbeatResponse:
      return raft::HeartbeatResponse{in.heartbeat_response().round()};
    case wire::RaftMessage::kReadIndexRequest:
      return raft::ReadIndexRequest{in.read_index_request().read_id()};
    case wire::RaftMessage::kReadIndexResponse: {
      const auto& w = in.read_index_response();
      return raft::ReadIndexResponse{w.read_id(),
                                     w.has_index() ? std::optional(index_of(w.index())) : std::nullopt};
    }
    case wire::RaftMessage::kTimeoutNow:
      return raft::TimeoutNow{.by_order = in.timeout_now().by_order()};
    case wire::RaftMessage::kSnapshotOffer:
      return raft::SnapshotOffer{get(in.snapshot_offer())};
    case wire::RaftMessage::BODY_NOT_SET:
      break;
  }
  throw BadFrame{"unknown kind of Raft message"};
}

using WireDurablePositions = google::protobuf::RepeatedPtrField<wire::StoredPlace>;
void put(const std::vector<raft::DurablePosition>& positions, WireDurablePositions& out) {
  for (const raft::DurablePosition& position : positions) {
    wire::StoredPlace& stored = *out.Add();
    put(position.member, *stored.mutable_member());
    stored.set_term(position.term.value());
    stored.set_index(position.index.value());
  }
}
std::vector<raft::DurablePosition> get(const WireDurablePositions& in) {
  std::vector<raft::DurablePosition> positions;
  positions.reserve(static_cast<std::size_t>(in.size()));
  for (const wire::StoredPlace& position : in) {
    positions.push_back({.member = get(position.member()),
                         .term = term_of(position.term()),
                         .index = index_of(position.index())});
  }
  return positions;
}

void put(const RaftMessage& message, wire::RaftMessage& out) {
  put(message.message.from, *out.mutable_from());
  put(message.message.to, *out.mutable_to());
  out.set_term(message.message.term.value());
  out.set_wall_unix_ms(message.wall_unix_ms);
  out.set_is_unfit(message.is_ineligible);
  out.set_room(static_cast<std::uint32_t>(message.space_level));
  put(message.durable_positions, *out.mutable_stored());
  put(message.message.body, out);
}
RaftMessage get(wire::RaftMessage& in) {
  return {.message = {.from = get(in.from()),
                      .to = get(in.to()),
                      .term = term_of(in.term()),
                      .body = get_body(in)},
          .wall_unix_ms = in.wall_unix_ms(),
          .durable_positions = get(in.stored()),
          .is_ineligible = in.is_unfit(),
          .space_level = static_cast<SpaceLevel>(
              std::min(in.room(), static_cast<std::uint32_t>(SpaceLevel::exhausted)))};
}

// ---- Forwarded writes ----

void put(const chat::Message& message, wire::PeerChatMessage& out) {
  out.set_id(message.id.value());
  out.set_conversation(message.conversation.value());
  out.set_sender(message.sender.value());
  out.set_recipient(message.recipient.value());
  out.set_sender_name(message.sender_name);
  out.set_recipient_name(message.recipient_name);
  out.set_body(message.body);
  out.set_sent_at_unix_ms(message.sent_at_unix_ms);
  out.set_read(message.read);
  out.set_request_id(message.request_id);
}
chat::Message get(wire::PeerChatMessage& in) {
  return {.id = chat::MessageId(in.id()),
          .conversation = chat::ConversationId(in.conversation()),
          .sender = chat::AccountId(in.sender()),
          .recipient = chat::AccountId(in.recipient()),
          .sender_name = std::move(*in.mutable_sender_name()),
          .recipient_name = std::move(*in.mutable_recipient_name()),
          .body = std::move(*in.mutable_body()),
          .sent_at_unix_ms = in.sent_at_unix_ms(),
          .read = in.read(),
          .request_id = std::move(*in.mutable_request_id())};
}

void put(const chat::CommandResult& result, wire::PeerCommandResult& out) {
  out.set_verdict(static_cast<std::uint32_t>(result.verdict));
  out.set_position(result.position.value());
  out.set_is_retry(result.is_retry);
  out.set_account(result.account.value());
  out.set_account_name(result.account_name);
  out.set_created_at_unix_ms(result.created_at_unix_ms);
  out.set_session_expires_at_unix_ms(result.session_expires_at_unix_ms);
  if (result.message != chat::Message{}) {
    put(result.message, *out.mutable_message());
  }
  for (const chat::MessageId id : result.message_ids) {
    out.add_message_ids(id.value());
  }
  out.set_server_time_unix_ms(result.server_time_unix_ms);
  out.set_room(result.room.value());
  out.set_has_more(result.has_more);
}
chat::CommandResult get(wire::PeerCommandResult& in) {
  require(in.verdict() <= static_cast<std::uint32_t>(chat::kNewestVerdict), "unknown verdict");
  chat::CommandResult result{.verdict = static_cast<chat::Verdict>(in.verdict()),
                             .position = base::Position(in.position()),
                             .is_retry = in.is_retry(),
                             .account = chat::AccountId(in.account()),
                             .account_name = std::move(*in.mutable_account_name()),
                             .created_at_unix_ms = in.created_at_unix_ms(),
                             .session_expires_at_unix_ms = in.session_expires_at_unix_ms()};
  if (in.has_message()) {
    result.message = get(*in.mutable_message());
  }
  for (const std::uint64_t id : in.message_ids()) {
    result.message_ids.emplace_back(id);
  }
  result.server_time_unix_ms = in.server_time_unix_ms();
  result.room = chat::RoomId(in.room());
  result.has_more = in.has_more();
  return result;
}

void put(const base::Error& error, wire::PeerError& out) {
  out.set_code(static_cast<std::uint32_t>(error.code));
  out.set_outcome(static_cast<std::uint32_t>(error.outcome));
  out.set_message(error.message);
  out.set_reason(error.reason);
  out.set_field(error.field);
  out.set_limit(error.limit);
  for (const std::uint64_t id : error.message_ids) {
    out.add_message_ids(id);
  }
  out.set_retry_after_ms(error.retry_after_ms);
  out.set_server_time_unix_ms(error.server_time_unix_ms);
  out.set_position(error.position.value());
}
base::Error get(wire::PeerError& in) {
  require(in.code() <= static_cast<std::uint32_t>(base::Code::unauthenticated), "unknown error code");
  // An outcome that this release does not recognize is treated as `unknown`, which is always safe.
  const bool is_refused = in.outcome() == static_cast<std::uint32_t>(base::Outcome::refused);
  base::Error error{.code = static_cast<base::Code>(in.code()),
                    .outcome = is_refused ? base::Outcome::refused : base::Outcome::unknown,
                    .message = std::move(*in.mutable_message()),
                    .reason = std::move(*in.mutable_reason()),
                    .field = std::move(*in.mutable_field()),
                    .limit = std::move(*in.mutable_limit())};
  error.message_ids.assign(in.message_ids().begin(), in.message_ids().end());
  error.retry_after_ms = in.retry_after_ms();
  error.server_time_unix_ms = in.server_time_unix_ms();
  error.position = base::Position(in.position());
  return error;
}

void put(const ForwardReply& reply, wire::ForwardReply& out) {
  out.set_forward_id(reply.forward_id);
  std::visit(Overloaded{[&](ForwardFailure failure) { out.set_failure(static_cast<std::uint32_t>(failure)); },
                        [&](const chat::CommandResult& result) { put(result, *out.mutable_result()); },
                        [&](const base::Error& error) { put(error, *out.mutable_error()); }},
             reply.answer);
}
ForwardReply get(wire::ForwardReply& in) {
  ForwardReply reply{.forward_id = in.forward_id()};
  switch (in.answer_case()) {
    case wire::ForwardReply::kFailure:
      // A failure that this release does not recognize is treated as `lost`. That is always safe, because
      // `lost` leaves open whether the write took effect.
      reply.answer = in.failure() == static_cast<std::uint32_t>(ForwardFailure::not_proposed)
                         ? ForwardFailure::not_proposed
                         : ForwardFailure::lost;
      return reply;
    case wire::ForwardReply::kResult:
      reply.answer = get(*in.mutable_result());
      return reply;
    case wire::ForwardReply::kError:
      reply.answer = get(*in.mutable_error());
      return reply;
    case wire::ForwardReply::ANSWER_NOT_SET:
      break;
  }
  throw BadFrame{"reply to a forwarded write has no result"};
}

// ---- Forwarded calls, snapshots and state reports ----

void put(const ForwardCall& forward, wire::ForwardCall& out) {
  out.set_forward_id(forward.forward_id);
  out.set_deadline_ms(forward.deadline_ms);
  out.set_method(forward.call.method);
  out.set_request(forward.call.request.view().data(), forward.call.request.size_bytes());
  out.set_authorization(forward.call.authorization);
  out.set_address(forward.call.address);
  out.set_user_agent(forward.call.user_agent);
  out.set_is_operator(forward.call.is_operator);
}
ForwardCall get(wire::ForwardCall& in) {
  ForwardCall forward{.forward_id = in.forward_id(),
                      .deadline_ms = in.deadline_ms(),
                      .call = {.method = std::move(*in.mutable_method()),
                               .request = base::Payload(std::move(*in.mutable_request())),
                               .authorization = std::move(*in.mutable_authorization()),
                               .address = in.address(),
                               .user_agent = in.user_agent(),
                               .is_operator = in.is_operator()}};
  require(is_within_limits(forward.call), "forwarded call is too large");
  return forward;
}

void put(const CallReply& reply, wire::CallReply& out) {
  out.set_forward_id(reply.forward_id);
  std::visit(Overloaded{[&](CallFailure failure) { out.set_failure(static_cast<std::uint32_t>(failure)); },
                        [&](const base::Payload& response) {
                          out.set_response(response.view().data(), response.size_bytes());
                        },
                        [&](const base::Error& error) { put(error, *out.mutable_error()); }},
             reply.answer);
}
CallReply get(wire::CallReply& in) {
  CallReply reply{.forward_id = in.forward_id()};
  switch (in.answer_case()) {
    case wire::CallReply::kFailure:
      // A failure that this release does not recognize is treated as `lost`. That is always safe, because
      // `lost` leaves open whether the call took effect.
      reply.answer = in.failure() == static_cast<std::uint32_t>(CallFailure::not_served)
                         ? CallFailure::not_served
                         : CallFailure::lost;
      return reply;
    case wire::CallReply::kResponse:
      require(in.response().size() <= kMaxResponseBytes, "response to a forwarded call is too large");
      reply.answer = base::Payload(std::move(*in.mutable_response()));
      return reply;
    case wire::CallReply::kError:
      reply.answer = get(*in.mutable_error());
      return reply;
    case wire::CallReply::ANSWER_NOT_SET:
      break;
  }
  throw BadFrame{"reply to a forwarded call has no result"};
}

void put(const SnapshotRequest& request, wire::SnapshotRequest& out) {
  out.set_snapshot_id(request.snapshot_id);
  out.set_least(request.min_index.value());
  out.set_offset_bytes(request.offset_bytes);
}

void put(const SnapshotPiece& piece, wire::SnapshotPiece& out) {
  out.set_snapshot_id(piece.snapshot_id);
  put(piece.point, *out.mutable_point());
  out.set_size_bytes(piece.size_bytes);
  out.set_offset_bytes(piece.offset_bytes);
  out.set_checksum(piece.checksum);
  out.set_data(piece.data.view().data(), piece.data.size_bytes());
}
SnapshotPiece get(wire::SnapshotPiece& in) {
  require(in.data().size() <= in.size_bytes() && in.offset_bytes() <= in.size_bytes() - in.data().size(),
          "snapshot piece lies outside the snapshot");
  return {.snapshot_id = in.snapshot_id(),
          .point = get(in.point()),
          .size_bytes = in.size_bytes(),
          .offset_bytes = in.offset_bytes(),
          .checksum = in.checksum(),
          .data = base::Payload(std::move(*in.mutable_data()))};
}

void put(const StateReport& report, wire::StateReport& out) {
  out.set_position(report.state.position.value());
  out.set_hash_version(report.state.recomputed.version);
  out.set_kept(report.state.incremental.value);
  out.set_counted(report.state.recomputed.value);
  out.set_asks(report.wants_reply);
}
StateReport get(const wire::StateReport& in) {
  require(in.position() != 0, "state report has no position");
  return {.state = {.position = base::Position(in.position()),
                    .incremental = {.version = in.hash_version(), .value = in.kept()},
                    .recomputed = {.version = in.hash_version(), .value = in.counted()}},
          .wants_reply = in.asks()};
}

// ---- Blob messages, typing notices and direct requests ----

void put(const blobs::ScrubReport& report, wire::BlobReport& out) {
  out.set_is_finished(report.is_finished);
  out.set_blobs(report.blobs);
  out.set_mended(report.repaired);
  out.set_lacking(report.missing);
  out.set_is_catching_up(report.is_catching_up);
  for (const base::BlobHash& hash : report.not_found) {
    out.add_not_found(hash.bytes.data(), hash.bytes.size());
  }
}

void put(const blobs::Message& message, wire::BlobMessage& out) {
  out.set_ask(message.correlation_id.value());
  std::visit(Overloaded{[&](const blobs::PutRequest& m) {
                          out.mutable_keep()->set_hash(m.blob.hash.bytes.data(), m.blob.hash.bytes.size());
                          out.mutable_keep()->set_data(std::string(m.blob.data.view()));
                        },
                        [&](blobs::PutResult m) { out.set_kept(std::to_underlying(m)); },
                        [&](const blobs::FetchRequest& m) {
                          out.set_want(m.hash.bytes.data(), m.hash.bytes.size());
                        },
                        [&](const blobs::FetchResponse& m) { out.set_given(std::string(m.data.view())); },
                        [&](const blobs::ScrubRequest& m) {
                          out.mutable_check()->set_position(m.position.value());
                          out.mutable_check()->set_reads_all(m.verifies_contents);
                          out.mutable_check()->set_is_fresh(m.is_fresh);
                        },
                        [&](const blobs::ScrubReport& m) { put(m, *out.mutable_report()); }},
             message.body);
}

base::BlobHash blob_hash_of(const std::string& in) {
  base::BlobHash hash;
  require(in.size() == hash.bytes.size(), "blob hash has the wrong size");
  std::ranges::copy(in, hash.bytes.begin());
  return hash;
}

blobs::ScrubReport get(const wire::BlobReport& in) {
  require(std::cmp_less_equal(in.not_found_size(), blobs::kMaxNotFound), "scrub report has too many hashes");
  blobs::ScrubReport report{in.is_finished(), in.blobs(), in.mended(), in.lacking(), in.is_catching_up()};
  for (const std::string& hash : in.not_found()) {
    report.not_found.push_back(blob_hash_of(hash));
  }
  return report;
}

blobs::Message get(wire::BlobMessage& in) {
  const blobs::CorrelationId ask(in.ask());
  require(in.keep().data().size() + in.given().size() <= base::kChunkBytes, "blob is too large");
  switch (in.what_case()) {
    case wire::BlobMessage::kKeep:
      return {ask, blobs::PutRequest{{blob_hash_of(in.keep().hash()),
                                      base::Payload(std::move(*in.mutable_keep()->mutable_data()))}}};
    case wire::BlobMessage::kKept:
      require(in.kept() >= 1 && in.kept() <= std::to_underlying(blobs::PutResult::failed),
              "unknown result of storing a blob");
      return {ask, static_cast<blobs::PutResult>(in.kept())};
    case wire::BlobMessage::kWant:
      return {ask, blobs::FetchRequest{blob_hash_of(in.want())}};
    case wire::BlobMessage::kGiven:
      return {ask, blobs::FetchResponse{base::Payload(std::move(*in.mutable_given()))}};
    case wire::BlobMessage::kCheck:
      return {ask, blobs::ScrubRequest{index_of(in.check().position()), in.check().reads_all(),
                                       in.check().is_fresh()}};
    case wire::BlobMessage::kReport:
      return {ask, get(in.report())};
    case wire::BlobMessage::WHAT_NOT_SET:
      break;
  }
  throw BadFrame{"unknown kind of blob message"};
}

void put(const TypingNotice& notice, wire::TypingNotice& out) {
  out.set_conversation(notice.conversation.value());
  out.set_thread(notice.thread.value());
  out.set_account(notice.account.value());
  for (const chat::AccountId recipient : notice.recipients) {
    out.add_recipients(recipient.value());
  }
}
TypingNotice get(const wire::TypingNotice& in) {
  require(std::cmp_less_equal(in.recipients_size(), kMaxTypingRecipients),
          "typing notice has too many recipients");
  return {.conversation = chat::ConversationId(in.conversation()),
          .thread = chat::MessageId(in.thread()),
          .account = chat::AccountId(in.account()),
          .recipients = std::vector<chat::AccountId>(in.recipients().begin(), in.recipients().end())};
}

void put(const DirectMessage& message, wire::DirectMessage& out) {
  out.set_id(message.id);
  std::visit(Overloaded{[&](const DirectRequest& request) {
                          out.mutable_request()->set_topic(request.topic);
                          out.mutable_request()->set_body(request.body);
                          out.mutable_request()->set_timeout_ms(request.timeout_ms);
                        },
                        [&](const DirectResponse& response) { out.set_response(response.body); },
                        [&](const base::Error& error) { put(error, *out.mutable_error()); }},
             message.content);
}
DirectMessage get(wire::DirectMessage& in) {
  const wire::DirectRequest& request = in.request();
  require(request.topic().size() <= kMaxDirectTopicBytes &&
              request.body().size() + in.response().size() <= kMaxDirectBodyBytes,
          "direct message is too large");
  switch (in.content_case()) {
    case wire::DirectMessage::kRequest:
      return {in.id(), DirectRequest{request.topic(), request.body(), request.timeout_ms()}};
    case wire::DirectMessage::kResponse:
      return {in.id(), DirectResponse{in.response()}};
    case wire::DirectMessage::kError:
      return {in.id(), get(*in.mutable_error())};
    case wire::DirectMessage::CONTENT_NOT_SET:
      break;
  }
  throw BadFrame{"unknown kind of direct message"};
}

// ---- The PeerMessage envelope and frames ----

void put(const PeerMessage& message, wire::PeerMessage& out) {
  std::visit(Overloaded{[&](const Hello& m) { put(m, *out.mutable_hello()); },
                        [&](const RaftMessage& m) { put(m, *out.mutable_raft()); },
                        [&](const BootstrapOffer& m) {
                          out.mutable_founding_offer()->set_founding(raft::encode(m.record));
                        },
                        [&](const ForwardWrite& m) {
                          wire::ForwardWrite& w = *out.mutable_forward_write();
                          w.set_forward_id(m.forward_id);
                          w.set_deadline_ms(m.deadline_ms);
                          w.set_command(m.command.view().data(), m.command.size_bytes());
                        },
                        [&](const ForwardReply& m) { put(m, *out.mutable_forward_reply()); },
                        [&](const ForwardCall& m) { put(m, *out.mutable_forward_call()); },
                        [&](const CallReply& m) { put(m, *out.mutable_call_reply()); },
                        [&](const SnapshotRequest& m) { put(m, *out.mutable_snapshot_request()); },
                        [&](const SnapshotPiece& m) { put(m, *out.mutable_snapshot_piece()); },
                        [&](const JoinRequest& m) { put(m.hello, *out.mutable_join_request()); },
                        [&](const RemovalMessage& m) {
                          wire::Removal& w = *out.mutable_removal();
                          w.set_word(static_cast<std::uint32_t>(m.kind));
                          w.set_last(m.commit_index.value());
                          w.set_term(m.term.value());
                        },
                        [&](const PeerGossip& m) {
                          put(m.durable_positions, *out.mutable_peers_stored()->mutable_places());
                          put(m.addresses, *out.mutable_peers_stored()->mutable_addresses());
                        },
                        [&](const StateReport& m) { put(m, *out.mutable_state_report()); },
                        [&](const blobs::Message& m) { put(m, *out.mutable_blob()); },
                        [&](const TypingNotice& m) { put(m, *out.mutable_typing()); },
                        [&](const DirectMessage& m) { put(m, *out.mutable_direct()); },
                        [&](const Presence& m) {
                          wire::Presence& w = *out.mutable_presence();
                          std::ranges::for_each(m.accounts,
                                                [&w](chat::AccountId id) { w.add_accounts(id.value()); });
                        }},
             message);
}

PeerMessage get(wire::PeerMessage& in) {
  switch (in.kind_case()) {
    case wire::PeerMessage::kHello:
      return get(*in.mutable_hello());
    case wire::PeerMessage::kRaft:
      return get(*in.mutable_raft());
    case wire::PeerMessage::kFoundingOffer: {
      auto record = raft::decode_bootstrap_record(in.founding_offer().founding());
      require(record.has_value(), "bootstrap offer has an invalid record");
      return BootstrapOffer{std::move(*record)};
    }
    case wire::PeerMessage::kForwardWrite: {
      wire::ForwardWrite& w = *in.mutable_forward_write();
      return ForwardWrite{.forward_id = w.forward_id(),
                          .deadline_ms = w.deadline_ms(),
                          .command = base::Payload(std::move(*w.mutable_command()))};
    }
    case wire::PeerMessage::kForwardReply:
      return get(*in.mutable_forward_reply());
    case wire::PeerMessage::kForwardCall:
      return get(*in.mutable_forward_call());
    case wire::PeerMessage::kCallReply:
      return get(*in.mutable_call_reply());
    case wire::PeerMessage::kSnapshotRequest:
      return SnapshotRequest{.snapshot_id = in.snapshot_request().snapshot_id(),
                             .min_index = index_of(in.snapshot_request().least()),
                             .offset_bytes = in.snapshot_request().offset_bytes()};
    case wire::PeerMessage::kSnapshotPiece:
      return get(*in.mutable_snapshot_piece());
    case wire::PeerMessage::kJoinRequest:
      return JoinRequest{get(*in.mutable_join_request())};
    case wire::PeerMessage::kRemoval: {
      const wire::Removal& w = in.removal();
      require(w.word() >= 1 && w.word() <= static_cast<std::uint32_t>(RemovalMessage::Kind::wipe_and_rejoin),
              "unknown kind of removal message");
      return RemovalMessage{static_cast<RemovalMessage::Kind>(w.word()), index_of(w.last()),
                            term_of(w.term())};
    }
    case wire::PeerMessage::kPeersStored:
      return PeerGossip{get(in.peers_stored().places()),
                        get(*in.mutable_peers_stored()->mutable_addresses())};
    case wire::PeerMessage::kStateReport:
      return get(in.state_report());
    case wire::PeerMessage::kPresence:
      return Presence{
          std::vector<chat::AccountId>(in.presence().accounts().begin(), in.presence().accounts().end())};
    case wire::PeerMessage::kBlob:
      return get(*in.mutable_blob());
    case wire::PeerMessage::kTyping:
      return get(in.typing());
    case wire::PeerMessage::kDirect:
      return get(*in.mutable_direct());
    case wire::PeerMessage::KIND_NOT_SET:
      break;
  }
  throw BadFrame{"unknown kind of peer message"};
}

// The largest messages must fit into a frame, including their encoding overhead.
static_assert(base::kMaxRequestBytes + kMaxAuthorizationBytes + kMaxMethodBytes + 1024 < kMaxFrame_bytes);
static_assert(kMaxResponseBytes + 1024 < kMaxFrame_bytes);
static_assert(kSnapshotPieceBytes + 4096 < kMaxFrame_bytes);

}  // namespace

std::string encode_frame(std::span<const PeerMessage> messages) {
  google::protobuf::Arena arena;
  auto& frame = *google::protobuf::Arena::CreateMessage<wire::PeerFrame>(&arena);
  frame.mutable_messages()->Reserve(static_cast<int>(messages.size()));
  for (const PeerMessage& message : messages) {
    put(message, *frame.add_messages());
  }
  std::string bytes;
  base::ensure(frame.SerializeToString(&bytes), "an outgoing frame must be serializable");
  return bytes;
}

std::expected<std::vector<PeerMessage>, std::string> decode_frame(std::string_view bytes) {
  if (bytes.size() > kMaxFrame_bytes) {
    return std::unexpected("frame is too large");
  }
  google::protobuf::Arena arena;
  auto& frame = *google::protobuf::Arena::CreateMessage<wire::PeerFrame>(&arena);
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return std::unexpected("frame cannot be parsed");
  }
  std::vector<PeerMessage> messages;
  messages.reserve(static_cast<std::size_t>(frame.messages_size()));
  try {
    for (wire::PeerMessage& message : *frame.mutable_messages()) {
      messages.push_back(get(message));
    }
  } catch (const BadFrame& bad) {
    return std::unexpected(bad.reason);
  }
  return messages;
}

}  // namespace parley::node

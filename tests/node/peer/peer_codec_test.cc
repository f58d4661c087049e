// Tests the encoding of peer messages. Every message must survive a round trip, and invalid input must be
// rejected without a crash.
#include "node/peer/peer_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

namespace parley::node {
namespace {

raft::Member member(std::uint32_t id) {
  return {base::NodeId(id), base::Incarnation(0xabcdef0123456789ULL + id)};
}

raft::Configuration configuration() {
  raft::Configuration result;
  result.voters = {member(1), member(2), member(3)};
  result.learners = {member(4)};
  return result;
}

PeerMessage raft_message(raft::MessageBody body, std::int64_t wall_unix_ms = 0) {
  return RaftMessage{
      .message = {.from = member(1), .to = member(2), .term = raft::Term(7), .body = std::move(body)},
      .wall_unix_ms = wall_unix_ms};
}

raft::AppendRequest append() {
  return {.prev_index = raft::Index(9),
          .prev_term = raft::Term(6),
          .commit = raft::Index(8),
          .entries = {{raft::Index(10), raft::Term(7), raft::EntryKind::no_op, {}},
                      {raft::Index(11), raft::Term(7), raft::EntryKind::command,
                       base::Payload(std::string("\0\xff body", 7))}}};
}

raft::CompactionPoint snapshot_point() {
  raft::BootstrapRecord bootstrap{.configuration = configuration(), .state_seed = std::string(32, 's')};
  bootstrap.cluster_id.bytes.fill(0x5a);
  return {.index = raft::Index(100),
          .term = raft::Term(3),
          .configuration = configuration(),
          .founding = std::move(bootstrap)};
}

chat::CommandResult result() {
  chat::CommandResult value;
  value.position = base::Position(12);
  value.is_retry = true;
  value.account = chat::AccountId(3);
  value.account_name = "anna";
  value.created_at_unix_ms = 5;
  value.session_expires_at_unix_ms = 6;
  value.message = {.id = chat::MessageId(12),
                   .conversation = chat::ConversationId(11),
                   .sender = chat::AccountId(3),
                   .recipient = chat::AccountId(4),
                   .sender_name = "anna",
                   .recipient_name = "bob",
                   .body = "hello",
                   .sent_at_unix_ms = 99,
                   .read = true,
                   .request_id = "0190"};
  value.message_ids = {chat::MessageId(1), chat::MessageId(1ULL << 60)};
  value.server_time_unix_ms = 1'700'000'000'000;
  value.room = chat::RoomId(8);
  value.has_more = true;
  return value;
}

base::Error error() {
  base::Error value = base::outcome_unknown(base::Code::unavailable, "NO_LEADER", "No leader.");
  value.field = "body";
  value.limit = "16384 bytes";
  value.message_ids = {1, 2};
  value.retry_after_ms = 50;
  value.server_time_unix_ms = 17;
  value.position = base::Position(4);
  return value;
}

ApiCall call() {
  return {.method = "parley.v1.MessageService/ListMessages",
          .request = base::Payload(std::string("\0\xff request", 10)),
          .authorization = "Bearer token"};
}

std::vector<PeerMessage> one_of_each() {
  Hello hello;
  hello.self = member(1);
  hello.peer_address = "10.0.0.1:7701";
  hello.cluster_list = {{base::NodeId(1), "10.0.0.1:7701"}, {base::NodeId(2), "10.0.0.2:7701"}};
  hello.process_run_id = 0xfedc'ba98'7654'3210;
  hello.newest_command = 12;
  hello.peer_protocol = 1;
  hello.priority = 10;
  Hello bootstrapped_hello = hello;
  bootstrapped_hello.cluster_id.bytes.fill(0x5a);
  raft::BootstrapRecord bootstrap{.configuration = configuration(),
                                  .cluster_id = bootstrapped_hello.cluster_id,
                                  .state_seed = std::string(32, 's')};
  return {
      hello,
      bootstrapped_hello,
      raft_message(raft::PreVoteRequest{raft::Term(8), raft::Index(3), raft::Term(2)}),
      raft_message(raft::PreVoteResponse{raft::Term(8), true}),
      raft_message(raft::VoteRequest{raft::Index(3), raft::Term(2), true}),
      raft_message(raft::VoteResponse{true}),
      raft_message(append()),
      raft_message(raft::AppendResponse{true, raft::Index(1), raft::Index(2), raft::Index(3), raft::Term(4)}),
      raft_message(raft::HeartbeatRequest{raft::Index(5), 77}),
      raft_message(raft::HeartbeatResponse{77}, 1'700'000'000'123),
      raft_message(raft::ReadIndexRequest{4}),
      raft_message(raft::ReadIndexResponse{4, raft::Index(0)}),
      raft_message(raft::ReadIndexResponse{4, std::nullopt}),
      raft_message(raft::TimeoutNow{.by_order = true}),
      raft_message(raft::SnapshotOffer{snapshot_point()}),
      BootstrapOffer{bootstrap},
      PeerGossip{.durable_positions = {}, .addresses = hello.cluster_list},
      ForwardWrite{.forward_id = 9, .deadline_ms = 1500, .command = base::Payload("command")},
      ForwardReply{.forward_id = 9, .answer = ForwardFailure::lost},
      ForwardReply{.forward_id = 9, .answer = result()},
      ForwardReply{.forward_id = 9, .answer = error()},
      ForwardCall{.forward_id = 3, .deadline_ms = 900, .call = call()},
      CallReply{.forward_id = 3, .answer = CallFailure::not_served},
      CallReply{.forward_id = 3, .answer = CallFailure::lost},
      CallReply{.forward_id = 3, .answer = base::Payload(std::string("\0\xff page", 7))},
      CallReply{.forward_id = 3, .answer = base::Payload()},
      CallReply{.forward_id = 3, .answer = error()},
      JoinRequest{hello},
      Presence{{chat::AccountId(3)}},
      TypingNotice{chat::ConversationId(4), chat::MessageId(5), chat::AccountId(6), {chat::AccountId(3)}},
      DirectMessage{~0ULL, DirectRequest{"topic", std::string("\0\xff body", 7), 500}},
      DirectMessage{4, DirectResponse{std::string("\0\xff body", 7)}},
      DirectMessage{4, error()},
      blobs::Message{blobs::CorrelationId(9), blobs::PutRequest{{{{1, 2}}, base::Payload("blob")}}},
      blobs::Message{blobs::CorrelationId(9), blobs::PutResult::no_space},
      blobs::Message{blobs::CorrelationId(9), blobs::FetchRequest{{{3}}}},
      blobs::Message{blobs::CorrelationId(9), blobs::FetchResponse{}},
      blobs::Message{blobs::CorrelationId(9), blobs::FetchResponse{base::Payload("blob")}},
      blobs::Message{blobs::CorrelationId(9), blobs::ScrubRequest{base::Position(4), true}},
      blobs::Message{blobs::CorrelationId(9), blobs::ScrubReport{true, 3, 2, 1}},
      blobs::Message{blobs::CorrelationId(9), blobs::ScrubRequest{.is_fresh = true}},
      blobs::Message{blobs::CorrelationId(9),
                     blobs::ScrubReport{.is_catching_up = true, .not_found = {{{3}}, {{4}}}}},
      RemovalMessage{RemovalMessage::Kind::commit_report, raft::Index(7), raft::Term(3)},
      StateReport{.state = {.position = base::Position(40), .incremental = {1, ~0ULL}, .recomputed = {1, 7}},
                  .wants_reply = true},
      SnapshotRequest{.snapshot_id = 5, .min_index = raft::Index(100), .offset_bytes = 7},
      SnapshotPiece{.snapshot_id = 5,
                    .point = snapshot_point(),
                    .size_bytes = 100,
                    .offset_bytes = 7,
                    .checksum = 0xfedc'ba98,
                    .data = base::Payload(std::string("\0\xff piece", 8))},
  };
}

TEST(PeerCodec, RejectsAnOversizedDirectMessage) {
  const auto is_accepted = [](DirectMessage message) {
    return decode_frame(encode_frame(std::vector<PeerMessage>{std::move(message)})).has_value();
  };
  const std::string largest(kMaxDirectBodyBytes, 'x');
  EXPECT_TRUE(is_accepted({1, DirectResponse{}}));
  EXPECT_TRUE(is_accepted({1, DirectRequest{std::string(kMaxDirectTopicBytes, 't'), largest}}));
  EXPECT_FALSE(is_accepted({1, DirectRequest{std::string(kMaxDirectTopicBytes + 1, 't'), ""}}));
  EXPECT_FALSE(is_accepted({1, DirectRequest{"topic", largest + "x"}}));
  EXPECT_FALSE(is_accepted({1, DirectResponse{largest + "x"}}));
}

TEST(PeerCodec, EveryMessageRoundTrips) {
  const std::vector<PeerMessage> sent = one_of_each();
  const auto received = decode_frame(encode_frame(sent));
  ASSERT_TRUE(received.has_value()) << received.error();
  ASSERT_EQ(received->size(), sent.size());
  for (std::size_t i = 0; i < sent.size(); ++i) {
    EXPECT_TRUE((*received)[i] == sent[i]) << "message " << i;
  }
}

TEST(PeerCodec, EncodedSizeStaysCloseToEstimate) {
  for (const PeerMessage& message : one_of_each()) {
    const std::size_t real = encode_frame({&message, 1}).size();
    EXPECT_LE(real, estimated_size_bytes(message) + 160) << "kind " << message.index();
    EXPECT_LE(estimated_size_bytes(message), real + 200) << "kind " << message.index();
  }
}

TEST(PeerCodec, AFrameThatIsTooLargeIsRefused) {
  // These bytes cannot be parsed either, so only the error's text shows that the size was checked.
  const auto received = decode_frame(std::string(kMaxFrame_bytes + 1, '\0'));
  ASSERT_FALSE(received.has_value());
  EXPECT_EQ(received.error(), "frame is too large");
}

// The largest forwarded call and the largest response must fit into a frame. Anything larger is rejected.
TEST(PeerCodec, ForwardedCallsAndResponsesHaveSizeLimits) {
  const auto round_trips = [](const PeerMessage& message) {
    const auto received = decode_frame(encode_frame({&message, 1}));
    return received && received->size() == 1 && received->front() == message;
  };
  ForwardCall largest{.forward_id = 1, .deadline_ms = 1, .call = {}};
  largest.call.method = std::string(kMaxMethodBytes, 'm');
  largest.call.request = base::Payload(std::string(base::kMaxRequestBytes, 'r'));
  largest.call.authorization = std::string(kMaxAuthorizationBytes, 'a');
  EXPECT_TRUE(round_trips(largest));
  EXPECT_GE(estimated_size_bytes(largest), base::kMaxRequestBytes + kMaxAuthorizationBytes);
  for (const int part : {0, 1, 2}) {
    ForwardCall larger = largest;
    if (part == 0) {
      larger.call.method += 'm';
    } else if (part == 1) {
      larger.call.request = base::Payload(std::string(base::kMaxRequestBytes + 1, 'r'));
    } else {
      larger.call.authorization += 'a';
    }
    EXPECT_FALSE(round_trips(larger)) << part;
  }
  const CallReply reply{.forward_id = 1, .answer = base::Payload(std::string(kMaxResponseBytes, 'p'))};
  EXPECT_TRUE(round_trips(reply));
  EXPECT_GE(estimated_size_bytes(reply), kMaxResponseBytes);
  EXPECT_FALSE(round_trips(
      CallReply{.forward_id = 1, .answer = base::Payload(std::string(kMaxResponseBytes + 1, 'p'))}));
}

TEST(PeerCodec, AnAppendWithAGapIsRefused) {
  raft::AppendRequest request = append();
  request.entries[1].index = raft::Index(12);
  const PeerMessage message = raft_message(request);
  EXPECT_FALSE(decode_frame(encode_frame({&message, 1})).has_value());
}

TEST(PeerCodec, AHelloWithoutAnIncarnationIsRefused) {
  const PeerMessage message = Hello{.self = {base::NodeId(1), {}}};
  EXPECT_FALSE(decode_frame(encode_frame({&message, 1})).has_value());
}

// The addresses in a Hello must be validated, because anyone who can connect can send a Hello, and the
// receiver stores and logs them.
TEST(PeerCodec, HelloAddressesMustBeShortAndPrintable) {
  const auto is_accepted = [](const Hello& hello) {
    const PeerMessage message = hello;
    const auto received = decode_frame(encode_frame({&message, 1}));
    return received && received->front() == message;
  };
  Hello hello{.self = member(1), .peer_address = std::string(300, 'h')};
  for (std::uint32_t id = 1; id <= 16; ++id) {
    hello.cluster_list.push_back({base::NodeId(id), "[2001:db8::1]:7701"});
  }
  EXPECT_TRUE(is_accepted(hello));
  for (const std::string& address :
       {std::string(301, 'h'), std::string("a:1\nforged line"), std::string("a\x1b[2J:1"),
        std::string("a b:1"), std::string("\xc3\xa4:1"), std::string("a\0:1", 4), std::string("a\x7f:1")}) {
    Hello other = hello;
    other.peer_address = address;
    EXPECT_FALSE(is_accepted(other)) << address;
    other = hello;
    other.cluster_list.back().peer_address = address;
    EXPECT_FALSE(is_accepted(other)) << address;
  }
  hello.cluster_list.push_back({base::NodeId(17), "a:1"});
  EXPECT_FALSE(is_accepted(hello));
}

// Decodes three kinds of input: copies of a frame that each have one bit flipped, every prefix of the frame,
// and seeded random bytes. Any input that decodes must also survive a round trip.
TEST(PeerCodec, DamagedFramesNeverCrash) {
  const std::vector<PeerMessage> sent = one_of_each();
  const std::string frame = encode_frame(sent);
  std::size_t decoded = 0;
  const auto attempt = [&decoded](const std::string& bytes) {
    const auto messages = decode_frame(bytes);
    if (!messages) {
      return;
    }
    ++decoded;
    EXPECT_TRUE(decode_frame(encode_frame(*messages)) == messages);
  };
  for (std::size_t bit = 0; bit < frame.size() * 8; ++bit) {
    std::string damaged = frame;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    attempt(damaged);
  }
  for (std::size_t size = 0; size < frame.size(); ++size) {
    attempt(frame.substr(0, size));
  }
  EXPECT_GT(decoded, 0U) << "no input reached the message decoder";
  std::mt19937_64 random(20261120);
  for (int round = 0; round < 2000; ++round) {
    std::string noise(random() % 200, '\0');
    for (char& byte : noise) {
      byte = static_cast<char>(random());
    }
    attempt(noise);
  }
}

}  // namespace
}  // namespace parley::node

// Bully election with a commit log. The live server with the highest id leads. The client sends each request
// to every server, and each server records the writes that it executes in its own commit log. The servers
// exchange commits only when a leader is elected. docs/lab/designs.md specifies the design.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lab/protocol/protocol.h"
#include "lab/protocol/rpc.h"

namespace parley::lab::bully {

enum class Ranking : std::uint8_t {
  highest_id,
  // The server with the highest Commit::id leads, and the server id breaks ties. This ranking causes endless
  // elections, so the lab runs it only on request, as "bully-latest-commit".
  latest_commit,
};

// The server with the greatest rank should lead.
struct Rank {
  std::int64_t latest_commit = 0;  // Always 0 under Ranking::highest_id.
  ServerId server;
  auto operator<=>(const Rank&) const = default;
};
PARLEY_LAB_JSON(Rank, latest_commit, server)

struct Commit {
  std::int64_t id = 0;  // Each server numbers its own commits, from 1.
  std::string request;  // An Execute message, as JSON.
};
PARLEY_LAB_JSON(Commit, id, request)

// The design has five calls, and the structs below are their messages. A reply's struct is declared directly
// after its request's struct, unless a comment on the request names the reply.

struct Heartbeat {
  static constexpr bool kIsPeriodic = true;
};
PARLEY_LAB_JSON(Heartbeat)
struct Alive {
  static constexpr bool kIsPeriodic = true;
  std::optional<ServerId> leader;  // The leader, according to the server that replies.
};
PARLEY_LAB_JSON(Alive, leader)

struct Election {};
PARLEY_LAB_JSON(Election)
struct Answer {
  Rank rank;
};
PARLEY_LAB_JSON(Answer, rank)

struct GetCommits {
  std::int64_t after = 0;
};
PARLEY_LAB_JSON(GetCommits, after)
struct Commits {
  std::vector<Commit> commits;
};
PARLEY_LAB_JSON(Commits, commits)

// Announces the winner of an election to the other servers, with the winner's commits. The reply is rpc::Ack.
struct Coordinator {
  Rank leader;
  std::vector<Commit> history;
};
PARLEY_LAB_JSON(Coordinator, leader, history)

// Asks a server to execute a client's request. The reply is rpc::Result. If the request sends a chat message,
// `uuid` becomes that message's id.
struct Execute {
  Request request;
  std::string uuid;
  std::int64_t timestamp_ms = 0;
};
PARLEY_LAB_JSON(Execute, request, uuid, timestamp_ms)

[[nodiscard]] std::unique_ptr<Replica> make_replica(const ReplicaContext& context, Ranking ranking);
[[nodiscard]] std::unique_ptr<Client> make_client(const ClientContext& context);

}  // namespace parley::lab::bully

// The messages that nodes exchange about blobs. There are three requests, each with its response: PutRequest
// and PutResult, FetchRequest and FetchResponse, and ScrubRequest and ScrubReport. Any message may be lost.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/blob_hash.h"
#include "base/ids.h"
#include "base/payload.h"

namespace parley::blobs {

// Matches a response to its request. The ids start at a random number in each process run, so that a response
// to a request of an earlier run matches no current request.
using CorrelationId = base::StrongId<struct CorrelationIdTag>;

struct Blob {
  base::BlobHash hash;
  base::Payload data;
  bool operator==(const Blob&) const = default;
};

struct PutRequest {
  Blob blob;
  bool operator==(const PutRequest&) const = default;
};
enum class PutResult : std::uint8_t { on_disk = 1, no_space = 2, failed = 3 };

struct FetchRequest {
  base::BlobHash hash;
  bool operator==(const FetchRequest&) const = default;
};
struct FetchResponse {
  base::Payload data;  // Empty if the sender has no good copy.
  bool operator==(const FetchResponse&) const = default;
};

// Asks a node to run a scrubber round and to send a ScrubReport. `position` is a log position that serves as
// the request's id, so that the request can be repeated. The node starts no new round if it has started a
// round for the same or a higher position, with the same `verifies_contents`. If `is_fresh` is set, the node
// ignores `position` and `verifies_contents`, and reports on a new round instead.
struct ScrubRequest {
  base::Position position;
  bool verifies_contents = false;  // Read and verify every blob, instead of only checking that it exists.
  bool is_fresh = false;           // Require a round that starts after this request first arrives.
  bool operator==(const ScrubRequest&) const = default;
};
inline constexpr std::size_t kMaxNotFound = 256;  // The limit for ScrubReport::not_found.
struct ScrubReport {
  bool is_finished = false;
  // The number of blobs that the round has checked so far, among those that belong on this node's disk.
  std::uint64_t blobs = 0;
  std::uint64_t repaired = 0;  // Missing or damaged blobs that were fetched and stored.
  // Missing or damaged blobs that were not repaired. If the request had `is_fresh` set and the round has not
  // finished, this is an estimate of how many blobs remain to be fetched.
  std::uint64_t missing = 0;
  // True if the sender of this report is catching up, and will stay unready until the requested round has
  // finished. The flag is set only if the request had `is_fresh` set.
  //
  // The round may fetch blobs that only the requester has, and an operator who sees all nodes ready may wipe
  // the requester. At least one of the two nodes must therefore stay unready until the round ends (rule 22).
  // If this flag is set, the sender stays unready. Otherwise, a requester that is catching up waits for the
  // round.
  bool is_catching_up = false;
  // The missing blobs that the sender asked the other nodes for, without success. Set only if is_finished.
  std::vector<base::BlobHash> not_found{};
  bool operator==(const ScrubReport&) const = default;
};

struct Message {
  CorrelationId correlation_id;
  std::variant<PutRequest, PutResult, FetchRequest, FetchResponse, ScrubRequest, ScrubReport> body;
  bool operator==(const Message&) const = default;

  [[nodiscard]] std::size_t data_bytes() const {
    if (const auto* const put = std::get_if<PutRequest>(&body)) {
      return put->blob.data.size_bytes();
    }
    const auto* const response = std::get_if<FetchResponse>(&body);
    return response == nullptr ? 0 : response->data.size_bytes();
  }
};

}  // namespace parley::blobs

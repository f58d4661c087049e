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
using AskId = base::StrongId<struct AskIdTag>;

struct Blob {
  base::BlobHash hash;
  base::Payload data;
  bool operator==(const Blob&) const = default;
};

struct Keep {
  Blob blob;
  bool operator==(const Keep&) const = default;
};
enum class Kept : std::uint8_t { on_disk = 1, no_room = 2, failed = 3 };

struct Want {
  base::BlobHash hash;
  bool operator==(const Want&) const = default;
};
struct Given {
  base::Payload data;  // Empty if the sender has no good copy.
  bool operator==(const Given&) const = default;
};

// Asks for a scrubber round, and for its report. No new round starts if one was already started for this
// position or a later one.
struct Check {
  base::Position position;
  bool reads_all = false;  // Read and verify every blob, instead of only checking that it exists.
  bool is_fresh = false;   // Require a round that starts after this request first arrives.
  bool operator==(const Check&) const = default;
};
inline constexpr std::size_t kMaxNotFound = 256;  // The limit for ScrubReport::not_found.
struct Report {
  bool is_finished = false;
  std::uint64_t blobs = 0;    // Blobs checked so far that this node should have.
  std::uint64_t mended = 0;   // Missing or damaged blobs that were fetched and stored.
  std::uint64_t lacking = 0;  // Missing or damaged blobs that were not repaired.
  // Set only in response to a fresh request. The sender will not report ready until the round has finished.
  bool is_catching_up = false;
  // The missing blobs that the sender asked the other nodes for, without success. Set only if is_finished.
  std::vector<base::BlobHash> not_found{};
  bool operator==(const Report&) const = default;
};

struct Message {
  AskId ask;
  std::variant<Keep, Kept, Want, Given, Check, Report> what;
  bool operator==(const Message&) const = default;

  [[nodiscard]] std::size_t data_bytes() const {
    if (const auto* const keep = std::get_if<Keep>(&what)) {
      return keep->blob.data.size_bytes();
    }
    const auto* const given = std::get_if<Given>(&what);
    return given == nullptr ? 0 : given->data.size_bytes();
  }
};

}  // namespace parley::blobs

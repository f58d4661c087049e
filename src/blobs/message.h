// What nodes say to each other about blobs: three requests, each with its answer. Any may be lost.
// Owned by: nobody, values. Any thread.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/blob_hash.h"
#include "base/ids.h"
#include "base/payload.h"

namespace parley::blobs {

// Pairs an answer with its request. Counted from a random number: what an earlier process asked is not taken
// for this one's.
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
  base::Payload data;  // empty: the sender has no good copy
  bool operator==(const Given&) const = default;
};

// Asks for a round (a scan of the whole store), unless one was begun for this position or a later one.
struct Check {
  base::Position position;
  bool reads_all = false;  // otherwise it is enough that a blob is there
  bool is_fresh = false;   // only a round that begins after this request first arrives will do
  bool operator==(const Check&) const = default;
};
inline constexpr std::size_t kMaxNotFound = 256;  // hashes in one Report
struct Report {
  bool is_finished = false;
  std::uint64_t blobs = 0;
  std::uint64_t mended = 0;
  std::uint64_t lacking = 0;
  // In the answer to a fresh check: the sender will not report ready until the round has finished.
  bool is_catching_up = false;
  // Of a finished round: lacking blobs that the sender asked the other nodes for, without success.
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

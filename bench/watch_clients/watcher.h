// A Watcher is the client's side of one account's watch. It checks the responses, and remembers the position
// from which to resume. The body of each message must begin with "SEQUENCE DESTINATION ". DESTINATION is the
// message's room or recipient. The messages to each destination are numbered 1, 2, 3 and so on, and SEQUENCE
// is that number. A watcher can thus detect a missing, repeated or misdirected message by itself. Not
// thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "bench/http2_client/http2_client.h"
#include "parley/v1/api.pb.h"

namespace parley::bench {

// The totals of all watchers.
struct WatchTally {
  std::size_t served = 0;  // The watches that are open and have received a response.
  std::uint64_t messages = 0;
  std::uint64_t heartbeats = 0;
  std::uint64_t missed = 0;
  std::uint64_t repeated = 0;
  std::uint64_t unexpected = 0;  // Resync notices, invalid responses and messages for another destination.
  std::chrono::steady_clock::time_point first_message_at;  // Set by the first message after it is cleared.
  std::chrono::steady_clock::time_point last_message_at;
  std::chrono::steady_clock::time_point last_served_at;
};

// Parses the responses of all watchers. Thousands of watchers receive the same bytes one after another. The
// parser therefore keeps its last result, and returns that result again if the next input is identical.
class ResponseParser {
 public:
  // Returns null if `bytes` is invalid. The result is valid until the next call.
  [[nodiscard]] const v1::WatchResponse* parse(std::string_view bytes);

 private:
  std::string bytes_;
  v1::WatchResponse response_;
  bool is_valid_ = true;
};

class Watcher final : public Http2Call {
 public:
  Watcher(const std::string& token, const std::string& destination, ResponseParser& parser, WatchTally& tally)
      : authorization_("Bearer " + token),
        destination_(" " + destination + " "),
        parser_(parser),
        tally_(tally) {}

  [[nodiscard]] const std::string& authorization() const { return authorization_; }
  // Returns the serialized request that starts or resumes the watch.
  [[nodiscard]] std::string request() const;
  void on_body(std::string_view bytes) override;
  void on_disconnected();

 private:
  void on_response(std::string_view bytes);
  void on_message(const v1::Message& message);

  const std::string authorization_;
  const std::string destination_;  // With a space on each side, as in a message.
  ResponseParser& parser_;
  WatchTally& tally_;
  std::string partial_envelope_;
  std::optional<std::uint64_t> position_;
  std::string cluster_id_;
  std::uint64_t last_sequence_ = 0;
  bool is_served_ = false;
};

}  // namespace parley::bench

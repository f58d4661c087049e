// Http2Connection: one connection of HTTP/2: nghttp2 has its frames, this has its socket, its streams and its
// time. What its queued tasks have to say leaves in one write. Private to gateway. Owned by: the
// gateway's list, and whatever waits for its socket. The gateway's thread alone.
#pragma once

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "gateway/client_connection.h"
#include "gateway/early_resets.h"
#include "gateway/http2_stream.h"
#include "gateway/send_progress.h"
#include "service/answer.h"

namespace parley::gateway {

class Http2Connection final : public ClientConnection, public std::enable_shared_from_this<Http2Connection> {
 public:
  Http2Connection(ConnectionHome& home, Accepted accepted);
  ~Http2Connection() override;
  Http2Connection(const Http2Connection&) = delete;
  Http2Connection& operator=(const Http2Connection&) = delete;

  // `first`: all that has come so far.
  void start(std::string_view first);

  // ClientConnection
  void close() override;
  void drain() override;
  [[nodiscard]] bool is_due(Time now) const override;
  void on_due(Time now) override;

  // For its streams.
  [[nodiscard]] bool is_operator() const { return accepted_.is_operator; }
  [[nodiscard]] std::string other_host() const { return accepted_.socket->other_host(); }
  [[nodiscard]] nghttp2_session* session() const { return session_.get(); }
  [[nodiscard]] ClientId client() const { return client_; }
  // Schedules a write behind the connection's other tasks in `lane`, so that their output leaves together.
  void touch(Lane lane = Lane::requests);
  // Schedules the data of a stream behind that of ordinary calls, whatever priority the client requested.
  enum class Bulk : std::uint8_t { large_response, download };
  void deprioritize(std::int32_t stream_id, Bulk kind);
  // When the data of any stream last advanced. A stream that waits behind other streams is not stalled.
  [[nodiscard]] Time data_moved_at() const { return data_moved_at_; }
  void on_data_moved(Time now) { data_moved_at_ = now; }

 private:
  struct Callbacks;  // from nghttp2
  struct EndSession {
    void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
  };

  void begin_session();
  void sample_progress(Time now);
  [[nodiscard]] bool is_unresponsive(Time now) const;
  // Processes the bytes, in several tasks if they take long, and then waits for more.
  void take_bytes(std::string_view bytes);
  void wait_readable();
  void on_readable();
  void flush(Lane lane);
  // Frames what may be sent, up to a bound. False: the session is broken.
  [[nodiscard]] bool frame();
  // False: the socket takes no more now, or has gone.
  [[nodiscard]] bool write_out();
  void end_if_over();

  ConnectionHome& home_;
  const ClientId client_ = home_.loop.new_client_id();
  Accepted accepted_;
  std::unique_ptr<nghttp2_session, EndSession> session_;  // none: closed
  EarlyResets early_resets_;
  std::unordered_map<std::int32_t, std::shared_ptr<Http2Stream>> streams_;
  std::string out_;  // framed; a part of it may be written
  std::size_t written_bytes_ = 0;
  service::AnswerCharge out_charge_;  // while the socket takes nothing
  std::array<bool, 2> is_touched_{};  // by lane
  bool is_waiting_writable_ = false;
  bool is_lingering_ = false;  // all is said; the client may read it before the connection ends
  bool has_client_settings_ = false;
  SendProgress progress_;
  Time data_moved_at_;
  Time backlog_read_by_;  // The client has until then to read the backlog that its kernel acknowledged.
  Time heard_at_;
  std::optional<Time> pinged_at_;       // and nothing was heard since
  std::optional<Time> stuck_at_;        // while the socket takes nothing, or the client does not leave
  std::optional<Time> last_stream_at_;  // of two words that no stream may follow, the second is said then
};

}  // namespace parley::gateway

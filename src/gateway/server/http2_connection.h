// Http2Connection serves one HTTP/2 connection. nghttp2 parses and builds the frames. This class owns the
// socket, the streams and the timeouts, and announces the HTTP/2 settings, including the limit on concurrent
// streams. Work for the connection runs as tasks in the EventLoop's queues. If several such tasks are queued,
// their output is collected and written together.
//
// The Listener, queued tasks and pending waits on the socket own this object through shared pointers.
// Used only on the network thread.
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

#include "gateway/http/idle_stream_reset_filter.h"
#include "gateway/net/send_progress.h"
#include "gateway/server/client_connection.h"
#include "gateway/server/http2_stream.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class Http2Connection final : public ClientConnection, public std::enable_shared_from_this<Http2Connection> {
 public:
  Http2Connection(ConnectionContext& context, AcceptedSocket accepted);
  ~Http2Connection() override;
  Http2Connection(const Http2Connection&) = delete;
  Http2Connection& operator=(const Http2Connection&) = delete;

  // `first_bytes` holds all input that has been read from the socket so far, including the preface.
  void start(std::string_view first_bytes);

  // These methods implement ClientConnection.
  void close() override;
  void drain() override;
  [[nodiscard]] bool is_timer_due(Time now) const override;
  void on_timer(Time now) override;

  // The remaining public methods are for the connection's streams.
  [[nodiscard]] bool is_operator() const { return accepted_.is_operator; }
  [[nodiscard]] std::string remote_host() const { return accepted_.socket->remote_host(); }
  [[nodiscard]] nghttp2_session* session() const { return session_.get(); }
  [[nodiscard]] ClientId client() const { return client_; }
  // Schedules a write after the connection's queued tasks of `task_kind`, so that their output shares one
  // write.
  void schedule_flush(TaskKind task_kind = TaskKind::requests);
  // Writes the pending output to the socket. If this connection has more tasks of TaskKind::streams queued,
  // schedules one write after those tasks instead. A write may close the connection and its streams.
  // Http2Stream::wake() calls this method when a stream has new messages in its outbox or has ended.
  void flush_after_wake();
  enum class BulkKind : std::uint8_t { large_response, download };
  // Lowers a stream's priority, so that the data of ordinary calls is sent first. Ignores the priority that
  // the client requested.
  void deprioritize(std::int32_t stream_id, BulkKind kind);
  // Returns the last time at which any of the connection's streams made progress with its data. The check for
  // a stalled stream uses this time, so that a stream which merely waits behind other streams does not count
  // as stalled.
  [[nodiscard]] Time last_data_progress_at() const { return last_data_progress_at_; }
  void on_data_progress(Time now) { last_data_progress_at_ = now; }

 private:
  struct Callbacks;  // The callbacks that nghttp2 calls.
  struct SessionDeleter {
    void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
  };

  void begin_session();
  void sample_progress(Time now);
  [[nodiscard]] bool is_unresponsive(Time now) const;
  // Processes `bytes`, and then waits for more input. If processing takes too long, the remaining bytes are
  // left to a later task of the event loop.
  void process_input(std::string_view bytes);
  void wait_readable();
  void on_readable();
  void flush(TaskKind task_kind);
  // Appends nghttp2's pending frames to `out_`, up to a size limit. Returns false if the session has failed.
  [[nodiscard]] bool serialize_frames();
  // Writes `out_` to the socket. Returns false if the socket is full or the connection has closed.
  [[nodiscard]] bool write_output();
  void borrow_output_buffer();
  void return_output_buffer();
  void linger_if_finished();

  ConnectionContext& context_;
  const ClientId client_ = context_.loop.new_client_id();
  AcceptedSocket accepted_;
  std::unique_ptr<nghttp2_session, SessionDeleter> session_;  // Null once closed.
  IdleStreamResetFilter reset_filter_;
  std::unordered_map<std::int32_t, std::shared_ptr<Http2Stream>> streams_;
  std::string out_;  // Serialized frames. The first `written_bytes_` have been written.
  std::size_t written_bytes_ = 0;
  service::ResponseCharge out_charge_;  // Charges `out_` to the response budget while the socket is full.
  std::array<bool, 2> is_flush_scheduled_{};  // Indexed by TaskKind.
  bool is_waiting_writable_ = false;
  // True once the HTTP/2 session is over. The socket then stays open only so that the client can read the
  // output that has already been written.
  bool is_lingering_ = false;
  bool has_client_settings_ = false;
  SendProgress progress_;
  Time last_data_progress_at_;
  Time backlog_deadline_;  // A late PING reply is tolerated until this time. See sample_progress().
  Time last_input_at_;
  std::optional<Time> pinged_at_;  // The time of the last PING, if no input has arrived since.
  // The deadline for closing the connection. It is set if the socket's send buffer is full or if
  // is_lingering_ is true.
  std::optional<Time> close_at_;
  // When to send the second of the two GOAWAY frames of a graceful shutdown. See drain().
  std::optional<Time> final_goaway_at_;
};

}  // namespace parley::gateway

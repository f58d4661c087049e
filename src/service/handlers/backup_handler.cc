// The handler of Backup, which streams a backup to the caller. Only the operator may call it.
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "service/common_errors.h"
#include "service/handlers.h"

namespace parley::service {
namespace {

// Sets `is_open` to false when a stream is closed, for example because the client has disconnected. The
// stream holds this object as its subscription, and destroys the object when the stream is closed.
class OpenStreamMarker final : public node::Subscription {
 public:
  explicit OpenStreamMarker(std::shared_ptr<std::atomic<bool>> is_open) : is_open_(std::move(is_open)) {}
  ~OpenStreamMarker() override { *is_open_ = false; }
  OpenStreamMarker(const OpenStreamMarker&) = delete;
  OpenStreamMarker& operator=(const OpenStreamMarker&) = delete;

 private:
  std::shared_ptr<std::atomic<bool>> is_open_;
};

class BackupStream final : public node::BackupSink {
 public:
  explicit BackupStream(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {
    stream_->hold_subscription(std::make_unique<OpenStreamMarker>(is_open_));
  }
  [[nodiscard]] bool is_backlogged() override { return stream_->waiting_messages() >= kMaxQueuedPieces; }
  [[nodiscard]] bool on_piece(std::string bytes, base::Position position, bool is_stale) override {
    // The node passes empty `bytes` to ask whether the client is still connected. Nothing is sent then.
    if (bytes.empty()) {
      return *is_open_;
    }
    v1::BackupResponse response;
    response.set_position(position.value());
    response.set_data(std::move(bytes));
    response.set_stale(is_stale);
    return stream_->send(response.SerializeAsString());
  }
  void on_end(const base::Result<void>& end) override {
    stream_->finish(end ? base::Error{.code = base::Code::ok} : end.error());
  }

 private:
  static constexpr std::size_t kMaxQueuedPieces = 4;
  std::shared_ptr<Stream> stream_;
  const std::shared_ptr<std::atomic<bool>> is_open_ = std::make_shared<std::atomic<bool>>(true);
};

}  // namespace

void backup(const std::shared_ptr<Stream>& stream, const v1::BackupRequest&) {
  if (stream->is_operator()) {
    stream->service().node.back_up(std::make_shared<BackupStream>(stream));
  } else {
    stream->finish(admin_only("Backup"));
  }
}

}  // namespace parley::service

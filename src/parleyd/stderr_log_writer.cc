#include "parleyd/stderr_log_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <utility>
#include <vector>

#include "node/util/thread_name.h"

namespace parley::parleyd {
namespace {

// A batch of lines in one buffer. The buffer is reused, so that a flood of lines causes no allocations.
struct Lines {
  std::string text;
  std::vector<std::size_t> ends;  // The offset in `text` at which each line ends.
  std::uint64_t lost = 0;         // How many lines were dropped after the last one in `text`.

  [[nodiscard]] bool is_empty() const { return ends.empty() && lost == 0; }
  void clear() {
    text.clear();
    ends.clear();
    lost = 0;
  }
};

// Writes all of `text`, waiting as long as necessary. Returns false on a write error.
bool write_all(int file, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {  // Another user of the descriptor has made it non-blocking.
      pollfd waited{.fd = file, .events = POLLOUT, .revents = 0};
      ::poll(&waited, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace

// The state that the writer thread uses. The thread shares ownership, because it may outlive the
// StderrLogWriter.
class LogWriter::Queue {
 public:
  explicit Queue(LogWriterOptions options)
      : options_(std::move(options)), file_(::fcntl(options_.file, F_DUPFD_CLOEXEC, 0)) {}
  ~Queue() { ::close(file_); }
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  void push(std::string_view line);
  [[nodiscard]] bool wait_until_written(std::chrono::milliseconds limit);
  [[nodiscard]] bool end(std::chrono::milliseconds limit);
  // The writer thread's main loop. Returns once stop() has been called and all lines are written.
  void run();

 private:
  [[nodiscard]] bool has_room(std::size_t bytes) const;
  [[nodiscard]] bool take();
  void write_taken();
  void write(std::string_view line);
  void tell_lost();

  const LogWriterOptions options_;
  const int file_;
  std::mutex mutex_;
  std::condition_variable pushed_;   // Signalled by push() and stop().
  std::condition_variable written_;  // Signalled when no lines are left to write.
  Lines waiting_;
  // The lines being written. The writer thread changes them under the mutex, but reads them without it.
  Lines taken_;
  bool is_writing_ = false;
  bool ended_ = false;
  bool finished_ = false;
  std::uint64_t untold_ = 0;  // Dropped lines not yet reported. Used only by the writer thread.
};

bool LogWriter::Queue::has_room(std::size_t bytes) const {
  return taken_.ends.size() + waiting_.ends.size() < options_.max_lines &&
         taken_.text.size() + waiting_.text.size() + bytes <= options_.max_bytes;
}

void LogWriter::Queue::push(std::string_view line) {
  {
    const std::scoped_lock lock(mutex_);
    if (ended_) {
      return;
    }
    // After one line is dropped, later lines are dropped too until the writer thread takes this batch. The
    // gap is then contiguous, and its report appears at the right point in the output.
    if (waiting_.lost > 0 || !has_room(line.size())) {
      ++waiting_.lost;
    } else {
      waiting_.text += line;
      waiting_.ends.push_back(waiting_.text.size());
    }
  }
  pushed_.notify_one();
}

bool LogWriter::Queue::wait_until_written(std::chrono::milliseconds limit) {
  std::unique_lock lock(mutex_);
  return written_.wait_for(lock, limit, [this] { return waiting_.is_empty() && !is_writing_; });
}

bool LogWriter::Queue::end(std::chrono::milliseconds limit) {
  std::unique_lock lock(mutex_);
  ended_ = true;
  pushed_.notify_one();
  return written_.wait_for(lock, limit, [this] { return finished_; });
}

bool LogWriter::Queue::take() {
  std::unique_lock lock(mutex_);
  taken_.clear();
  is_writing_ = false;
  if (waiting_.is_empty()) {
    written_.notify_all();
  }
  pushed_.wait(lock, [this] { return ended_ || !waiting_.is_empty(); });
  if (waiting_.is_empty()) {
    finished_ = true;
    written_.notify_all();
    return false;
  }
  std::swap(taken_, waiting_);
  is_writing_ = true;
  return true;
}

void LogWriter::Queue::tell_lost() {
  if (untold_ > 0 && write_all(file_, options_.lost_line(untold_))) {
    untold_ = 0;
  }
}

void LogWriter::Queue::write(std::string_view line) {
  tell_lost();
  if (!write_all(file_, line)) {
    ++untold_;
  }
}

// Writes each line with its own system call, so that other output to the same file cannot land inside a line.
void LogWriter::Queue::write_taken() {
  const std::string_view text = taken_.text;
  std::size_t begin = 0;
  for (const std::size_t end : taken_.ends) {
    write(text.substr(begin, end - begin));
    begin = end;
  }
  untold_ += taken_.lost;
  tell_lost();
}

void LogWriter::Queue::run() {
  while (take()) {
    write_taken();
  }
}

LogWriter::LogWriter(LogWriterOptions options)
    : queue_(std::make_shared<Queue>(std::move(options))), thread_([queue = queue_] {
        node::name_this_thread("log writer");
        queue->run();
      }) {}

LogWriter::~LogWriter() { end(std::chrono::milliseconds(0)); }

void LogWriter::push(std::string_view line) { queue_->push(line); }

bool LogWriter::wait_until_written(std::chrono::milliseconds limit) {
  return queue_->wait_until_written(limit);
}

bool LogWriter::end(std::chrono::milliseconds limit) {
  const bool finished = queue_->end(limit);
  if (!thread_.joinable()) {
    return finished;
  }
  if (finished) {
    thread_.join();
  } else {
    thread_.detach();
  }
  return finished;
}

}  // namespace parley::parleyd

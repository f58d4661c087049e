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

// A batch of lines in one buffer. The buffer is reused, so that a flood of lines causes few allocations.
struct Lines {
  std::string text;
  std::vector<std::size_t> ends;  // The offset in `text` at which each line ends.
  std::uint64_t dropped = 0;      // How many lines were dropped after the last one in `text`.

  [[nodiscard]] bool is_empty() const { return ends.empty() && dropped == 0; }
  void clear() {
    text.clear();
    ends.clear();
    dropped = 0;
  }
};

// Writes all of `text`, waiting as long as necessary. Returns false on a write error.
bool write_all(int file, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {  // Another user of the descriptor has made it non-blocking.
      pollfd poll_entry{.fd = file, .events = POLLOUT, .revents = 0};
      ::poll(&poll_entry, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace

// The state that the writer thread uses. The thread and the StderrLogWriter own this state together, because
// the thread may outlive the StderrLogWriter.
class StderrLogWriter::Queue {
 public:
  explicit Queue(StderrLogWriterOptions options)
      : options_(std::move(options)), file_(::fcntl(options_.file, F_DUPFD_CLOEXEC, 0)) {}
  ~Queue() { ::close(file_); }
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  void push(std::string_view line);
  [[nodiscard]] bool wait_until_written(std::chrono::milliseconds timeout);
  [[nodiscard]] bool stop(std::chrono::milliseconds timeout);
  // The writer thread's main loop. Returns once stop() has been called and all lines are written.
  void run();

 private:
  [[nodiscard]] bool has_capacity(std::size_t bytes) const;
  [[nodiscard]] bool take_batch();
  void write_batch();
  void write(std::string_view line);
  void report_drops();

  const StderrLogWriterOptions options_;
  const int file_;
  std::mutex mutex_;
  std::condition_variable pushed_;   // Signalled by push() and stop().
  std::condition_variable written_;  // Signalled when no lines are left to write.
  Lines waiting_;
  // The lines being written. Only the writer thread changes them, and it holds the mutex to do so. That
  // thread can therefore read them without the mutex.
  Lines batch_;
  bool is_writing_ = false;
  bool stopping_ = false;
  bool finished_ = false;
  std::uint64_t unreported_drops_ = 0;  // Dropped lines not yet reported. Used only by the writer thread.
};

bool StderrLogWriter::Queue::has_capacity(std::size_t bytes) const {
  return batch_.ends.size() + waiting_.ends.size() < options_.max_lines &&
         batch_.text.size() + waiting_.text.size() + bytes <= options_.max_bytes;
}

void StderrLogWriter::Queue::push(std::string_view line) {
  {
    const std::scoped_lock lock(mutex_);
    if (stopping_) {
      return;
    }
    // After one line is dropped, later lines are dropped too until the writer thread takes the lines in
    // `waiting_`. All dropped lines thus come after the last line in `waiting_`. The writer thread reports
    // the number of dropped lines after that line, which is exactly where they are missing from the output.
    if (waiting_.dropped > 0 || !has_capacity(line.size())) {
      ++waiting_.dropped;
    } else {
      waiting_.text += line;
      waiting_.ends.push_back(waiting_.text.size());
    }
  }
  pushed_.notify_one();
}

bool StderrLogWriter::Queue::wait_until_written(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  return written_.wait_for(lock, timeout, [this] { return waiting_.is_empty() && !is_writing_; });
}

bool StderrLogWriter::Queue::stop(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  pushed_.notify_one();
  return written_.wait_for(lock, timeout, [this] { return finished_; });
}

bool StderrLogWriter::Queue::take_batch() {
  std::unique_lock lock(mutex_);
  batch_.clear();
  is_writing_ = false;
  if (waiting_.is_empty()) {
    written_.notify_all();
  }
  pushed_.wait(lock, [this] { return stopping_ || !waiting_.is_empty(); });
  if (waiting_.is_empty()) {
    finished_ = true;
    written_.notify_all();
    return false;
  }
  std::swap(batch_, waiting_);
  is_writing_ = true;
  return true;
}

void StderrLogWriter::Queue::report_drops() {
  if (unreported_drops_ > 0 && write_all(file_, options_.format_dropped_line(unreported_drops_))) {
    unreported_drops_ = 0;
  }
}

void StderrLogWriter::Queue::write(std::string_view line) {
  report_drops();
  if (!write_all(file_, line)) {
    ++unreported_drops_;
  }
}

// Writes each line with its own system call, so that other output to the same file normally lands between
// lines.
void StderrLogWriter::Queue::write_batch() {
  const std::string_view text = batch_.text;
  std::size_t begin = 0;
  for (const std::size_t stop : batch_.ends) {
    write(text.substr(begin, stop - begin));
    begin = stop;
  }
  unreported_drops_ += batch_.dropped;
  report_drops();
}

void StderrLogWriter::Queue::run() {
  while (take_batch()) {
    write_batch();
  }
}

StderrLogWriter::StderrLogWriter(StderrLogWriterOptions options)
    : queue_(std::make_shared<Queue>(std::move(options))), thread_([queue = queue_] {
        node::set_thread_name("log writer");
        queue->run();
      }) {}

StderrLogWriter::~StderrLogWriter() { stop(std::chrono::milliseconds(0)); }

void StderrLogWriter::push(std::string_view line) { queue_->push(line); }

bool StderrLogWriter::wait_until_written(std::chrono::milliseconds timeout) {
  return queue_->wait_until_written(timeout);
}

bool StderrLogWriter::stop(std::chrono::milliseconds timeout) {
  const bool finished = queue_->stop(timeout);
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

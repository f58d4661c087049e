// SharedFrameBuffer lets many nghttp2 server sessions build their frames in one buffer. Each session would
// otherwise keep a buffer of 16 KiB for its whole life, which is more than all its other memory together.
//
// nghttp2 has no option for this, so the class supplies the sessions' allocator. While a session is being
// created, it makes exactly one allocation with the size of a frame buffer. For that allocation, the
// allocator returns the shared buffer. Sharing is safe because nghttp2_session_mem_send() builds a frame and
// returns all of it in the same call, and never reads those bytes again. The further frames of a long header
// block get buffers of their own.
//
// The caller must copy the result of nghttp2_session_mem_send() before it calls that function for another
// session, and must not use nghttp2_session_send(), which can leave part of a frame in the buffer. This
// object must outlive its sessions, and all of them must be used on one thread.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdlib>
#include <utility>
#include <vector>

#include "base/ensure.h"

namespace parley::gateway {

class SharedFrameBuffer {
 public:
  SharedFrameBuffer() = default;
  SharedFrameBuffer(const SharedFrameBuffer&) = delete;
  SharedFrameBuffer& operator=(const SharedFrameBuffer&) = delete;

  // Like nghttp2_session_server_new2(), but the session uses the shared buffer.
  [[nodiscard]] nghttp2_session* new_server_session(const nghttp2_session_callbacks* callbacks, void* user,
                                                    const nghttp2_option* options) {
    nghttp2_mem allocator{.mem_user_data = this,
                          .malloc = allocate,
                          .free = release,
                          .calloc = allocate_zeroed,
                          .realloc = reallocate};
    nghttp2_session* session = nullptr;
    is_offered_ = true;
    nghttp2_session_server_new3(&session, callbacks, user, options, &allocator);
    is_offered_ = false;
    return session;
  }

 private:
  // The size of nghttp2's frame buffer: a frame header, the padding length byte, and the largest payload.
  // If a version of nghttp2 asks for another size, each session gets its own buffer.
  static constexpr std::size_t kBufferBytes = 9 + 1 + 16'384;

  static SharedFrameBuffer& from(void* self) { return *static_cast<SharedFrameBuffer*>(self); }

  // NOLINTBEGIN(cppcoreguidelines-no-malloc): nghttp2 needs the allocation functions of C
  static void* allocate(std::size_t size_bytes, void* /*self*/) { return std::malloc(size_bytes); }
  static void release(void* memory, void* self) {
    if (memory != from(self).buffer_.data()) {
      std::free(memory);
    }
  }
  static void* allocate_zeroed(std::size_t count, std::size_t size_bytes, void* /*self*/) {
    return std::calloc(count, size_bytes);
  }
  // nghttp2 allocates its buffers by reallocating a null pointer.
  static void* reallocate(void* memory, std::size_t size_bytes, void* self) {
    if (memory == nullptr && size_bytes == kBufferBytes && std::exchange(from(self).is_offered_, false)) {
      return from(self).buffer_.data();
    }
    base::ensure(memory != from(self).buffer_.data(), "nghttp2 must not resize its frame buffer");
    return std::realloc(memory, size_bytes);
  }
  // NOLINTEND(cppcoreguidelines-no-malloc)

  std::vector<char> buffer_ = std::vector<char>(kBufferBytes);
  bool is_offered_ = false;  // True while a new session has not taken the buffer yet.
};

}  // namespace parley::gateway

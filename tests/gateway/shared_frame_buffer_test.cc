// Tests that nghttp2 sessions which share a frame buffer send the same bytes as sessions with their own. This
// guards what SharedFrameBuffer assumes about the installed version of nghttp2.
#include "gateway/http/shared_frame_buffer.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/http/http2_field.h"

namespace parley::gateway {
namespace {

using namespace std::string_view_literals;

// The preface, empty SETTINGS, and a HEADERS frame that asks for "GET /" at the host "x" on stream 1.
constexpr std::string_view kClientBytes =
    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    "\0\0\0\4\0\0\0\0\0"
    "\0\0\6\1\5\0\0\0\1\x82\x86\x84\1\1x"sv;

// A server session whose response has a header and a body that each need several frames.
class RespondingSession {
 public:
  // If `shared` is null, the session has its own buffer. The header and the body consist of `letter`.
  RespondingSession(SharedFrameBuffer* shared, char letter) : body_(40'000, letter) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session* session = nullptr;
    if (shared != nullptr) {
      session = shared->new_server_session(callbacks, nullptr, nullptr);
    } else {
      nghttp2_session_server_new(&session, callbacks, nullptr);
    }
    session_.reset(session);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0);
    nghttp2_session_mem_recv(session, reinterpret_cast<const std::uint8_t*>(kClientBytes.data()),
                             kClientBytes.size());
    const std::array fields = {http2_field(":status", "200"), http2_field("x-long", body_)};
    const nghttp2_data_provider body{.source = {.ptr = &body_}, .read_callback = take_from_body};
    nghttp2_submit_response(session, 1, fields.data(), fields.size(), &body);
  }

  // Appends the next frame to sent(). Returns the address at which nghttp2 built it, or null if none is left.
  const std::uint8_t* send_frame() {
    const std::uint8_t* frame = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_.get(), &frame);
    if (size <= 0) {
      return nullptr;
    }
    sent_.append(reinterpret_cast<const char*>(frame), static_cast<std::size_t>(size));
    return frame;
  }
  [[nodiscard]] const std::string& sent() const { return sent_; }

 private:
  static ssize_t take_from_body(nghttp2_session* /*session*/, std::int32_t /*stream_id*/, std::uint8_t* into,
                                std::size_t capacity, std::uint32_t* flags, nghttp2_data_source* source,
                                void* /*user*/) {
    auto& body = *static_cast<std::string*>(source->ptr);
    const std::size_t size_bytes = body.copy(reinterpret_cast<char*>(into), capacity);
    if (body.erase(0, size_bytes).empty()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return static_cast<ssize_t>(size_bytes);
  }

  std::string body_;
  std::string sent_;
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
};

std::string bytes_sent_with_own_buffer(char letter) {
  RespondingSession session(nullptr, letter);
  while (session.send_frame() != nullptr) {
  }
  return session.sent();
}

TEST(SharedFrameBuffer, SessionsBuildTheirFramesAtOneAddress) {
  SharedFrameBuffer shared;
  RespondingSession first(&shared, 'a');
  RespondingSession second(&shared, 'b');
  const std::uint8_t* const address = first.send_frame();
  EXPECT_NE(address, nullptr);
  EXPECT_EQ(second.send_frame(), address);
}

TEST(SharedFrameBuffer, AlternatingSessionsSendTheirOwnBytes) {
  SharedFrameBuffer shared;
  RespondingSession first(&shared, 'a');
  RespondingSession second(&shared, 'b');
  for (bool has_more = true; has_more;) {
    has_more = first.send_frame() != nullptr;
    has_more = second.send_frame() != nullptr || has_more;
  }
  EXPECT_GT(first.sent().size(), 60'000);
  EXPECT_TRUE(first.sent() == bytes_sent_with_own_buffer('a'));
  EXPECT_TRUE(second.sent() == bytes_sent_with_own_buffer('b'));
}

}  // namespace
}  // namespace parley::gateway

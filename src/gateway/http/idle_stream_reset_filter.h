// IdleStreamResetFilter removes the RST_STREAM frames for idle streams from a client's HTTP/2 input. A
// client's stream is idle if its id is above the highest id that the client has opened. gRPC's core library
// resets an idle stream when a call is cancelled before its headers were sent. RFC 9113 (section 6.4) treats
// such a reset as a connection error, which would end all other calls on the connection. Http2Connection
// disables the filter unless the client's first SETTINGS frame shows that the client uses that library. Used
// only on the network thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace parley::gateway {

class IdleStreamResetFilter {
 public:
  // Passes `bytes` to `emit` in order, without the filtered frames. The start of an incomplete frame may be
  // held back until the next call.
  void filter(std::string_view bytes, const std::function<void(std::string_view)>& emit);
  // Passes all further frames through. `emit` may call this.
  void disable() { is_enabled_ = false; }

 private:
  std::string partial_frame_;  // An incomplete frame header, or an incomplete RST_STREAM frame.
  // The bytes of the current frame that have not arrived yet. Initially, those of the connection preface.
  std::size_t frame_remaining_bytes_ = 24;
  std::uint32_t highest_stream_id_ = 0;  // The highest stream id that the client has opened.
  bool is_enabled_ = true;
};

}  // namespace parley::gateway

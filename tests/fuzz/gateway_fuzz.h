// The fuzz targets for the bytes that a node receives on its ports.
#pragma once

#include <string_view>

namespace parley {

// Parses one HTTP/1 request, and then interprets it as a request for the web app, a download or an API call.
void fuzz_http(std::string_view bytes);

// Parses an API call. The input holds the path on its first line, the content type on its second, and then
// the body.
void fuzz_connect(std::string_view bytes);

// These two targets feed the input to a real connection: the first half as data that was already read, and
// the second half through a socket pair.
void fuzz_http2(std::string_view bytes);
void fuzz_peer_wire(std::string_view bytes);

}  // namespace parley

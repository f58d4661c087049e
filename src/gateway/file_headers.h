// What a GET of a file asks for, and the head of its answer: nothing that people send runs as a page of the
// chat. Private to gateway. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/types.h"
#include "gateway/http.h"

namespace parley::gateway {

inline constexpr std::string_view kFilesPrefix = "/files/";

struct FileAsked {
  chat::FileId id;  // none: the path names none
  std::string ticket;
  bool is_to_be_saved = false;
  std::string range;
  // The conditional headers of RFC 9110, section 13.1. A file has no modification date to compare with.
  std::optional<std::string> if_match;
  std::optional<std::string> if_none_match;
  std::optional<std::string> if_range;
};
// Of /files/ID, with or without /NAME behind it.
[[nodiscard]] FileAsked file_asked(const Request& request);

struct FileHead {
  Response response;  // with streamed_bytes
  std::uint64_t offset_bytes = 0;
};
[[nodiscard]] FileHead file_head(const FileAsked& asked, const chat::FileLabel& file);

}  // namespace parley::gateway

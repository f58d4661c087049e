#include "chat/sqlite/unallocated_space.h"

namespace parley::chat {
namespace {

// Offsets and page types are from the section "B-tree Pages" of SQLite's "Database File Format".
constexpr std::size_t kCellCountOffset = 3;
constexpr std::size_t kCellsBeginOffset = 5;
constexpr std::size_t kCellPointerBytes = 2;

// Returns the header size of a B-tree page. `page_type` is the page's first byte. Returns nullopt if the page
// is not a B-tree page. Also returns nullopt for the database's first page, which begins with the file header
// and holds only the schema.
std::optional<std::size_t> btree_header_bytes(char page_type) {
  switch (page_type) {
    case 2:  // An interior page of an index.
    case 5:  // An interior page of a table.
      return 12;
    case 10:  // A leaf of an index.
    case 13:  // A leaf of a table.
      return 8;
    default:
      return std::nullopt;
  }
}

std::size_t read_page_field(std::string_view page, std::size_t at) {
  return std::size_t{static_cast<unsigned char>(page[at])} << 8U | static_cast<unsigned char>(page[at + 1]);
}

// All bytes are zero if the first byte is zero and each byte equals the next one. starts_with() checks the
// second condition with memcmp(), which is much faster than a loop.
bool has_only_zeros(std::string_view bytes) {
  return bytes.empty() || (bytes.front() == '\0' && bytes.starts_with(bytes.substr(1)));
}

}  // namespace

std::optional<std::string> with_unallocated_space_cleared(std::string_view page) {
  const auto header_bytes = btree_header_bytes(page.front());
  if (!header_bytes) {
    return std::nullopt;
  }
  const std::size_t begin = *header_bytes + kCellPointerBytes * read_page_field(page, kCellCountOffset);
  const std::size_t end = read_page_field(page, kCellsBeginOffset);
  if (begin > end || end > page.size() || has_only_zeros(page.substr(begin, end - begin))) {
    return std::nullopt;
  }
  for (std::size_t pointer = *header_bytes; pointer < begin; pointer += kCellPointerBytes) {
    if (read_page_field(page, pointer) < end) {
      return std::nullopt;  // The header is damaged, and clearing would destroy a row.
    }
  }
  std::string cleared(page);
  cleared.replace(begin, end - begin, end - begin, '\0');
  return cleared;
}

}  // namespace parley::chat

// Clears the unallocated space of a SQLite b-tree page. That space lies between the page's cell pointers and
// its cells. When SQLite rebalances a tree, it leaves copies of the moved rows in that space, and
// secure_delete does not erase those copies when the rows are deleted later (docs/purging.md). Thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace parley::chat {

// Unallocated space may be cleared only in a database that has fewer pages than this (96 GiB).
//
// A b-tree page is recognized by its first byte, which is at least 2. Overflow and freelist pages begin with
// a four-byte big-endian page number. If that number is 2^25 or more, its first byte is also at least 2, and
// the page could be mistaken for a b-tree page. The limit is somewhat below 2^25, to leave a margin for the
// pages that exist only in SQLite's WAL.
inline constexpr std::size_t kMaxClearablePages = 3UL << 23U;

// Returns a copy of `page` with zeros in its unallocated space. Returns nullopt if that would change nothing,
// or if `page` is not a well-formed b-tree page. The database must have fewer than kMaxClearablePages pages,
// and must not use auto_vacuum, whose pointer map pages can also look like b-tree pages.
[[nodiscard]] std::optional<std::string> with_unallocated_space_cleared(std::string_view page);

}  // namespace parley::chat

// Reads a JSON file one *record* at a time, so that memory does not grow with the size of the file. A record
// is a JSON object. The file is either a JSON Lines file with one record on each line, or a single JSON array
// of records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "importer/archive/archive.h"
#include "importer/archive/record_fields.h"

namespace parley::importer {

// A Mattermost record holds a whole thread, so the limit is far above the size of a message.
inline constexpr std::size_t kMaxRecordBytes = 32'000'000;
inline constexpr std::size_t kMaxRecordDepth = 64;

using RecordVisitor = std::function<Status(const Json& record)>;

// Says whether a file without any JSON counts as damaged, or as a list of no records.
enum class EmptyFile : std::uint8_t { is_error, is_allowed };

// Calls `visit` for each record of the file at `path`, which the archive must contain. Stops at the first
// error, including one from `visit`, and returns that error prefixed with `path`. An error in the JSON or
// from `visit` also names the line.
[[nodiscard]] Status for_each_record(const Archive& archive, const std::string& path,
                                     const RecordVisitor& visit, EmptyFile empty_file = EmptyFile::is_error);
// Does the same for several files in order. For many small files, this is faster than one call for each.
[[nodiscard]] Status for_each_record_in_files(const Archive& archive, std::span<const std::string_view> paths,
                                              const RecordVisitor& visit);

}  // namespace parley::importer

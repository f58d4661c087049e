#include "importer/archive/json_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <future>
#include <utility>
#include <vector>

#include "base/text/format_size.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "webhooks/json_escapes.h"

namespace parley::importer {
namespace {

// Returns the JSON library's explanation of a syntax error, without two of its parts:
// - The line and column. They count from the start of the record, so they would not match the file.
// - The quoted input, which may contain an access token.
std::string_view syntax_error_cause(std::string_view what) {
  what = what.substr(0, what.find("; last read"));
  return what.substr(what.find(": ") + 2);
}

struct ParsedRecord {
  Json json;
  std::int64_t line = 0;
};

// Finds the start and the end of each record by counting brackets, and leaves the parsing of a record to the
// JSON library. The size and the depth of a record are thus checked before the library allocates anything.
class RecordSplitter {
 public:
  explicit RecordSplitter(EmptyFile empty_file) : empty_file_(empty_file) {}

  Status feed(std::string_view bytes) {
    while (!bytes.empty()) {
      if (Status fed = record_.empty() ? take_between_records(bytes) : take_within_record(bytes); !fed) {
        return fed;
      }
    }
    return {};
  }

  Status finish() {
    if (!record_.empty()) {
      // Parse the incomplete record anyway, so that the error names the line with the missing bracket or
      // quote.
      return parse_record();
    }
    if (layout_ == Layout::unknown && empty_file_ == EmptyFile::is_error) {
      return std::unexpected("the file is empty");
    }
    return layout_ == Layout::in_array ? Status(std::unexpected(kTruncated)) : Status();
  }

  // Returns the records that have been completed since the last call.
  [[nodiscard]] std::vector<ParsedRecord> take_records() { return std::exchange(parsed_, {}); }

  // After an error, returns the line to which the error refers.
  [[nodiscard]] std::int64_t line() const { return line_; }

 private:
  enum class Layout : std::uint8_t { unknown, json_lines, in_array, after_array };
  static constexpr const char* kTruncated = "the file ends in the middle of its JSON, so it is incomplete";

  Status take_between_records(std::string_view& bytes) {
    const char c = bytes.front();
    // Exporters that are written in Go encode an empty list as null.
    if (constexpr std::string_view kNull = "null"; layout_ == Layout::unknown && bytes.starts_with(kNull)) {
      layout_ = Layout::after_array;
      bytes.remove_prefix(kNull.size());
      return {};
    }
    bytes.remove_prefix(1);
    if (c == '{' && layout_ != Layout::after_array) {
      layout_ = layout_ == Layout::unknown ? Layout::json_lines : layout_;
      record_ = "{";
      depth_ = 1;
    } else if (c == '[' && layout_ == Layout::unknown) {
      layout_ = Layout::in_array;
    } else if (c == ']' && layout_ == Layout::in_array) {
      layout_ = Layout::after_array;
    } else if (c == '\n') {
      ++line_;
    } else if (!std::string_view(" \t\r,").contains(c)) {
      return std::unexpected(fmt::format("the JSON is malformed: expected {}, but found '{}'",
                                         layout_ == Layout::after_array ? "the end of the file" : "an object",
                                         c));
    }
    return {};
  }

  Status take_within_record(std::string_view& bytes) {
    std::size_t taken = 0;
    for (; taken < bytes.size() && depth_ > 0 && depth_ <= kMaxRecordDepth; ++taken) {
      const char c = bytes[taken];
      if (is_in_string_) {
        is_in_string_ = is_escaped_ || c != '"';
        is_escaped_ = !is_escaped_ && c == '\\';
      } else if (c == '"') {
        is_in_string_ = true;
      } else if (c == '{' || c == '[') {
        ++depth_;
      } else if (c == '}' || c == ']') {
        --depth_;
      }
    }
    record_ += bytes.substr(0, taken);
    bytes.remove_prefix(taken);
    if (depth_ > kMaxRecordDepth) {
      return std::unexpected(fmt::format("the JSON is nested more than {} levels deep", kMaxRecordDepth));
    }
    if (record_.size() > kMaxRecordBytes) {
      return std::unexpected(
          fmt::format("the JSON object that starts here does not end within the limit of {}",
                      base::format_size(kMaxRecordBytes)));
    }
    return depth_ == 0 ? parse_record() : Status();
  }

  Status parse_record() {
    webhooks::replace_unpaired_surrogates(record_);
    try {
      parsed_.push_back({.json = Json::parse(record_), .line = line_});
    } catch (const Json::parse_error& error) {
      line_ += std::ranges::count(std::string_view(record_).substr(0, error.byte - 1), '\n');
      if (error.byte > record_.size()) {
        return std::unexpected(kTruncated);
      }
      return std::unexpected(base::is_utf8(record_)
                                 ? fmt::format("the JSON is malformed: {}", syntax_error_cause(error.what()))
                                 : "the text is not valid UTF-8; save the file as UTF-8");
    } catch (const Json::out_of_range&) {
      return std::unexpected("the JSON contains a number that is too large");
    }
    line_ += std::ranges::count(record_, '\n');
    record_.clear();
    return {};
  }

  const EmptyFile empty_file_;
  std::vector<ParsedRecord> parsed_;
  Layout layout_ = Layout::unknown;
  std::int64_t line_ = 1;  // While a record is being read, this is the line on which it starts.
  std::string record_;     // The text of the current record so far. It is empty between records.
  std::size_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
};

// Reads files in pieces. While the calling thread visits the records of one piece, a second thread parses
// the next piece, which may belong to the next file. Only the calling thread uses the archive and the
// visitor.
class RecordReader {
 public:
  RecordReader(const Archive& archive, const RecordVisitor& visit) : archive_(archive), visit_(visit) {}

  Status read_all(std::span<const std::string_view> paths, EmptyFile empty_file) {
    Status done;
    for (std::size_t index = 0; done && index < paths.size(); ++index) {
      done = read_file(std::string(paths[index]), empty_file);
    }
    // The last piece that was parsed has not been visited yet. If reading failed, the records of that piece
    // come earlier in the input than the failure. An error from visiting them therefore takes precedence over
    // the error in `done`.
    const Status visited = visit_all(unvisited_);
    return visited ? done : visited;
  }

 private:
  struct Piece {
    std::string path;
    std::vector<ParsedRecord> records;
  };

  Status read_file(const std::string& path, EmptyFile empty_file) {
    auto read = archive_.entries().at(path).open();
    if (!read) {
      return std::unexpected(fmt::format("{}: {}", path, read.error()));
    }
    RecordSplitter splitter(empty_file);
    for (bool is_start = true;; is_start = false) {
      const auto count = (*read)(buffer_);
      if (!count) {
        return std::unexpected(fmt::format("{}: {}", path, count.error()));
      }
      if (*count == 0) {
        return with_location(splitter.finish(), path, splitter);
      }
      std::string_view bytes(buffer_.data(), *count);
      if (is_start && (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff"))) {
        return std::unexpected(fmt::format("{}: the file is encoded as UTF-16; save it as UTF-8", path));
      }
      if (is_start && bytes.starts_with(base::kByteOrderMark)) {
        bytes.remove_prefix(base::kByteOrderMark.size());
      }
      if (Status done = parse_while_visiting(bytes, path, splitter); !done) {
        return done;
      }
    }
  }

  Status parse_while_visiting(std::string_view bytes, const std::string& path, RecordSplitter& splitter) {
    // With only a few records to visit, parse on this thread to avoid the cost of starting another.
    constexpr std::size_t kMinRecordsForThread = 8;
    Piece previous = std::exchange(unvisited_, {});
    const auto policy =
        previous.records.size() < kMinRecordsForThread ? std::launch::deferred : std::launch::async;
    auto parsing = std::async(policy, [&] {
      visited_records_.clear();
      return splitter.feed(bytes);
    });
    Status visited = visit_all(previous);
    const Status parsed = parsing.get();
    if (!visited) {
      return visited;
    }
    visited_records_ = std::move(previous.records);
    unvisited_ = {.path = path, .records = splitter.take_records()};
    return with_location(parsed, path, splitter);
  }

  [[nodiscard]] Status visit_all(const Piece& piece) const {
    for (const ParsedRecord& record : piece.records) {
      if (const Status visited = visit_(record.json); !visited) {
        return error_at(piece.path, record.line, visited.error());
      }
    }
    return {};
  }

  [[nodiscard]] Status with_location(const Status& parsed, const std::string& path,
                                     const RecordSplitter& splitter) const {
    return parsed ? parsed : error_at(path, splitter.line(), parsed.error());
  }

  [[nodiscard]] Status error_at(const std::string& path, std::int64_t line, const std::string& cause) const {
    // Damage in a zip file can show as malformed JSON before the checksum is compared at the file's end. So
    // if the file is small enough to read quickly, verify it, and report any damage instead of `cause`.
    const Status intact =
        archive_.entries().at(path).size_bytes <= kMaxRecordBytes ? archive_.verify(path) : Status();
    return std::unexpected(intact ? fmt::format("{}, line {}: {}", path, line, cause) : intact.error());
  }

  const Archive& archive_;
  const RecordVisitor& visit_;
  std::string buffer_ = std::string(kReadBufferBytes, '\0');
  Piece unvisited_;
  // These records are kept only so that the parsing thread does the work of freeing them.
  std::vector<ParsedRecord> visited_records_;
};

}  // namespace

Status for_each_record(const Archive& archive, const std::string& path, const RecordVisitor& visit,
                       EmptyFile empty_file) {
  return RecordReader(archive, visit).read_all(std::array{std::string_view(path)}, empty_file);
}

Status for_each_record_in_files(const Archive& archive, std::span<const std::string_view> paths,
                                const RecordVisitor& visit) {
  return RecordReader(archive, visit).read_all(paths, EmptyFile::is_error);
}

}  // namespace parley::importer

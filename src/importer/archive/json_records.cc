#include "importer/archive/json_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <future>
#include <utility>
#include <vector>

#include "base/text/format_size.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"

namespace parley::importer {
namespace {

// JSON writes an emoji as two escapes, such as \ud83d\ude00. A program that truncates text can leave only one
// of them, which the JSON library rejects. This function replaces such an escape with U+FFFD.
void replace_unpaired_surrogates(std::string& json) {
  constexpr std::size_t kEscapeBytes = 6;
  constexpr unsigned kHighSurrogates = 0xd800;
  constexpr unsigned kLowSurrogates = 0xdc00;
  const auto has_escape_in = [&json](unsigned surrogates, std::size_t at) {
    unsigned value = 0;
    if (at + kEscapeBytes <= json.size() && json.compare(at, 2, "\\u") == 0) {
      std::from_chars(&json[at + 2], &json[at + kEscapeBytes], value, 16);
    }
    return (value & 0xfc00U) == surrogates;
  };
  for (std::size_t at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2)) {
    if (has_escape_in(kHighSurrogates, at) && has_escape_in(kLowSurrogates, at + kEscapeBytes)) {
      at += kEscapeBytes;
    } else if (has_escape_in(kHighSurrogates, at) || has_escape_in(kLowSurrogates, at)) {
      json.replace(at, kEscapeBytes, "\\ufffd");
    }
  }
}

// Returns the JSON library's explanation without its position, which is relative to the record, and without
// the quoted input, which may contain an access token.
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
    replace_unpaired_surrogates(record_);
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

// Reads a file in pieces. While the calling thread visits the records of one piece, a second thread parses
// the next piece. Only the calling thread uses the archive and the visitor.
class RecordReader {
 public:
  RecordReader(const Archive& archive, const std::string& path, const RecordVisitor& visit,
               EmptyFile empty_file)
      : archive_(archive), path_(path), visit_(visit), splitter_(empty_file) {}

  Status feed(std::string_view bytes) {
    std::vector<ParsedRecord> records = splitter_.take_records();
    // With no records to visit meanwhile, parse on this thread. A small file thus starts no second thread.
    auto parsing = std::async(records.empty() ? std::launch::deferred : std::launch::async, [this, bytes] {
      visited_records_.clear();
      return splitter_.feed(bytes);
    });
    const Status visited = visit_all(records);
    const Status parsed = parsing.get();
    visited_records_ = std::move(records);
    return visited && !parsed ? end_with(parsed) : visited;
  }

  Status finish() { return end_with(splitter_.finish()); }

 private:
  // Visits the remaining records before it reports a parsing error, so that the first error in the file is
  // the one reported.
  Status end_with(const Status& parsed) {
    const Status visited = visit_all(splitter_.take_records());
    return visited && !parsed ? error_at(splitter_.line(), parsed.error()) : visited;
  }

  [[nodiscard]] Status visit_all(const std::vector<ParsedRecord>& records) const {
    for (const ParsedRecord& record : records) {
      if (const Status visited = visit_(record.json); !visited) {
        return error_at(record.line, visited.error());
      }
    }
    return {};
  }

  [[nodiscard]] Status error_at(std::int64_t line, const std::string& cause) const {
    // Damage in a zip file shows as malformed JSON before the checksum at the file's end is reached. Report
    // the damage in that case, if the file is small enough to check quickly.
    const Status intact =
        archive_.entries().at(path_).size_bytes <= kMaxRecordBytes ? archive_.verify(path_) : Status();
    return std::unexpected(intact ? fmt::format("{}, line {}: {}", path_, line, cause) : intact.error());
  }

  const Archive& archive_;
  const std::string& path_;
  const RecordVisitor& visit_;
  RecordSplitter splitter_;
  // The previous piece's records. They are kept so that the parsing thread does the work of freeing them.
  std::vector<ParsedRecord> visited_records_;
};

}  // namespace

Status for_each_record(const Archive& archive, const std::string& path, const RecordVisitor& visit,
                       EmptyFile empty_file) {
  auto read = archive.entries().at(path).open();
  if (!read) {
    return std::unexpected(fmt::format("{}: {}", path, read.error()));
  }
  RecordReader reader(archive, path, visit, empty_file);
  std::string buffer(kReadBufferBytes, '\0');
  for (bool is_start = true;; is_start = false) {
    const auto count = (*read)(buffer);
    if (!count) {
      return std::unexpected(fmt::format("{}: {}", path, count.error()));
    }
    if (*count == 0) {
      return reader.finish();
    }
    std::string_view bytes(buffer.data(), *count);
    if (is_start && (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff"))) {
      return std::unexpected(fmt::format("{}: the file is encoded as UTF-16; save it as UTF-8", path));
    }
    if (is_start && bytes.starts_with(base::kByteOrderMark)) {
      bytes.remove_prefix(base::kByteOrderMark.size());
    }
    if (Status fed = reader.feed(bytes); !fed) {
      return fed;
    }
  }
}

}  // namespace parley::importer

// Counts what an export contains, and formats those counts and the report for `parley import`. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "importer/read_export.h"

namespace parley::cli {

struct ImportCounts {
  explicit ImportCounts(const importer::Directory& directory);
  void add(const importer::Message& message);

  std::uint64_t people = 0;
  std::uint64_t disabled_people = 0;
  std::uint64_t bots = 0;
  std::uint64_t public_rooms = 0;
  std::uint64_t private_rooms = 0;
  std::uint64_t archived_rooms = 0;
  std::uint64_t groups = 0;
  std::uint64_t direct_conversations = 0;
  std::uint64_t messages = 0;  // Includes the replies.
  std::uint64_t replies = 0;
  std::uint64_t edited_messages = 0;
  std::uint64_t pins = 0;
  std::uint64_t reactions = 0;
  std::uint64_t files = 0;
  std::uint64_t files_to_download = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t largest_file_bytes = 0;
};

// Both results are safe to print on a terminal.
[[nodiscard]] std::string import_summary_text(importer::Format format, const ImportCounts& counts,
                                              const importer::Report& report);
[[nodiscard]] std::string import_summary_json(importer::Format format, const ImportCounts& counts,
                                              const importer::Report& report);

}  // namespace parley::cli

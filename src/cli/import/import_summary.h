// Formats the result of `parley import`. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "importer/model/counts.h"
#include "importer/read_export.h"

namespace parley::cli {

struct ImportSummary {
  importer::Format format{};
  std::string source;
  bool is_dry_run = false;
  bool has_node = false;  // False for a dry run that assumed an empty chat.
  importer::Counts counts;
  importer::Report report;
  std::vector<std::string> next_steps;  // What the operator should do now.
};

// Both results are safe to print on a terminal.
[[nodiscard]] std::string import_summary_text(const ImportSummary& summary);
[[nodiscard]] std::string import_summary_json(const ImportSummary& summary);

}  // namespace parley::cli

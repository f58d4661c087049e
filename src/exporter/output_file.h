// OutputFile writes a new file through a buffer. It does not sync the file, because ChatExport syncs all
// files of an export at once. Errors are messages for the operator. Not thread-safe.
#pragma once

#include <expected>
#include <fstream>
#include <string>
#include <string_view>

namespace parley::exporter {

template <class Value>
using Result = std::expected<Value, std::string>;
using Status = Result<void>;

class OutputFile {
 public:
  [[nodiscard]] static Result<OutputFile> create(std::string path);

  [[nodiscard]] Status write(std::string_view bytes);
  // Flushes and closes the file. The destructor does that too, but cannot report an error.
  [[nodiscard]] Status close();

 private:
  explicit OutputFile(std::string path);
  [[nodiscard]] Status check_stream() const;

  std::string path_;
  std::ofstream stream_;
};

[[nodiscard]] Status write_whole_file(std::string path, std::string_view bytes);
// Creates a folder that only its owner can open.
[[nodiscard]] Status make_private_folder(const std::string& path);

}  // namespace parley::exporter

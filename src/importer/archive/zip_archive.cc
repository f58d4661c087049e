#include "importer/archive/zip_archive.h"

#include <fmt/format.h>
#include <zip.h>

#include <memory>
#include <utility>

#include "base/text/format_size.h"

namespace parley::importer {
namespace {

// A file is refused if it is larger than kAlwaysUnpackedBytes and is also compressed by more than
// kMaxCompressionFactor. A small zip file could otherwise keep the importer busy for hours.
constexpr std::uint64_t kAlwaysUnpackedBytes = 100'000'000;
constexpr std::uint64_t kMaxCompressionFactor = 200;

using SharedZip = std::shared_ptr<zip_t>;

struct ZipEntryReader {
  SharedZip zip;  // Declared first, so that it outlives `file`.
  std::unique_ptr<zip_file_t, decltype(&zip_fclose)> file;
  std::uint64_t remaining_bytes = 0;

  Result<std::size_t> operator()(std::span<char> buffer) {
    const zip_int64_t count = zip_fread(file.get(), buffer.data(), buffer.size());
    if (count < 0 || std::cmp_greater(count, remaining_bytes)) {
      return std::unexpected(
          fmt::format("this entry of the zip file is damaged ({}); download the zip file again",
                      count < 0 ? zip_file_strerror(file.get()) : "wrong size"));
    }
    remaining_bytes -= static_cast<std::uint64_t>(count);
    return static_cast<std::size_t>(count);
  }
};

Result<ByteReader> open_zip_entry(const SharedZip& zip, const zip_stat_t& entry) {
  if (entry.encryption_method != ZIP_EM_NONE) {
    return std::unexpected(
        "the file is protected by a password; unpack the zip file and pass the folder instead");
  }
  if (entry.size > kAlwaysUnpackedBytes && entry.size / kMaxCompressionFactor > entry.comp_size) {
    return std::unexpected(fmt::format(
        "the file would unpack to {}, which is more than {} times its packed size; if that is correct, "
        "unpack the zip file and pass the folder instead",
        base::format_size(entry.size), kMaxCompressionFactor));
  }
  ZipEntryReader reader{zip, {zip_fopen_index(zip.get(), entry.index, 0), zip_fclose}, entry.size};
  if (!reader.file) {
    return std::unexpected(
        fmt::format("cannot unpack the file ({}); unpack the zip file and pass the folder instead",
                    zip_strerror(zip.get())));
  }
  return ByteReader(std::move(reader));
}

std::string describe_zip_error(int code) {
  // A zip file's list of contents is at its end. A truncated file lacks that list, so libzip does not
  // recognize it as a zip file at all.
  if (code == ZIP_ER_NOZIP || code == ZIP_ER_INCONS) {
    return "the zip file is incomplete or damaged; download it again";
  }
  zip_error_t error;
  zip_error_init_with_code(&error, code);
  std::string text = fmt::format("cannot open the zip file: {}", zip_error_strerror(&error));
  zip_error_fini(&error);
  return text;
}

}  // namespace

Result<Archive> open_zip(const std::string& path) {
  int code = 0;
  zip_t* const opened = zip_open(path.c_str(), ZIP_RDONLY, &code);
  if (opened == nullptr) {
    return std::unexpected(describe_zip_error(code));
  }
  const SharedZip zip(opened, zip_discard);
  Archive archive;
  for (zip_uint64_t index = 0; std::cmp_less(index, zip_get_num_entries(zip.get(), 0)); ++index) {
    // Slack writes names in UTF-8 without the flag that says so. ZIP_FL_ENC_GUESS keeps every name that is
    // valid UTF-8, and decodes the others as code page 437.
    zip_stat_t entry{};
    if (zip_stat_index(zip.get(), index, ZIP_FL_ENC_GUESS, &entry) != 0) {
      return std::unexpected(fmt::format("cannot list the zip file: {}", zip_strerror(zip.get())));
    }
    const std::string_view name = entry.name;
    if (name.ends_with('/') || name.ends_with('\\')) {
      continue;
    }
    const Status added = archive.add(name, {entry.size, [zip, entry] { return open_zip_entry(zip, entry); }});
    if (!added) {
      return std::unexpected(added.error());
    }
  }
  return archive;
}

}  // namespace parley::importer

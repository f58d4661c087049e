// Helpers with which several fuzz targets prepare and classify their input.
#pragma once

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "base/text/ascii.h"

namespace parley {

// Writes `bytes` to a file in the current folder, and returns the path of that file.
inline std::string write_input_file(std::string_view bytes) {
  std::ofstream("input", std::ios::binary) << bytes;
  return "input";
}

// Removes the first line from `bytes` and returns it.
inline std::string take_line(std::string_view& bytes) {
  std::string line(bytes.substr(0, bytes.find('\n')));
  bytes.remove_prefix(std::min(bytes.size(), line.size() + 1));
  return line;
}

// Returns true if the host has only characters that occur in host names and IP addresses. parse_address()
// also accepts hosts such as "a]b", and leaves it to the resolver to reject them. If such an address is
// printed, parsing the printed text can fail. The fuzz targets therefore check that round trip only for
// plausible hosts.
inline bool has_plausible_host(const base::Address& address) {
  return base::has_only_alphanumerics_and(".-_:%", address.host);
}

}  // namespace parley

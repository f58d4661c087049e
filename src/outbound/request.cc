#include "outbound/request.h"

#include <algorithm>

namespace parley::outbound {

std::optional<std::string> Response::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Headers::value_type::first);
  return found == headers.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace parley::outbound

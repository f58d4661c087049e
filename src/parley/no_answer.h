// Why no node answers, as far as that can be found out afterwards: a name that nobody knows, the port of the
// page. Owned by: nobody. The main thread; takes three seconds at most.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "tls/types.h"

namespace parley::cli {

// `message` with what was found, or as it is. With one server, what was found says it all.
[[nodiscard]] std::string explain_no_answer(const std::string& message,
                                            const std::vector<base::Address>& servers,
                                            const std::optional<tls::Trust>& trust);

}  // namespace parley::cli

// The result types of this layer. An error is a message for the operator. It may contain text from the
// export, so escape it before printing it.
#pragma once

#include <expected>
#include <string>

namespace parley::importer {

template <class Value>
using Result = std::expected<Value, std::string>;

using Status = Result<void>;

}  // namespace parley::importer

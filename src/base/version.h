// The version of this build (docs/releases.md). The definition is generated: link with parley_version.
#pragma once

namespace parley::base {

// Returns a string such as "0.2.20261226072409+g733fc3b".
[[nodiscard]] const char* version();

}  // namespace parley::base

// spdlog, for the headers in this folder that need it.
#pragma once

#include <spdlog/spdlog.h>

#include <string>

namespace parley_precompiled {

inline void instantiate_logging(const std::string& text) {
  spdlog::info("{}", text);
  spdlog::info("text");
}

}  // namespace parley_precompiled

// Precompiles spdlog and its most common template instantiations. The precompiled headers node.h and server.h
// include this file.
#pragma once

#include <spdlog/spdlog.h>

#include <string>

#ifdef __clang__
namespace parley_precompiled {

inline void instantiate_logging(const std::string& text) {
  spdlog::info("{}", text);
  spdlog::info("text");
}

}  // namespace parley_precompiled
#endif

// free_buffer() releases the memory of a string that is used as a buffer.
#pragma once

#include <string>

namespace parley::gateway {

// Empties `buffer` and frees its memory. With libstdc++, neither clear() nor assigning an empty string does
// that: both keep the capacity.
inline void free_buffer(std::string& buffer) { std::string().swap(buffer); }

}  // namespace parley::gateway

// The phrases that the narration and the diagrams share.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lab/simulation/schedule.h"

namespace parley::lab {

// Returns "Alice", "Bob", or a name such as "server 2".
[[nodiscard]] std::string node_phrase(const Node& node);

// Returns a list such as "Alice and servers 1 and 2". A lane is the number of a user's or server's line in
// the diagram (see node_in_lane()). `lanes` must be in ascending order.
[[nodiscard]] std::string nodes_phrase(const std::vector<std::size_t>& lanes);

// Returns a list such as "a, b and c".
[[nodiscard]] std::string list_phrase(const std::vector<std::string>& items);

// Returns a user's text in quotation marks, shortened if it is long.
[[nodiscard]] std::string quote_phrase(std::string_view text);

// Returns a list of quoted texts. If there are many, it quotes only the last ones and counts the others.
[[nodiscard]] std::string quotes_phrase(const std::vector<std::string>& texts);

// Returns a count such as "1 message" or "1,200 messages".
[[nodiscard]] std::string count_phrase(std::size_t count, std::string_view noun);

// Returns `phrase` with a capital first letter.
[[nodiscard]] std::string capitalized_phrase(std::string phrase);

}  // namespace parley::lab

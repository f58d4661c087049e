// Separates the code in Markdown from the other text. The running time is linear in the size of the text.
// Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace parley::webhooks {

// Copies the code spans and fenced code blocks unchanged, and passes the text between them through `convert`.
[[nodiscard]] std::string convert_outside_code(std::string_view markdown,
                                               const std::function<std::string(std::string_view)>& convert);

}  // namespace parley::webhooks

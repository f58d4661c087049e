#include "service/markdown/name_resolver.h"

#include <optional>
#include <string>
#include <string_view>

#include "chat/model/account_names.h"

namespace parley::service {

webhooks::IdResolver name_resolver() {
  return {.account_name = [](std::string_view id) -> std::optional<std::string> {
    if (chat::fold_name(id) != id || !chat::is_valid_name(id)) {
      return std::nullopt;
    }
    return std::string(id);
  }};
}

}  // namespace parley::service

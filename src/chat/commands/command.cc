// Access to the fields that many commands share, and the state format that a command requires.
#include "chat/commands/command.h"

#include <algorithm>
#include <array>
#include <boost/mp11/algorithm.hpp>
#include <functional>
#include <utility>

#include "chat/commands/for_each_field.h"

namespace parley::chat {
namespace {

// Element 0 is the number of the newest command in state format 1, and so on.
constexpr auto kNewestCommandByFormat = [] {
  std::array<std::uint32_t, std::to_underlying(kNewestStateFormat)> newest{};
  boost::mp11::mp_for_each<boost::mp11::mp_iota_c<kNewestCommand>>([&newest](auto index) {
    using T = std::variant_alternative_t<index, CommandVariant>;
    static_assert(T::kNumber == index + 1, "CommandVariant must list the commands by their numbers");
    newest.at(std::to_underlying(T::kSinceFormat) - 1U) = T::kNumber;
  });
  return newest;
}();
static_assert(std::ranges::adjacent_find(kNewestCommandByFormat, std::greater_equal{}) ==
                  kNewestCommandByFormat.end(),
              "each state format must add at least one command, numbered after those of older formats");

// Returns the command's field of type `Part` or std::optional<Part>, or nullptr if the command has no such
// value.
template <class Part>
const Part* find_field(const Command& command) {
  const Part* found = nullptr;
  const auto match_field = [&found]<class T>(int, const T& field) {
    if constexpr (Is<T, Part>) {
      found = &field;
    } else if constexpr (Is<T, std::optional<Part>>) {
      found = field ? &*field : nullptr;
    }
  };
  std::visit([&match_field](const auto& c) { for_each_field(c, match_field); }, command);
  return found;
}

}  // namespace

Command::Command() = default;
Command::Command(const Command& other) = default;
Command::Command(Command&& other) noexcept = default;
Command& Command::operator=(const Command& other) = default;
Command& Command::operator=(Command&& other) noexcept = default;
Command::~Command() = default;

const RequestKey* request_key(const Command& command) { return find_field<RequestKey>(command); }
const Principal* principal_of(const Command& command) { return find_field<Principal>(command); }
const Origin* origin(const Command& command) { return find_field<Origin>(command); }

StateFormat required_format(const Command& command) {
  const auto format_of = [&command]<class T>(const T& c) -> StateFormat {
    if constexpr (requires { &T::required_format; }) {
      return c.required_format();
    } else {
      const Origin* const from = origin(command);
      return from == nullptr ? T::kSinceFormat
                             : std::max(T::kSinceFormat, from->format.value_or(StateFormat::v2_rooms));
    }
  };
  return std::visit(format_of, command);
}

std::uint32_t newest_command_of(StateFormat format) {
  return kNewestCommandByFormat.at(std::to_underlying(format) - 1U);
}

}  // namespace parley::chat

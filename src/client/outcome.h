// WriteOutcome: what became of a write, as types that a caller cannot mix up (docs/protocol.md).
// Owned by: nobody, values. Any thread.
#pragma once

#include <string>
#include <variant>

#include "base/error.h"

namespace parley::client {

template <class T>
struct Done {
  T answer;
};

// Nothing happened, and nothing will: either the log decided so, or no attempt can have reached it.
struct Refused {
  base::Error error;
};

// It may have happened or may still happen. Asking again with this request_id tells, and is safe for 24
// hours.
struct Unknown {
  base::Error error;
  std::string request_id;  // empty where the method has none
};

template <class T>
using WriteOutcome = std::variant<Done<T>, Refused, Unknown>;

// The same where the answer is kept apart; `monostate`: done.
using BareOutcome = std::variant<std::monostate, Refused, Unknown>;

template <class T>
[[nodiscard]] WriteOutcome<T> with_answer(const BareOutcome& outcome, T answer) {
  if (const auto* const refused = std::get_if<Refused>(&outcome)) {
    return *refused;
  }
  if (const auto* const unknown = std::get_if<Unknown>(&outcome)) {
    return *unknown;
  }
  return Done<T>{std::move(answer)};
}

}  // namespace parley::client

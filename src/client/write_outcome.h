// The three outcomes of a write (docs/protocol.md). They are distinct types, so that a caller cannot mistake
// an unknown outcome for a refusal.
#pragma once

#include <string>
#include <variant>

#include "base/error.h"

namespace parley::client {

// The write took effect.
template <class T>
struct Done {
  T response;
};

// The write had no effect and never will. Either the state machine refused it, or no attempt reached the log.
struct Refused {
  base::Error error;
};

// The write may have taken effect, or may still do so. To find out, retry the write with `request_id`. For 24
// hours, such a retry is safe: it has no second effect. After that time, or after 20 million further writes,
// the retry may be refused with REQUEST_ID_FORGOTTEN, and the outcome then stays unknown.
struct Unknown {
  base::Error error;
  std::string request_id;  // Empty if the method has no request id.
};

template <class T>
using WriteOutcome = std::variant<Done<T>, Refused, Unknown>;

// An outcome whose response is returned separately. `monostate` means that the write was done.
using UntypedOutcome = std::variant<std::monostate, Refused, Unknown>;

template <class T>
[[nodiscard]] WriteOutcome<T> with_response(const UntypedOutcome& outcome, T response) {
  if (const auto* const refused = std::get_if<Refused>(&outcome)) {
    return *refused;
  }
  if (const auto* const unknown = std::get_if<Unknown>(&outcome)) {
    return *unknown;
  }
  return Done<T>{std::move(response)};
}

}  // namespace parley::client

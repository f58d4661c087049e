// Small things that every handler needs: the refusals of fields, and commands with their digests. Private to
// service. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/limits.h"
#include "chat/command.h"
#include "chat/request_digest.h"
#include "chat/validate.h"
#include "service/call.h"

namespace parley::service {

[[nodiscard]] std::optional<base::Error> first_error(const auto&... results) {
  std::optional<base::Error> error;
  const auto look = [&error](const auto& result) {
    if (!error && !result) {
      error = result.error();
    }
  };
  (look(results), ...);
  return error;
}

// True: one of the results is an error, and the call has ended with the first such.
[[nodiscard]] bool refused_any(CallBase& call, const auto&... results) {
  if ((results.has_value() && ...)) {
    return false;
  }
  call.fail(*first_error(results...));
  return true;
}

// Of a field that may be absent.
template <class T>
[[nodiscard]] std::optional<T> given(bool is_there, T value) {
  return is_there ? std::optional(std::move(value)) : std::nullopt;
}

// A command with the digest of its content.
template <class Command>
[[nodiscard]] chat::Command sealed(Command command) {
  chat::Command result(std::move(command));
  std::get<Command>(result).request.content_digest = chat::content_digest(result);
  return result;
}

// Ids are positions: what lies beyond is none of anything. 0 is for the caller to judge.
[[nodiscard]] inline base::Result<void> check_id(std::string_view field, std::uint64_t id) {
  if (id <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
    return {};
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_ID",
                             std::string(field) + " must be at most 2^63 - 1, not " + std::to_string(id));
  error.field = field;
  error.limit = "0 to 2^63 - 1";
  return std::unexpected(std::move(error));
}

[[nodiscard]] inline base::Result<chat::Whom> check_whom(const std::string& name, std::uint64_t account_id) {
  auto folded = chat::check_name(name);
  if (const auto id = check_id("account_id", account_id); !folded || !id) {
    return std::unexpected(folded ? id.error() : folded.error());
  }
  return chat::Whom{*std::move(folded), chat::AccountId(account_id)};
}

// `allowed` ends the sentence "… must be".
[[nodiscard]] inline base::Result<void> check_that(bool holds, const std::string& field,
                                                   std::string_view allowed) {
  if (holds) {
    return {};
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_VALUE",
                             field + " must be " + std::string(allowed));
  error.field = field;
  error.limit = allowed;
  return std::unexpected(std::move(error));
}

// Refuses what chat would silently cut down to its maximum.
[[nodiscard]] inline base::Result<void> check_page_size(std::int32_t page_size) {
  if (page_size >= 0 && page_size <= base::kMaxPageSize) {
    return {};
  }
  auto error =
      base::refused(base::Code::invalid_argument, "INVALID_PAGE_SIZE",
                    "page_size must be 1 to " + std::to_string(base::kMaxPageSize) + ", or 0 for " +
                        std::to_string(base::kDefaultPageSize) + ", not " + std::to_string(page_size));
  error.field = "page_size";
  error.limit = "1 to " + std::to_string(base::kMaxPageSize);
  return std::unexpected(std::move(error));
}

}  // namespace parley::service

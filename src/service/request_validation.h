// Helpers that the handlers use to validate request fields and to build commands. Internal to src/service.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/limits.h"
#include "chat/commands/command.h"
#include "chat/commands/request_digest.h"
#include "chat/model/request_validation.h"
#include "service/call.h"

namespace parley::service {

// Returns the error of the first result that has one, or nullopt if all succeeded.
[[nodiscard]] std::optional<base::Error> first_error(const auto&... results) {
  std::optional<base::Error> error;
  const auto keep_first = [&error](const auto& result) {
    if (!error && !result) {
      error = result.error();
    }
  };
  (keep_first(results), ...);
  return error;
}

// If any of `results` is an error, fails the call with the first error and returns true.
[[nodiscard]] bool fail_if_error(CallBase& call, const auto&... results) {
  if ((results.has_value() && ...)) {
    return false;
  }
  call.fail(*first_error(results...));
  return true;
}

// Converts an optional protobuf field, given as its has_...() flag and its value, to std::optional.
template <class T>
[[nodiscard]] std::optional<T> optional_if(bool is_present, T value) {
  return is_present ? std::optional(std::move(value)) : std::nullopt;
}

// Returns `command` with its content digest set. The digest detects a request id that is reused for other
// content.
template <class Command>
[[nodiscard]] chat::Command with_content_digest(Command command) {
  chat::Command result(std::move(command));
  std::get<Command>(result).request.content_digest = chat::content_digest(result);
  return result;
}

// Rejects an id above 2^63 - 1. Ids are log positions, which never get that large. Zero passes this check, so
// the caller must decide whether zero is valid.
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

// Validates a reference to an account, which consists of its name and optionally its id.
[[nodiscard]] inline base::Result<chat::AccountRef> check_account_reference(const std::string& name,
                                                                            std::uint64_t account_id) {
  auto folded = chat::check_name(name);
  if (const auto id = check_id("account_id", account_id); !folded || !id) {
    return std::unexpected(folded ? id.error() : folded.error());
  }
  return chat::AccountRef{*std::move(folded), chat::AccountId(account_id)};
}

// Returns an INVALID_VALUE error with the message "<field> must be <allowed>", unless `is_valid` is true.
[[nodiscard]] inline base::Result<void> check_field(bool is_valid, const std::string& field,
                                                    std::string_view allowed) {
  if (is_valid) {
    return {};
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_VALUE",
                             field + " must be " + std::string(allowed));
  error.field = field;
  error.limit = allowed;
  return std::unexpected(std::move(error));
}

// Like check_id(), but also rejects zero.
[[nodiscard]] inline base::Result<void> check_required_id(const std::string& field, std::uint64_t id) {
  return id == 0 ? check_field(false, field, "set") : check_id(field, id);
}

// Checks only the form of a time zone's name, because clients may know zones that this node does not. An
// empty name passes.
[[nodiscard]] inline base::Result<void> check_time_zone(const std::string& field, std::string_view name) {
  return check_field(name.size() <= chat::QuietHours::kMaxTimeZoneBytes &&
                         std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; }),
                     field, "an IANA time zone name of at most 64 bytes, such as Europe/Berlin");
}

// Returns the distinct ids of a repeated field in ascending order, so that the content digest does not depend
// on their order. Rejects an invalid id, and a number of ids outside the given range.
template <class Id>
[[nodiscard]] base::Result<std::vector<Id>> check_id_set(
    const std::string& field, const google::protobuf::RepeatedField<std::uint64_t>& values,
    std::size_t min_count, std::size_t max_count) {
  std::vector<Id> ids;
  const bool is_short = std::cmp_less_equal(values.size(), max_count);
  if (is_short) {
    ids = std::vector<Id>(values.begin(), values.end());
    std::ranges::sort(ids);
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  }
  const bool are_ids = ids.empty() || (!ids.front().is_none() && check_id(field, ids.back().value()));
  if (auto error = first_error(
          check_field(is_short && ids.size() >= min_count, field,
                      std::to_string(min_count) + " to " + std::to_string(max_count) + " distinct ids"),
          check_field(are_ids, field, "ids from 1 to 2^63 - 1"))) {
    return std::unexpected(*std::move(error));
  }
  return ids;
}

// Rejects a page size that is negative or too large. Without this check, the queries in src/chat would
// silently reduce a page size that is too large.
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

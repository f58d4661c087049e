// The output functions of `parley`. Results go to standard output and everything else to standard error,
// either as readable text or as JSON.
//
// The print functions are used only on the main thread.
#pragma once

#include <google/protobuf/message.h>
#include <google/protobuf/timestamp.pb.h>

#include <string>
#include <string_view>

#include "base/error.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

// Prints one line to standard output and flushes it.
void print_line(std::string_view line);
// Prints "parley: " and `text` as one line to standard error, with control characters escaped.
void print_diagnostic(std::string_view text);
// Prints one line to standard error without escaping. A failure to print is ignored, because the exit code
// still reports the command's result.
void print_stderr(std::string_view line);
// Shows a prompt to a user who types on the terminal, and returns false if that fails. The prompt goes to
// standard error, or with --json directly to the terminal, because standard error must then hold only JSON.
bool print_prompt(std::string_view prompt, bool as_json);
// Prints an error to standard error, as text or as JSON.
void print_error(const base::Error& error, bool as_json);
// Prints a warning to standard error, as text or as {"warning":{"reason":…,"message":…}}.
void print_warning(std::string_view reason, std::string_view message, bool as_json);
// Prints a local error that occurred after a successful write to the cluster, as "the command succeeded, but
// …". The JSON form has no outcome field, because the local error's outcome could be mistaken for the outcome
// of the write.
void print_error_after_write(const base::Error& error, bool as_json);

// Returns the message as one line of JSON, including scalar fields that have their default value.
[[nodiscard]] std::string to_json(const google::protobuf::Message& message);
// Returns {"code":…,"message":…,"details":[ErrorInfo]}. If `request_id` is not empty, it is added as
// "requestId", with which the write can be retried safely.
[[nodiscard]] std::string to_json(const base::Error& error, std::string_view request_id = {});

// Returns `text` as a quoted JSON string.
[[nodiscard]] std::string json_string(std::string_view text);
// Returns {"retry":{"server":…,"error":{…}}}, which reports that an attempt at `server` failed and will be
// retried.
[[nodiscard]] std::string retry_json(std::string_view server, const base::Error& error);

// Prints the age of a stale read's data to standard error, as text or as {"asOf":…}.
void print_staleness(const v1::AsOf& as_of, bool as_json);

// These format a time in this machine's time zone, as "2026-11-20 21:40:03" and "21:40" respectively.
[[nodiscard]] std::string local_time(const google::protobuf::Timestamp& time);
[[nodiscard]] std::string local_hour_minute(const google::protobuf::Timestamp& time);

// Formats ids as "12, 15, 19".
template <class Ids>
[[nodiscard]] std::string id_list(const Ids& ids) {
  std::string text;
  for (const auto id : ids) {
    text += (text.empty() ? "" : ", ") + std::to_string(id);
  }
  return text;
}

// Returns an escaped message for the user that describes the error and, if known, the remedy.
[[nodiscard]] std::string describe(const base::Error& error);
// Returns an escaped line for the user which says that an attempt at `server` failed and will be retried.
[[nodiscard]] std::string describe_retry(std::string_view server, const base::Error& error);

}  // namespace parley::cli

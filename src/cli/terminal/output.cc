#include "cli/terminal/output.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/time_util.h>
#include <google/protobuf/wrappers.pb.h>
#include <unistd.h>

#include <cstdio>
#include <ctime>
#include <utility>

#include "base/ensure.h"
#include "base/os/file_descriptor.h"
#include "base/text/terminal_escaping.h"

namespace parley::cli {
namespace {

std::string format_local_time(const google::protobuf::Timestamp& time, std::string_view format) {
  const std::time_t seconds = time.seconds();
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  return fmt::format(fmt::runtime(format), parts);
}

}  // namespace

void print_line(std::string_view line) {
  std::fwrite(line.data(), 1, line.size(), stdout);
  std::fputc('\n', stdout);
  std::fflush(stdout);
}

void print_stderr(std::string_view line) {
  std::fwrite(line.data(), 1, line.size(), stderr);
  std::fputc('\n', stderr);
  std::fflush(stderr);
}

void print_diagnostic(std::string_view text) { print_stderr("parley: " + base::escape_line(text)); }

bool print_prompt(std::string_view prompt, bool as_json) {
  if (!as_json) {
    return std::fwrite(prompt.data(), 1, prompt.size(), stderr) == prompt.size();
  }
  const base::FileDescriptor terminal(::open("/dev/tty", O_WRONLY | O_CLOEXEC | O_NOCTTY));
  return terminal.fd() >= 0 &&
         std::cmp_equal(::write(terminal.fd(), prompt.data(), prompt.size()), prompt.size());
}

void print_error(const base::Error& error, bool as_json) {
  if (as_json) {
    print_stderr(to_json(error));
  } else {
    print_diagnostic(describe(error));
  }
}

void print_warning(std::string_view reason, std::string_view message, bool as_json) {
  if (as_json) {
    print_stderr(fmt::format(R"({{"warning":{{"reason":{},"message":{}}}}})", json_string(reason),
                             json_string(message)));
  } else {
    print_diagnostic(fmt::format("warning: {}", message));
  }
}

void print_error_after_write(const base::Error& error, bool as_json) {
  const std::string message = "the command succeeded, but " + error.message;
  if (!as_json) {
    print_diagnostic(message);
    return;
  }
  print_stderr(fmt::format(R"({{"code":{},"message":{},"details":[{{"reason":{}}}]}})",
                           json_string(base::to_string(error.code)), json_string(message),
                           json_string(error.reason)));
}

std::string to_json(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = false;
  std::string json;
  const auto status = google::protobuf::util::MessageToJsonString(message, &json, options);
  base::ensure(status.ok(), "every API message can be converted to JSON");
  return base::escape_json(json);
}

std::string to_json(const base::Error& error, std::string_view request_id) {
  v1::ErrorInfo info;
  info.set_reason(error.reason);
  info.set_outcome(error.outcome == base::Outcome::refused ? v1::OUTCOME_REFUSED : v1::OUTCOME_UNKNOWN);
  info.set_field(error.field);
  info.set_limit(error.limit);
  info.mutable_message_ids()->Add(error.message_ids.begin(), error.message_ids.end());
  info.set_retry_after_ms(error.retry_after_ms);
  if (error.server_time_unix_ms != 0) {
    *info.mutable_server_time() =
        google::protobuf::util::TimeUtil::MillisecondsToTimestamp(error.server_time_unix_ms);
  }
  info.set_position(error.position.value());
  const std::string request_id_field =
      request_id.empty() ? "" : fmt::format(R"(,"requestId":{})", json_string(request_id));
  return fmt::format(R"({{"code":{},"message":{},"details":[{}]{}}})",
                     json_string(base::to_string(error.code)), json_string(error.message), to_json(info),
                     request_id_field);
}

std::string json_string(std::string_view text) {
  google::protobuf::StringValue value;
  value.set_value(base::escape_invalid_utf8(text));
  return to_json(value);
}

std::string retry_json(std::string_view server, const base::Error& error) {
  return fmt::format(R"({{"retry":{{"server":{},"error":{}}}}})", json_string(server), to_json(error));
}

void print_staleness(const v1::AsOf& as_of, bool as_json) {
  if (as_json) {
    print_stderr(fmt::format(R"({{"asOf":{}}})", to_json(as_of)));
  } else if (as_of.has_age_ms()) {
    print_diagnostic(
        fmt::format("note: this is one node's copy, which may be up to {} ms old (log position {})",
                    as_of.age_ms(), as_of.position()));
  } else {
    print_diagnostic(
        fmt::format("note: this is one node's copy, whose age is unknown because that node has had no "
                    "contact with a majority (log position {})",
                    as_of.position()));
  }
}

std::string local_time(const google::protobuf::Timestamp& time) {
  return format_local_time(time, "{:%Y-%m-%d %H:%M:%S}");
}
std::string local_hour_minute(const google::protobuf::Timestamp& time) {
  return format_local_time(time, "{:%H:%M}");
}

std::string describe(const base::Error& error) {
  std::string text = base::escape_line(error.message.empty() ? base::to_string(error.code) : error.message);
  if (error.code == base::Code::deadline_exceeded) {
    text = "timed out: " + text;
  }
  return text + (error.reason == "NO_SUCH_METHOD" ? " The node runs an older release; upgrade it." : "");
}

std::string describe_retry(std::string_view server, const base::Error& error) {
  std::string cause = describe(error);
  if (cause.ends_with('.')) {
    cause.pop_back();
  }
  // The message of a failed connection already names the server.
  const std::string prefix = error.reason == "NO_CONNECTION" ? "" : base::escape_line(server) + ": ";
  return fmt::format("{}{}; {}retrying", prefix, cause,
                     error.outcome == base::Outcome::unknown ? "outcome unknown, " : "");
}

}  // namespace parley::cli

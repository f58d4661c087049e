// libcurl 7.88 signs the requests (AWS Signature Version 4), but leaves two parts of that scheme to its
// caller:
//
// - It does not add the header x-amz-content-sha256, which S3 requires.
// - It signs the path and the query exactly as they appear in the URL, whereas the server signs their
//   canonical form. The URL must therefore be canonical already. Its parameters must be in alphabetical
//   order, each with an equals sign. Letters, digits, "-._~" and the slashes in the path must not be encoded.
//   All other bytes must be percent-encoded in upper case.
#include "backup_repository/store/s3_store.h"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>

#include "backup_repository/store/s3_responses.h"
#include "base/hex.h"
#include "base/text/parse_decimal.h"
#include "base/text/percent_encoding.h"
#include "base/threads/interruptible_sleep.h"

namespace parley::backup_repository {
namespace {

// Percent-encodes `text` as the signature scheme requires, and leaves the characters in `kept` as they are.
std::string encode_for_signature(std::string_view text, std::string_view kept = {}) {
  std::string encoded;
  for (const char c : text) {
    encoded += c == '~' || kept.contains(c) ? std::string(1, c) : base::percent_encode({&c, 1});
  }
  return encoded;
}

std::string sha256_in_hex(std::string_view bytes) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  return base::to_hex(std::string(hash.begin(), hash.end()));
}

bool is_worth_retrying(const outbound::Result& result, int attempt) {
  constexpr int kMaxAttempts = 5;
  // A request gets fewer attempts after a timeout, because each attempt that times out takes minutes.
  constexpr int kMaxAttemptsAfterTimeout = 2;
  if (!result) {
    const outbound::FailureKind kind = result.error().kind;
    return (kind == outbound::FailureKind::unreachable && attempt < kMaxAttempts) ||
           (kind == outbound::FailureKind::timed_out && attempt < kMaxAttemptsAfterTimeout);
  }
  const unsigned status = result->status;
  const bool is_temporary = (status >= 500 && status != 501) || status == 408 || status == 429 ||
                            (status == 400 && parse_s3_error(result->body).code == "RequestTimeout");
  return is_temporary && attempt < kMaxAttempts;
}

std::chrono::milliseconds requested_retry_delay(const outbound::Result& result) {
  constexpr unsigned kLongestDelay_s = 60;
  const std::string header = result ? result->header("retry-after").value_or("") : "";
  return std::chrono::seconds(std::min(base::parse_decimal<unsigned>(header).value_or(0), kLongestDelay_s));
}

std::chrono::milliseconds time_until(const std::optional<std::chrono::steady_clock::time_point>& deadline) {
  return deadline
             ? std::chrono::floor<std::chrono::milliseconds>(*deadline - std::chrono::steady_clock::now())
             : std::chrono::milliseconds::max();
}

Error explain_failure(const outbound::Failure& failure, const std::string& object) {
  switch (failure.kind) {
    case outbound::FailureKind::cancelled:
      return interrupted().error();
    case outbound::FailureKind::response_too_large:
      return {ErrorKind::damaged, object + " is damaged: it is too large"};
    case outbound::FailureKind::untrusted:
      return {ErrorKind::failed,
              failure.message +
                  "; set s3-ca if the S3 server has a private CA, or begin s3-endpoint with "
                  "http:// if it does not use TLS"};
    default:
      return {ErrorKind::failed, "cannot reach the S3 server: " + failure.message};
  }
}

// Returns by how many minutes the server's clock differs from this machine's, or 0 if that is not known.
std::int64_t clock_difference_minutes(const outbound::Response& response) {
  std::tm date{};
  const std::string header = response.header("date").value_or("");
  return ::strptime(header.c_str(), "%a, %d %b %Y %H:%M:%S", &date) == nullptr
             ? 0
             : std::abs(::timegm(&date) - std::time(nullptr)) / 60;
}

}  // namespace

std::string S3Store::location() const {
  std::string address = "s3://" + options_.location.bucket + "/" + options_.location.prefix;
  address.pop_back();
  return address;
}

Result<void> S3Store::put(const std::string& name, std::string_view bytes, const std::stop_token& stop) {
  const auto sent = send(make_request("PUT", object_target(name), bytes), name, stop);
  return sent ? Result<void>() : std::unexpected(sent.error());
}

Result<std::string> S3Store::get(const std::string& name, const std::stop_token& stop) {
  return send(make_request("GET", object_target(name)), name, stop);
}

Result<void> S3Store::remove(const std::string& name, const std::stop_token& stop) {
  const auto sent = send(make_request("DELETE", object_target(name)), name, stop);
  return sent || sent.error().kind == ErrorKind::missing ? Result<void>() : std::unexpected(sent.error());
}

Result<void> S3Store::list(const std::string& prefix, const ObjectVisitor& visit,
                           const std::stop_token& stop) {
  const std::string key_prefix = options_.location.prefix + prefix;
  std::string token;
  do {
    const std::string query =
        fmt::format("?{}list-type=2&prefix={}",
                    token.empty() ? "" : "continuation-token=" + encode_for_signature(token) + "&",
                    encode_for_signature(key_prefix));
    const auto body = send(make_request("GET", query), prefix, stop);
    if (!body) {
      // A data-loss error normally means that a single object is missing or damaged, and some callers
      // continue after such an error. Callers must not continue after a failed listing, so return an ordinary
      // error instead.
      return body.error().is_data_loss() ? fail("cannot list " + location() + ": " + body.error().message)
                                         : std::unexpected(body.error());
    }
    const auto page = parse_s3_list_page(*body);
    if (!page || (!token.empty() && page->continuation_token == token)) {
      return fail(options_.endpoint +
                  " did not return a valid list of objects; check that s3-endpoint is the server's S3 port");
    }
    for (const ListedObject& object : page->objects) {
      if (!object.name.starts_with(key_prefix)) {
        return fail(options_.endpoint + " listed objects outside " + location());
      }
      if (auto visited = visit({object.name.substr(options_.location.prefix.size()), object.size_bytes});
          !visited) {
        return visited;
      }
    }
    token = page->continuation_token;
  } while (!token.empty());
  return {};
}

outbound::Request S3Store::make_request(std::string method, const std::string& target,
                                        std::string_view body) const {
  outbound::Request request{
      .method = std::move(method),
      .url = options_.endpoint + "/" + options_.location.bucket + target,
      .source = outbound::UrlSource::settings,
      .headers = {{"x-amz-content-sha256", sha256_in_hex(body)}},
      .body = std::string(body),
      .timeout = std::chrono::minutes(2),
      .max_response_bytes = kMaxObjectBytes,
      .trusted_cas_pem = options_.trusted_cas_pem,
      .aws_signing = outbound::AwsSigning{.access_key_id = options_.credentials.access_key_id,
                                          .secret_access_key = options_.credentials.secret_access_key,
                                          .region = options_.region}};
  if (!options_.credentials.session_token.empty()) {
    request.headers.emplace_back("x-amz-security-token", options_.credentials.session_token);
  }
  return request;
}

std::string S3Store::object_target(const std::string& name) const {
  return "/" + encode_for_signature(options_.location.prefix + name, "/");
}

Result<std::string> S3Store::send(outbound::Request request, const std::string& name,
                                  const std::stop_token& stop) {
  const auto send_once = [&] {
    request.timeout =
        std::clamp(time_until(options_.deadline), std::chrono::milliseconds(1), request.timeout);
    return sender_.send(request, stop);
  };
  outbound::Result result = send_once();
  std::chrono::milliseconds delay = options_.first_retry_delay;
  for (int attempt = 1; is_worth_retrying(result, attempt); ++attempt, delay *= 3) {
    const std::chrono::milliseconds pause = std::max(delay, requested_retry_delay(result));
    if (pause >= time_until(options_.deadline)) {
      break;
    }
    if (!base::sleep_unless_stopped(pause, stop)) {
      return interrupted();
    }
    result = send_once();
  }
  if (!result) {
    return std::unexpected(explain_failure(result.error(), location() + "/" + name));
  }
  if (result->status / 100 != 2) {
    return std::unexpected(explain_response(*result, name));
  }
  return std::move(result->body);
}

Error S3Store::explain_response(const outbound::Response& response, const std::string& name) const {
  constexpr std::int64_t kToleratedSkewMinutes = 15;  // Amazon's limit, which most other servers copy.
  const auto [code, message, region] = parse_s3_error(response.body);
  if (code == "NoSuchKey") {
    return {ErrorKind::missing, location() + "/" + name + " is missing"};
  }
  std::string cause = fmt::format("the request for {}/{} failed", location(), name);
  if (code == "RequestTimeTooSkewed" ||
      (response.status == 403 && clock_difference_minutes(response) >= kToleratedSkewMinutes)) {
    cause = "this machine's clock differs too much from the S3 server's; correct the clock that is wrong";
  } else if (code == "NoSuchBucket") {
    cause =
        fmt::format("the bucket {} does not exist; create it, or correct its name", options_.location.bucket);
  } else if (code == "InvalidAccessKeyId") {
    cause = "the S3 server does not know the access key id; check s3-credentials-file";
  } else if (code == "SignatureDoesNotMatch") {
    cause = "the S3 server rejected the secret access key; check s3-credentials-file";
  } else if (code == "ExpiredToken" || code == "InvalidToken") {
    cause = "the S3 session token is no longer valid; renew it in s3-credentials-file";
  } else if (!region.empty() || code == "AuthorizationHeaderMalformed" || response.status / 100 == 3) {
    cause =
        fmt::format("the bucket is not in the region {} at this endpoint; check s3-endpoint and s3-region{}",
                    options_.region, region.empty() ? "" : ", which should be " + region);
  } else if (code == "AccessDenied") {
    // Some servers also return this code for a bucket that does not exist.
    cause = fmt::format(
        "check the bucket's name; if it is right, the S3 credentials must allow listing, "
        "reading, writing and deleting in {}",
        location());
  } else if (code.empty() && response.status < 500) {
    cause = "the response does not come from an S3 server; check s3-endpoint";
  }
  return {ErrorKind::failed, fmt::format("{} ({} returned HTTP {}{})", cause, options_.endpoint,
                                         response.status, code.empty() ? "" : " " + code + ": " + message)};
}

}  // namespace parley::backup_repository

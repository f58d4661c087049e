// FakeS3 answers S3 requests for the bucket "bucket" from memory, and sends nothing over the network. It does
// not check signatures, which `./dev soak s3` tests against a real server.
#pragma once

#include <fmt/format.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/hex.h"
#include "outbound/sender.h"

namespace parley::backup_repository {

class FakeS3 final : public outbound::Sender {
 public:
  static constexpr const char* kEndpoint = "http://s3.invalid";

  static outbound::Response error(unsigned status, const std::string& code) {
    return {.status = status, .body = "<Error><Code>" + code + "</Code><Message>Sorry</Message></Error>"};
  }

  outbound::Result send(const outbound::Request& request, const std::stop_token& stop) override {
    if (stop.stop_requested()) {
      return std::unexpected(outbound::Failure{outbound::FailureKind::cancelled, "cancelled"});
    }
    ++requests;
    if (const auto result = intercept ? intercept(request) : std::nullopt) {
      return *result;
    }
    const std::scoped_lock lock(mutex_);
    outbound::Response response = respond(request);
    transferred_bytes += request.body.size() + response.body.size();
    return response;
  }

  // A test may use these fields while no request is running.
  std::map<std::string, std::string> objects;
  std::size_t page_size = 1'000;
  std::atomic<std::uint64_t> requests = 0;
  std::uint64_t transferred_bytes = 0;
  // A hook that runs before each request, on that request's thread, and may send requests itself. If the hook
  // returns a result, the caller receives that result and the fake server does not handle the request.
  std::function<std::optional<outbound::Result>(const outbound::Request&)> intercept;

 private:
  static std::string decode(std::string text) {
    for (std::size_t at = text.find('%'); at != std::string::npos; at = text.find('%', at + 1)) {
      text.replace(at, 3, *base::from_hex(text.substr(at + 1, 2)));
    }
    return text;
  }

  static std::string parameter(const std::string& url, const std::string& name) {
    const std::size_t at = url.find(name + "=");
    const std::string rest = at == std::string::npos ? "" : url.substr(at + name.size() + 1);
    return decode(rest.substr(0, rest.find('&')));
  }

  outbound::Response respond(const outbound::Request& request) {
    const std::string bucket_url = std::string(kEndpoint) + "/bucket";
    if (!request.url.starts_with(bucket_url)) {
      return error(404, "NoSuchBucket");
    }
    if (request.url.contains('?')) {
      return list(parameter(request.url, "prefix"), parameter(request.url, "continuation-token"));
    }
    const std::string key = decode(request.url.substr(bucket_url.size() + 1));
    if (request.method == "PUT") {
      objects[key] = request.body;
    } else if (request.method == "DELETE") {
      objects.erase(key);
    } else {
      return objects.contains(key) ? outbound::Response{.status = 200, .body = objects[key]}
                                   : error(404, "NoSuchKey");
    }
    return {.status = 200};
  }

  [[nodiscard]] outbound::Response list(const std::string& prefix, const std::string& token) const {
    std::string body = "<ListBucketResult>";
    auto object = objects.lower_bound(token.empty() ? prefix : token);
    const auto matches = [&] { return object != objects.end() && object->first.starts_with(prefix); };
    for (std::size_t count = 0; count < page_size && matches(); ++count, ++object) {
      body += fmt::format("<Contents><Key>{}</Key><Size>{}</Size></Contents>", object->first,
                          object->second.size());
    }
    body += fmt::format("<IsTruncated>{}</IsTruncated><NextContinuationToken>{}</NextContinuationToken>",
                        matches(), matches() ? object->first : "");
    return {.status = 200, .body = body + "</ListBucketResult>"};
  }

  std::mutex mutex_;
};

}  // namespace parley::backup_repository

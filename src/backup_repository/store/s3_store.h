// S3Store keeps objects in a bucket of an S3-compatible server. It puts the bucket's name in the URL's path,
// which needs no DNS name for each bucket. It retries a request after a temporary failure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "backup_repository/store/object_store.h"
#include "backup_repository/store/s3_address.h"
#include "backup_repository/store/s3_credentials.h"
#include "outbound/sender.h"

namespace parley::backup_repository {

struct S3Options {
  S3Location location;
  std::string endpoint;  // As parse_s3_endpoint() returns it.
  std::string region;
  S3Credentials credentials;
  std::string trusted_cas_pem;                       // If empty, the system's CAs are trusted.
  std::chrono::milliseconds first_retry_delay{250};  // Each further delay is three times as long.
  // If set, every request and retry ends by this time.
  std::optional<std::chrono::steady_clock::time_point> deadline;
};

class S3Store final : public ObjectStore {
 public:
  S3Store(S3Options options, outbound::Sender& sender) : options_(std::move(options)), sender_(sender) {}

  [[nodiscard]] std::string location() const override;
  [[nodiscard]] Result<void> put(const std::string& name, std::string_view bytes,
                                 const std::stop_token& stop) override;
  [[nodiscard]] Result<std::string> get(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> remove(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> list(const std::string& prefix, const ObjectVisitor& visit,
                                  const std::stop_token& stop) override;

 private:
  // `target` is the part of the URL after the bucket's name.
  [[nodiscard]] outbound::Request make_request(std::string method, const std::string& target,
                                               std::string_view body = {}) const;
  [[nodiscard]] std::string object_target(const std::string& name) const;
  // Sends the request, and returns the body of a successful response. Retries a few times with exponential
  // backoff after a temporary failure. `name` identifies the object in error messages.
  [[nodiscard]] Result<std::string> send(outbound::Request request, const std::string& name,
                                         const std::stop_token& stop);
  [[nodiscard]] Error explain_response(const outbound::Response& response, const std::string& name) const;

  const S3Options options_;
  outbound::Sender& sender_;
};

}  // namespace parley::backup_repository

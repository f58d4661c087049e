#include "tests/web_push/push_service.h"

#include <ctime>
#include <fstream>
#include <map>
#include <string_view>

#include "base/ensure.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/test_environment.h"
#include "tests/support/wait_until.h"
#include "tls/certificate_authority.h"

namespace parley::testing {
namespace {

// Returns the origin that the service has printed, or an empty string if it is not listening yet.
std::string origin_in_log(const std::string& log) {
  constexpr std::string_view kPrefix = "listening on ";
  const std::size_t start = log.find(kPrefix);
  const std::size_t end = log.find('\n', start);
  return end == std::string::npos ? "" : log.substr(start + kPrefix.size(), end - start - kPrefix.size());
}

}  // namespace

PushService::PushService() {
  const auto ca = tls::CertificateAuthority::create({}, std::time(nullptr)).value();
  ca_pem_ = ca.credential().chain_pem;
  const tls::Credential credential = ca.issue_certificate(base::NodeId(1), {"127.0.0.1"}, std::time(nullptr));
  const std::string pem_file = folder_.path() + "/service.pem";
  std::ofstream(pem_file) << credential.chain_pem << credential.key_pem;

  const std::string script = repository_root() / "tests/web_push/push_service.mjs";
  const std::string log_file = folder_.path() + "/service.log";
  process_ =
      launcher::ChildProcess::start({"node", script, pem_file}, log_file, launcher::ProcessGroup::inherited)
          .value();
  const bool has_settled = wait_until([&] {
    origin_ = origin_in_log(read_file_or_empty(log_file));
    return !origin_.empty() || process_->poll_exit().has_value();
  });
  if (!has_settled || origin_.empty()) {
    base::stop_process("the push service did not start:\n" + read_file_or_empty(log_file));
  }
}

BrowserSubscription PushService::subscribe(const std::string& vapid_public_key, std::size_t max_bytes) {
  const nlohmann::json options = {{"applicationServerKey", vapid_public_key}, {"maxBytes", max_bytes}};
  const nlohmann::json created = call("POST", origin_ + "/subscriptions", options.dump());
  return {.endpoint = created.at("endpoint"),
          .p256dh = created.at("keys").at("p256dh"),
          .auth = created.at("keys").at("auth")};
}

void PushService::set_next_response(const std::string& endpoint, unsigned status,
                                    const outbound::Headers& headers) {
  const nlohmann::json response = {
      {"status", status}, {"headers", std::map<std::string, std::string>(headers.begin(), headers.end())}};
  call("POST", endpoint + "/script", nlohmann::json::array({response}).dump());
}

nlohmann::json PushService::pushes(const std::string& endpoint) { return call("GET", endpoint + "/pushes"); }

nlohmann::json PushService::call(const std::string& method, const std::string& url, const std::string& body) {
  const outbound::Result result = client_.send({.method = method,
                                                .url = url,
                                                .source = outbound::UrlSource::settings,
                                                .body = body,
                                                .max_response_bytes = std::size_t{64} << 20,
                                                .trusted_cas_pem = ca_pem_},
                                               {});
  if (!result || result->status != 200) {
    base::stop_process("the push service failed: " + (result ? result->body : result.error().message));
  }
  return nlohmann::json::parse(result->body);
}

}  // namespace parley::testing

#include "outbound/transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/text/ascii_case.h"

namespace parley::outbound {
namespace {

constexpr std::size_t kMaxResponseHeaderBytes = std::size_t{64} << 10;
// The time limit for connecting to a server. libcurl divides it among the host's addresses, so that one dead
// address does not use up all of it.
constexpr std::chrono::milliseconds kConnectTimeout = std::chrono::seconds(15);

CurlList to_curl_list(const std::vector<std::string>& lines) {
  curl_slist* list = nullptr;
  for (const std::string& line : lines) {
    list = curl_slist_append(list, line.c_str());
  }
  return {list, &curl_slist_free_all};
}

std::string bracket_ipv6(const std::string& address) {
  return address.contains(':') ? "[" + address + "]" : address;
}

bool has_body(const Request& request) {
  return !request.body.empty() || request.method == "POST" || request.method == "PUT";
}

std::vector<std::string> header_lines(const Request& request) {
  std::vector<std::string> lines;
  bool has_content_type = false;
  for (const auto& [name, value] : request.headers) {
    // libcurl takes "Name:" as an instruction to omit a header, and "Name;" as a header with an empty value.
    lines.push_back(value.empty() ? name + ";" : name + ": " + value);
    has_content_type = has_content_type || base::to_lower_ascii(name) == "content-type";
  }
  if (has_body(request) && !has_content_type) {
    // Without this header, libcurl would label the body as an HTML form.
    lines.emplace_back("Content-Type: application/octet-stream");
  }
  return lines;
}

void set_method_and_body(CURL* transfer, const Request& request) {
  if (request.method == "HEAD") {
    curl_easy_setopt(transfer, CURLOPT_NOBODY, 1L);
    return;
  }
  curl_easy_setopt(transfer, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (has_body(request)) {
    curl_easy_setopt(transfer, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(transfer, CURLOPT_POSTFIELDS, request.body.data());
  }
}

// Sets the minimum TLS version, the trusted CAs and the AWS credentials of `transfer`. libcurl copies these
// values, so they need not outlive this function.
void set_credentials(CURL* transfer, const Request& request) {
  curl_easy_setopt(transfer, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!request.trusted_cas_pem.empty()) {
    std::string pem = request.trusted_cas_pem;
    curl_blob blob{.data = pem.data(), .len = pem.size(), .flags = CURL_BLOB_COPY};
    curl_easy_setopt(transfer, CURLOPT_CAINFO_BLOB, &blob);
    curl_easy_setopt(transfer, CURLOPT_CAINFO, nullptr);
    curl_easy_setopt(transfer, CURLOPT_CAPATH, nullptr);
  }
  if (const auto& aws = request.aws_signing) {
    curl_easy_setopt(transfer, CURLOPT_AWS_SIGV4,
                     fmt::format("aws:amz:{}:{}", aws->region, aws->service).c_str());
    curl_easy_setopt(transfer, CURLOPT_USERNAME, aws->access_key_id.c_str());
    curl_easy_setopt(transfer, CURLOPT_PASSWORD, aws->secret_access_key.c_str());
  }
}

// Sets the timeouts for the whole transfer and for connecting. `has_fallback` means that another address will
// be tried if this one fails. The connect timeout is then halved, to leave time for that address.
void set_timeouts(CURL* transfer, std::chrono::steady_clock::time_point deadline, bool has_fallback) {
  // Allow at least 1 ms even if the deadline has passed, because libcurl takes 0 to mean no timeout.
  const auto left =
      std::max(std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now()),
               std::chrono::milliseconds(1));
  curl_easy_setopt(transfer, CURLOPT_TIMEOUT_MS, static_cast<long>(left.count()));
  const auto connect_ms = static_cast<long>(std::min(left, kConnectTimeout).count());
  curl_easy_setopt(transfer, CURLOPT_CONNECTTIMEOUT_MS, has_fallback ? (connect_ms + 1) / 2 : connect_ms);
  curl_easy_setopt(transfer, CURLOPT_NOSIGNAL, 1L);
  // pin_addresses() puts the addresses that passed the address rules into libcurl's DNS cache. They must stay
  // there for as long as the transfer may need to connect.
  const auto pinned_for = std::chrono::ceil<std::chrono::seconds>(left) + std::chrono::minutes(1);
  curl_easy_setopt(transfer, CURLOPT_DNS_CACHE_TIMEOUT, static_cast<long>(pinned_for.count()));
}

// Returns the entries for CURLOPT_RESOLVE, or for CURLOPT_CONNECT_TO if there is a proxy. They make the
// transfer use the addresses in `destination`. Without them, libcurl or the proxy would look up the host
// again, and could get an address that was not checked against the address rules.
std::vector<std::string> pin_addresses(const Destination& destination, bool uses_proxy) {
  if (destination.is_host_numeric || destination.addresses.empty()) {
    return {};
  }
  if (uses_proxy) {
    return {fmt::format("::{}:", bracket_ipv6(destination.addresses.front()))};
  }
  std::vector<std::string> addresses;
  std::ranges::transform(destination.addresses, std::back_inserter(addresses), bracket_ipv6);
  // Without the plus sign, the entry would stay in libcurl's DNS cache forever.
  return {fmt::format("+{}:{}:{}", destination.host, destination.port, fmt::join(addresses, ","))};
}

int refuse_own_lookup(void* /*resolver*/, void* /*reserved*/, void* /*context*/) { return 1; }

int note_connection(void* has_connected, char* /*remote_address*/, char* /*local_address*/,
                    int /*remote_port*/, int /*local_port*/) {
  *static_cast<bool*>(has_connected) = true;
  return CURL_PREREQFUNC_OK;
}

Response make_response(CURL* transfer, std::string body) {
  long status = 0;
  curl_easy_getinfo(transfer, CURLINFO_RESPONSE_CODE, &status);
  Response response{.status = static_cast<unsigned>(status), .body = std::move(body)};
  constexpr int kLastRequest = -1;
  for (curl_header* header = curl_easy_nextheader(transfer, CURLH_HEADER, kLastRequest, nullptr);
       header != nullptr; header = curl_easy_nextheader(transfer, CURLH_HEADER, kLastRequest, header)) {
    response.headers.emplace_back(base::to_lower_ascii(header->name), header->value);
  }
  return response;
}

}  // namespace

Failure describe_failure(CURLcode code, const std::string& host, std::string_view detail) {
  switch (code) {
    case CURLE_ABORTED_BY_CALLBACK:
      return {FailureKind::cancelled, fmt::format("the request to {} was cancelled", host)};
    case CURLE_OPERATION_TIMEDOUT:
      return {FailureKind::timed_out, fmt::format("{} did not respond in time", host)};
    case CURLE_COULDNT_RESOLVE_PROXY:
      // Leave out libcurl's error message, because it may quote the proxy's URL, including the password.
      return {FailureKind::unreachable,
              fmt::format("the request to {} failed: the proxy's URL is malformed or its host name was not "
                          "found; check the setting outgoing-proxy, or --proxy for an import",
                          host)};
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_SSL_CACERT_BADFILE:
      return {FailureKind::untrusted, fmt::format("the TLS handshake with {} failed: {}", host, detail)};
    default:
      return {FailureKind::unreachable, fmt::format("the request to {} failed: {}", host, detail)};
  }
}

Transfer::Transfer(const Request& request, const Destination& destination, const std::string& proxy,
                   std::chrono::steady_clock::time_point deadline)
    : request_(request),
      host_(destination.host),
      deadline_(deadline),
      has_fallback_(!proxy.empty() && destination.addresses.size() > 1),
      headers_(to_curl_list(header_lines(request))),
      addresses_(to_curl_list(pin_addresses(destination, !proxy.empty()))) {
  CURL* const transfer = handle();
  curl_easy_setopt(transfer, CURLOPT_URL, destination.url.c_str());
  curl_easy_setopt(transfer, CURLOPT_PROTOCOLS_STR, "http,https");
  // Setting both options, even to empty text, makes libcurl ignore the environment's proxy variables.
  curl_easy_setopt(transfer, CURLOPT_PROXY, proxy.c_str());
  curl_easy_setopt(transfer, CURLOPT_NOPROXY, "");
  curl_easy_setopt(transfer, proxy.empty() ? CURLOPT_RESOLVE : CURLOPT_CONNECT_TO, addresses_.get());
  if (proxy.empty() && !destination.is_host_numeric) {
    curl_easy_setopt(transfer, CURLOPT_RESOLVER_START_FUNCTION, &refuse_own_lookup);
  }
  curl_easy_setopt(transfer, CURLOPT_USERAGENT, "Parley");
  curl_easy_setopt(transfer, CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(transfer, CURLOPT_ERRORBUFFER, error_text_.data());
  curl_easy_setopt(transfer, CURLOPT_WRITEFUNCTION, &Transfer::on_body);
  curl_easy_setopt(transfer, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(transfer, CURLOPT_HEADERFUNCTION, &Transfer::on_header);
  curl_easy_setopt(transfer, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(transfer, CURLOPT_PREREQFUNCTION, &note_connection);
  curl_easy_setopt(transfer, CURLOPT_PREREQDATA, &has_connected_);
  set_method_and_body(transfer, request);
  set_credentials(transfer, request);
  set_timeouts(transfer, deadline, has_fallback_);
}

Result Transfer::take_result(CURLcode code) {
  if (is_body_too_large_ && request_.discards_large_response) {
    Response response = make_response(handle(), {});
    response.is_body_discarded = true;
    return response;
  }
  if (is_body_too_large_ || header_bytes_ > kMaxResponseHeaderBytes) {
    return std::unexpected(
        Failure{FailureKind::response_too_large, fmt::format("the response of {} is too large", host_)});
  }
  if (code != CURLE_OK) {
    return std::unexpected(describe_failure(
        code, host_, error_text_[0] == '\0' ? curl_easy_strerror(code) : error_text_.data()));
  }
  return make_response(handle(), std::move(body_));
}

bool Transfer::may_try_next_address(const Result& result) const {
  // Once connected, the request may have reached the server, and must not be sent twice.
  return !result && has_fallback_ && !has_connected_ && result.error().kind != FailureKind::untrusted &&
         result.error().kind != FailureKind::cancelled && std::chrono::steady_clock::now() < deadline_;
}

std::size_t Transfer::on_body(const char* bytes, std::size_t /*always_one*/, std::size_t size,
                              void* context) {
  auto& self = *static_cast<Transfer*>(context);
  if (self.body_.size() + size > self.request_.max_response_bytes) {
    self.is_body_too_large_ = true;
    return CURL_WRITEFUNC_ERROR;
  }
  self.body_.append(bytes, size);
  return size;
}

std::size_t Transfer::on_header(const char* /*bytes*/, std::size_t /*always_one*/, std::size_t size,
                                void* context) {
  auto& self = *static_cast<Transfer*>(context);
  self.header_bytes_ += size;
  return self.header_bytes_ > kMaxResponseHeaderBytes ? CURL_WRITEFUNC_ERROR : size;
}

}  // namespace parley::outbound

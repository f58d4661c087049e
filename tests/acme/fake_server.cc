#include "tests/acme/fake_server.h"

#include <sodium/utils.h>

#include <nlohmann/json.hpp>

#include "base/ensure.h"
#include "base/unsigned_bytes.h"
#include "tls/base64url.h"
#include "tls/openssl.h"

namespace parley::acme {
namespace {

using nlohmann::json;

std::string from_base64url(const std::string& text) {
  std::string bytes(text.size(), '\0');
  std::size_t size_bytes = 0;
  base::ensure(sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                                 text.size(), nullptr, &size_bytes, nullptr,
                                 sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0,
               "the client sends base64url");
  return bytes.substr(0, size_bytes);
}

outbound::Response json_response(const json& body, const std::string& location = "") {
  return {.status = 200, .headers = {{"location", location}}, .body = body.dump()};
}

// Returns a certificate with the key and the names of the signing request.
std::string issue_from_request(const std::string& der, std::int64_t now_unix_s, std::int64_t lifetime_s,
                               long serial) {
  const unsigned char* start = base::unsigned_bytes(der);
  const tls::Owned<X509_REQ, X509_REQ_free> request(
      d2i_X509_REQ(nullptr, &start, static_cast<long>(der.size())));
  base::ensure(request && X509_REQ_verify(request.get(), X509_REQ_get0_pubkey(request.get())) == 1,
               "the client sends a valid signing request");
  const tls::Certificate certificate(X509_new());
  X509_set_version(certificate.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate.get()), serial);
  X509_set_pubkey(certificate.get(), X509_REQ_get0_pubkey(request.get()));
  ASN1_TIME_set(X509_getm_notBefore(certificate.get()), now_unix_s);
  ASN1_TIME_set(X509_getm_notAfter(certificate.get()), now_unix_s + lifetime_s);
  auto* const extensions = X509_REQ_get_extensions(request.get());
  X509_add_ext(certificate.get(), sk_X509_EXTENSION_value(extensions, 0), -1);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  // The DER value below sets the Authority Key Identifier to the three bytes "key".
  const tls::Owned<X509_EXTENSION, X509_EXTENSION_free> key_id(
      X509V3_EXT_conf_nid(nullptr, nullptr, NID_authority_key_identifier, "DER:30:05:80:03:6b:65:79"));
  X509_add_ext(certificate.get(), key_id.get(), -1);
  const tls::Key issuer(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  X509_sign(certificate.get(), issuer.get(), EVP_sha256());
  return tls::to_pem(*certificate);
}

}  // namespace

struct FakeServer::Signed {
  std::string origin;
  std::string resource;
  std::string id;  // The last part of the URL's path.
  std::string account_url;
  json payload;
};

outbound::Response FakeServer::problem(unsigned status, const std::string& type) {
  return {
      .status = status,
      .body = json{{"type", "urn:ietf:params:acme:error:" + type}, {"detail", "details of " + type}}.dump()};
}

outbound::Result FakeServer::unreachable() {
  return std::unexpected(outbound::Failure{.message = "cannot connect to ca.test"});
}

outbound::Result FakeServer::send(const outbound::Request& request, const std::stop_token& /*stop*/) {
  const std::size_t path = request.url.find('/', std::string("https://").size()) + 1;
  const std::string resource = request.url.substr(path, request.url.find('/', path) - path);
  requests.push_back(resource);
  if (auto replaced = before ? before(resource) : std::nullopt) {
    return *replaced;
  }
  outbound::Response response = respond(request, request.url.substr(0, path), resource);
  if (request.method != "GET") {
    response.headers.emplace_back("replay-nonce", *nonces_.insert(std::to_string(++next_id_)).first);
  }
  return (after ? after(resource) : std::nullopt).value_or(response);
}

outbound::Response FakeServer::respond(const outbound::Request& request, const std::string& origin,
                                       const std::string& resource) {
  if (resource == "directory") {
    return json_response({{"newNonce", origin + "nonce"},
                          {"newAccount", origin + "new-account"},
                          {"newOrder", origin + "new-order"},
                          {"revokeCert", origin + "revoke"},
                          {"renewalInfo", renewal_info ? json(origin + "renewal-info") : json()}});
  }
  if (request.method != "POST") {
    return {.status = 200, .body = resource == "renewal-info" ? renewal_info.value() : ""};
  }
  const json body = json::parse(request.body);
  const json header = json::parse(from_base64url(body.at("protected")));
  const json payload = json::parse(from_base64url(body.at("payload")), nullptr, false);
  base::ensure(header.at("url") == request.url, "the client signs the URL");
  if (nonces_.erase(header.at("nonce").get<std::string>()) == 0) {
    return problem(400, "badNonce");
  }
  if (resource == "revoke") {
    revoked.push_back(from_base64url(payload.at("certificate")));
    return {.status = 200};
  }
  if (resource == "new-account") {
    const std::string key = header.at("jwk").dump();
    const std::string url = origin + "account/" + tls::base64url(tls::sha256(key));
    accounts.try_emplace(url, Account{.public_key = key, .contact = payload.value("contact", json()).dump()});
    return json_response({{"status", "valid"}}, url);
  }
  return respond_to_account({.origin = origin,
                             .resource = resource,
                             .id = request.url.substr(request.url.rfind('/') + 1),
                             .account_url = header.at("kid"),
                             .payload = payload});
}

outbound::Response FakeServer::respond_to_account(const Signed& request) {
  const auto account = accounts.find(request.account_url);
  if (account == accounts.end()) {
    return problem(400, "accountDoesNotExist");
  }
  if (account->second.is_deactivated) {
    return problem(403, "unauthorized");
  }
  if (request.resource == "account") {
    account->second.is_deactivated = request.payload.contains("status");
    account->second.contact = request.payload.value("contact", json()).dump();
    return json_response({{"status", "valid"}});
  }
  if (request.resource == "new-order") {
    orders.push_back({.account_url = request.account_url,
                      .domain = request.payload.at("identifiers").at(0).at("value"),
                      .replaces = request.payload.value("replaces", "")});
    return json_response({{"status", "pending"}},
                         request.origin + "order/" + std::to_string(orders.size() - 1));
  }
  const std::size_t index = std::stoul(request.id);
  if (index >= orders.size() || orders[index].account_url != request.account_url) {
    return problem(404, "malformed");
  }
  return respond_to_order(request, orders[index]);
}

outbound::Response FakeServer::respond_to_order(const Signed& request, Order& order) {
  const auto url = [&request](const std::string& name) { return request.origin + name + "/" + request.id; };
  const std::string token = "token" + request.id;
  if (request.resource == "certificate") {
    return {.status = 200, .body = order.chain_pem};
  }
  if (request.resource == "authorization") {
    const bool has_failed = order.status == "invalid";
    const std::string status = has_failed || order.status == "pending" ? order.status : "valid";
    json challenges = json::array({{{"type", "dns-account-01"}}});
    const bool has_error = has_failed || (status == "pending" && failed_challenge_status);
    const std::string attempted_status = has_error ? failed_challenge_status.value_or(status) : status;
    for (const std::string type : {"http-01", "tls-alpn-01"}) {
      const bool is_attempted = type == order.attempted_challenge;
      challenges.push_back(
          {{"type", type},
           {"url", url(type)},
           {"token", token},
           {"status", is_attempted ? attempted_status : "pending"},
           {"error", is_attempted && has_error ? json::parse(problem(400, "connection").body) : json()}});
    }
    return json_response({{"status", status}, {"challenges", challenges}});
  }
  if (request.resource.ends_with("-01") && order.status == "pending") {
    const std::string expected =
        token + "." + tls::base64url(tls::sha256(accounts.at(order.account_url).public_key));
    order.attempted_challenge = request.resource;
    if (!validate || validate(request.resource, token, expected)) {
      order.status = "ready";
    } else if (!failed_challenge_status) {
      order.status = "invalid";
    }
  }
  if (request.resource == "finalize") {
    if (order.status != "ready") {
      return problem(403, "orderNotReady");
    }
    issued.push_back(now_unix_s_());
    order.chain_pem = issue_from_request(from_base64url(request.payload.at("csr")), now_unix_s_(), lifetime_s,
                                         127 + static_cast<long>(issued.size()));
    order.status = "processing";
  }
  const json body = {{"status", order.status},
                     {"authorizations", json::array({url("authorization")})},
                     {"finalize", url("finalize")},
                     {"certificate", url("certificate")}};
  if (request.resource == "order" && order.status == "processing") {
    // This response still says "processing", so the client has to poll once more to see the new status.
    order.status = "valid";
  }
  return json_response(body);
}

}  // namespace parley::acme

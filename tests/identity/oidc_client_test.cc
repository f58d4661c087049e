#include "identity/oidc_client.h"

#include <openssl/hmac.h>

#include <array>
#include <map>

#include "base/unsigned_bytes.h"
#include "identity/json_fields.h"
#include "tests/identity/test_support.h"
#include "tls/base64url.h"

namespace parley::identity {
namespace {

constexpr std::int64_t kNowSeconds = 1'800'000'000;
constexpr const char* kConfigurationPath = "/.well-known/openid-configuration";

// The fixture acts as the provider, so no request leaves the process.
struct Oidc : ::testing::Test, outbound::Sender {
  OidcSettings settings{.issuer = "https://id.test", .client_id = "chat", .client_secret = "s:+"};
  // The verifier is the example of RFC 7636, appendix B.
  LoginAttempt attempt{"https://chat.test/back", "state1", "nonce1",
                       "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"};
  Json configuration = Json::parse(R"({
      "issuer": "https://id.test", "authorization_endpoint": "https://id.test/auth?p=1",
      "token_endpoint": "https://id.test/token", "jwks_uri": "https://id.test/keys",
      "userinfo_endpoint": "https://id.test/me"})");
  Json claims = {{"iss", "https://id.test"},
                 {"aud", "chat"},
                 {"sub", "u1"},
                 {"nonce", "nonce1"},
                 {"exp", kNowSeconds + 3600}};
  Json user_info = {{"sub", "u1"}};
  TestKey key{"ES256"};
  Json key_fields = {{"kid", "k1"}};
  bool rejects_basic = false;
  std::map<std::string, outbound::Result> overrides;               // By path.
  std::map<std::string, std::vector<outbound::Request>> requests;  // By path.
  std::int64_t now_ms = kNowSeconds * 1000;
  OidcClient client{*this, "test CAs"};

  static std::string authorization_of(const outbound::Request& request) {
    return std::map(request.headers.begin(), request.headers.end())["Authorization"];
  }

  [[nodiscard]] std::string header() const {
    return Json{{"alg", key.algorithm()}, {"kid", key_fields["kid"]}}.dump();
  }

  [[nodiscard]] Json document(const std::string& path) const {
    if (path == "/token") {
      return {{"id_token", key.sign_token(header(), claims.dump())}, {"access_token", "access1"}};
    }
    if (path == "/keys") {
      Json jwk = Json::parse(key.jwk());
      jwk.update(key_fields);
      const Json symmetric = {{"kty", "oct"}, {"k", tls::base64url(settings.client_secret)}};
      return {{"keys", Json::array({symmetric, jwk})}};
    }
    return path == "/me" ? user_info : configuration;
  }

  outbound::Result send(const outbound::Request& request, const std::stop_token&) override {
    EXPECT_EQ(request.source, outbound::UrlSource::api);
    EXPECT_EQ(request.trusted_cas_pem, "test CAs");
    const std::string path = request.url.substr(std::string_view("https://id.test").size());
    requests[path].push_back(request);
    if (overrides.contains(path)) {
      return overrides.at(path);
    }
    if (rejects_basic && authorization_of(request).starts_with("Basic")) {
      return outbound::Response{.status = 400, .body = R"({"error":"invalid_client"})"};
    }
    return outbound::Response{.status = 200, .body = document(path).dump()};
  }

  void respond(const std::string& path, unsigned status, const std::string& body) {
    overrides[path] = outbound::Response{.status = status, .body = body};
  }
  Result<void> check() { return client.check(settings, now_ms, {}); }
  Result<Identity> redeem() { return client.redeem(settings, attempt, "c&1", now_ms, {}); }
  Result<Identity> redeem_token(const std::string& token) {
    respond("/token", 200, R"({"access_token":"access1","id_token":")" + token + "\"}");
    return redeem();
  }
  // A null value removes the claim.
  Result<Identity> redeem_with(const char* claim, const Json& value) {
    Json changed = claims;
    changed.merge_patch({{claim, value}});
    return redeem_token(key.sign_token(header(), changed.dump()));
  }
};

TEST_F(Oidc, BuildsTheAuthorizationUrl) {
  settings.scopes = " groups  openid ";
  EXPECT_EQ(client.authorization_url(settings, attempt, now_ms, {}).value(),
            "https://id.test/auth?p=1&response_type=code&client_id=chat"
            "&redirect_uri=https%3A%2F%2Fchat.test%2Fback&scope=openid%20profile%20email%20groups"
            "&state=state1&nonce=nonce1&code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
            "&code_challenge_method=S256");
}

TEST_F(Oidc, RedeemsACodeWithBasicAuthentication) {
  EXPECT_EQ(redeem().value().subject, "u1");
  EXPECT_EQ(requests["/token"].at(0).body,
            "grant_type=authorization_code&code=c%261&redirect_uri=https%3A%2F%2Fchat.test%2Fback"
            "&code_verifier=" +
                attempt.code_verifier);
  EXPECT_EQ(authorization_of(requests["/token"].at(0)), "Basic Y2hhdDpzJTNBJTJC");
  EXPECT_EQ(authorization_of(requests["/me"].at(0)), "Bearer access1");
}

TEST_F(Oidc, UsesTheFormIfBasicAuthenticationDoesNotWork) {
  rejects_basic = true;
  EXPECT_TRUE(fails_with(redeem(), "client secret"));
  Json& methods = configuration["token_endpoint_auth_methods_supported"];
  for (const char* method : {"client_secret_post", "client_secret_basic"}) {
    methods.push_back(method);
    requests.clear();
    ASSERT_TRUE(check() && redeem());
    EXPECT_EQ(requests["/token"].size(), methods.size());
    EXPECT_TRUE(requests["/token"].back().body.ends_with("&client_id=chat&client_secret=s%3A%2B"));
  }
  settings.client_secret.clear();
  ASSERT_TRUE(redeem());
  EXPECT_TRUE(requests["/token"].back().body.ends_with("&client_id=chat"));
}

TEST_F(Oidc, RejectsEachWrongClaim) {
  EXPECT_TRUE(fails_with(redeem_with("iss", "https://id.test/"), "issuer"));
  EXPECT_TRUE(fails_with(redeem_with("aud", "other"), "audience"));
  EXPECT_TRUE(fails_with(redeem_with("aud", {"chat", "other"}), "audience"));
  EXPECT_TRUE(fails_with(redeem_with("azp", "other"), "audience"));
  EXPECT_TRUE(fails_with(redeem_with("nonce", "other"), "nonce"));
  EXPECT_TRUE(fails_with(redeem_with("exp", kNowSeconds - 60), "expired"));
  EXPECT_TRUE(fails_with(redeem_with("nbf", kNowSeconds + 61), "not valid yet"));
  EXPECT_TRUE(fails_with(redeem_with("sub", std::string(256, 'x')), "255 bytes"));
  for (const char* claim : {"iss", "aud", "nonce", "exp", "sub"}) {
    EXPECT_FALSE(redeem_with(claim, nullptr)) << claim;
    EXPECT_FALSE(redeem_with(claim, true)) << claim;
  }
  EXPECT_TRUE(redeem_with("exp", kNowSeconds - 59));
  EXPECT_TRUE(redeem_with("aud", Json::array({"chat"})));
  claims["azp"] = "chat";
  EXPECT_TRUE(redeem_with("aud", {"other", "chat"}));
}

TEST_F(Oidc, RejectsAWrongSignatureOrHeader) {
  const std::string payload = claims.dump();
  EXPECT_TRUE(redeem_token(key.sign_token(R"({"alg":"ES256"})", payload)));
  EXPECT_TRUE(fails_with(redeem_token(TestKey("ES256").sign_token(header(), payload)), "signature"));
  for (const char* wrong : {R"({"alg":"RS256"})", R"({"alg":"ES256","kid":"k2"})",
                            R"({"alg":"ES256","crit":["x"]})", R"({"alg":1})", "[]", ""}) {
    EXPECT_FALSE(redeem_token(key.sign_token(wrong, payload))) << wrong;
  }
  EXPECT_FALSE(redeem_token(key.sign_token(header(), "")));
}

TEST_F(Oidc, RejectsUnsignedAndSymmetricTokens) {
  const std::string payload = "." + tls::base64url(claims.dump());
  EXPECT_TRUE(fails_with(redeem_token(tls::base64url(R"({"alg":"none"})") + payload + "."), "algorithm"));
  const std::string message = tls::base64url(R"({"alg":"HS256"})") + payload;
  for (const std::string& secret : {settings.client_secret, key.jwk()}) {
    std::array<unsigned char, 32> mac{};
    HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), base::unsigned_bytes(message),
         message.size(), mac.data(), nullptr);
    const std::string signature = tls::base64url(tls::view_of(mac.data(), mac.size()));
    EXPECT_TRUE(fails_with(redeem_token(message + "." + signature), "algorithm"));
  }
}

TEST_F(Oidc, IgnoresUnsuitableKeys) {
  key = TestKey("RS256", 1024);
  EXPECT_TRUE(fails_with(check(), "no usable signing key"));
  key = TestKey("RS256");
  key_fields["alg"] = "PS256";
  EXPECT_TRUE(fails_with(redeem(), "signature"));
  key_fields["use"] = "enc";
  EXPECT_TRUE(fails_with(check(), "no usable signing key"));
}

TEST_F(Oidc, PicksUpARotatedKeyAtOnce) {
  ASSERT_TRUE(redeem());
  const std::string old_token = key.sign_token(header(), claims.dump());
  key_fields["kid"] = "k2";
  for (const char* algorithm : {"RS256", "PS256", "ES256"}) {
    key = TestKey(algorithm);
    EXPECT_TRUE(redeem()) << algorithm;
  }
  EXPECT_TRUE(fails_with(redeem_token(old_token), "signature"));
}

TEST_F(Oidc, CachesAFewProvidersForTenMinutes) {
  const auto& fetches = requests[kConfigurationPath];
  ASSERT_TRUE(redeem() && redeem());
  EXPECT_EQ(fetches.size(), 1U);
  now_ms += 599'999;
  ASSERT_TRUE(redeem());
  EXPECT_EQ(fetches.size(), 1U);
  now_ms += 1;
  ASSERT_TRUE(redeem() && check());
  EXPECT_EQ(fetches.size(), 3U);
  for (const std::string path : {"/a", "/b", "/c", "/d", ""}) {
    configuration["issuer"] = settings.issuer = "https://id.test" + path;
    ASSERT_TRUE(client.authorization_url(settings, attempt, ++now_ms, {}));
  }
  EXPECT_EQ(fetches.size(), 4U);
}

TEST_F(Oidc, ExplainsMistakesInTheSettings) {
  settings.issuer += kConfigurationPath;
  EXPECT_TRUE(fails_with(check(), "without \"/.well-known"));
  settings.issuer = "http://id.test";
  EXPECT_TRUE(fails_with(check(), "begins with https://"));
  settings.issuer = "https://id.test/other";
  EXPECT_TRUE(fails_with(check(), "different issuer"));
  settings.issuer = "https://id.test/";
  EXPECT_TRUE(fails_with(check(), "exactly \"https://id.test\""));
  configuration["issuer"] = settings.issuer;
  EXPECT_TRUE(check());
  configuration["id_token_signing_alg_values_supported"] = {"HS256", "none"};
  EXPECT_TRUE(fails_with(check(), "signing algorithm"));
  configuration["authorization_endpoint"] = "javascript:void(0)";
  EXPECT_TRUE(fails_with(check(), "authorization_endpoint"));
}

TEST_F(Oidc, NamesTheUrlOfAMissingConfiguration) {
  respond(kConfigurationPath, 404, "");
  EXPECT_TRUE(fails_with(check(), "https://id.test/.well-known/openid-configuration"));
  EXPECT_TRUE(fails_with(check(), "Check the issuer"));
}

TEST_F(Oidc, ClassifiesFailuresWithoutQuotingTheResponse) {
  for (const char* path : {kConfigurationPath, "/keys", "/token", "/me"}) {
    SCOPED_TRACE(path);
    for (const unsigned status : {200U, 302U, 404U, 429U, 503U}) {
      respond(path, status, R"({"error":"PRIVATE","issuer":"PRIVATE"})");
      const auto result = redeem();
      ASSERT_TRUE(
          fails_with(result, "provider", status >= 429 ? ErrorKind::unavailable : ErrorKind::invalid));
      EXPECT_FALSE(result.error().message.contains("PRIVATE"));
    }
    overrides[path] = std::unexpected(outbound::Failure{outbound::FailureKind::timed_out, "too slow"});
    EXPECT_TRUE(fails_with(redeem(), "too slow", ErrorKind::unavailable));
    overrides[path] = std::unexpected(outbound::Failure{outbound::FailureKind::address_refused, "refused"});
    EXPECT_TRUE(fails_with(redeem(), "refused"));
    overrides.clear();
  }
  respond("/token", 400, R"({"error":"invalid_grant"})");
  EXPECT_TRUE(fails_with(redeem(), "used already"));
}

TEST_F(Oidc, MergesUserInfoWithTheSameSubject) {
  claims["name"] = "Ada";
  user_info.update({{"name", "Other"}, {"preferred_username", "ada"}});
  EXPECT_EQ(redeem().value().name, "Ada");
  EXPECT_EQ(redeem().value().preferred_username, "ada");
  user_info["sub"] = "u2";
  EXPECT_TRUE(fails_with(redeem(), "different subject"));
  configuration.erase("userinfo_endpoint");
  EXPECT_TRUE(check() && redeem());
}

TEST_F(Oidc, DropsAnUnverifiedEmailAddress) {
  user_info["email"] = "ada@example.org";
  EXPECT_EQ(redeem().value().email, "ada@example.org");
  EXPECT_EQ(redeem_with("email_verified", false).value().email, "");
  user_info["email_verified"] = "false";
  EXPECT_FALSE(redeem_with("email_verified", true).value().has_claim("email", "ada@example.org"));
}

TEST_F(Oidc, MatchesClaimsByNameOrPath) {
  claims.update(Json::parse(R"({"groups": ["staff", 7], "admin": true, "a.b": "literal",
                                "a": {"b": "nested", "roles": ["owner"]},
                                "resource_access": {"chat": {"roles": ["guest"]},
                                                    "chat.example.org": {"roles": ["admin"]}},
                                "x": {"y": {"z": "short"}}, "x.y": {"z": "long", "w": "only"}})"));
  const Identity person = redeem().value();
  EXPECT_TRUE(person.has_claim("groups", "staff"));
  EXPECT_TRUE(person.has_claim("groups", "7"));
  EXPECT_TRUE(person.has_claim("admin", "true"));
  EXPECT_TRUE(person.has_claim("a.roles", "owner"));
  EXPECT_TRUE(person.has_claim("a.b", "literal"));
  EXPECT_FALSE(person.has_claim("a.b", "nested"));
  EXPECT_FALSE(person.has_claim("groups", "Staff"));
  EXPECT_FALSE(person.has_claim("missing", "null"));
  EXPECT_FALSE(person.has_claim("admin.x", "true"));
  // A JSON key may itself contain dots, so a path can be split into keys in several ways. If more than one
  // split leads to a claim, the split at the earliest dot is used.
  EXPECT_TRUE(person.has_claim("resource_access.chat.example.org.roles", "admin"));
  EXPECT_FALSE(person.has_claim("resource_access.chat.example.org.roles", "guest"));
  EXPECT_FALSE(person.has_claim("resource_access.chat.roles", "admin"));
  EXPECT_TRUE(person.has_claim("x.y.w", "only"));
  EXPECT_TRUE(person.has_claim("x.y.z", "short"));
  EXPECT_FALSE(person.has_claim("x.y.z", "long"));
}

TEST_F(Oidc, HandlesDamagedResponses) {
  respond("/me", 200, R"({"sub":"u1","x":)" + std::string(100'000, '[') + std::string(100'000, ']') + "}");
  EXPECT_TRUE(fails_with(redeem(), "JSON"));
  for (const char* path : {"/keys", "/token", "/me"}) {
    overrides.clear();
    for_each_mutation(document(path).dump(), [&](const std::string& body) {
      respond(path, 200, body);
      if (check()) {
        const auto person = redeem();
        EXPECT_TRUE(!person || Json::parse(person->claims_json) == claims);
      }
    });
  }
}

}  // namespace

}  // namespace parley::identity

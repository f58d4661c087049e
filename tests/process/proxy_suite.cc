// Runs nginx, Caddy and Apache in front of a node, each with the configuration from
// docs/operate/reverse-proxy.md. The web app's calls must pass through the proxy, and watch events must
// arrive without being buffered.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ensure.h"
#include "parley/v1/api.pb.h"
#include "tests/gateway/http_connection.h"
#include "tests/process/support/cluster.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/test_environment.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr std::string_view kHostName = "chat.example.org";
constexpr std::string_view kDocumentedNodeAddress =
    "127.0.0.1:8080";  // The node's address in docs/operate/reverse-proxy.md.

// The folder and the port that one proxy process uses.
struct ProxyEnvironment {
  fs::path folder;
  std::uint16_t port = 0;
};

// Describes one kind of proxy. The operator's manual shows a block of configuration for each kind. `start`
// embeds that block in a complete configuration file, and returns the command that runs the proxy.
struct Proxy {
  std::string name;
  // The text in the documented block that the test replaces with its own listen address.
  std::string documented_listen_address;
  std::function<std::vector<std::string>(const ProxyEnvironment&, const std::string& block)> start;
};

// Looks for the program among those that ./dev has unpacked, and then among the installed ones.
std::string find_program(const std::string& name) {
  const fs::path unpacked = repository_root() / "build/unpacked";
  for (const fs::path& folder :
       {unpacked / "usr/sbin", unpacked / "usr/bin", fs::path("/usr/sbin"), fs::path("/usr/local/sbin"),
        fs::path("/usr/bin"), fs::path("/usr/local/bin")}) {
    if (fs::exists(folder / name)) {
      return folder / name;
    }
  }
  ADD_FAILURE() << "there is no " << name << "; ./dev test installs it";
  return "false";
}

std::string write_config(const ProxyEnvironment& environment, const std::string& text) {
  const fs::path path = environment.folder / "proxy.conf";
  std::ofstream(path) << text;
  return path;
}

std::vector<std::string> start_nginx(const ProxyEnvironment& environment, const std::string& block) {
  std::string http = "access_log off; gzip on;\n";
  for (const char* kind : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"}) {
    http += fmt::format("{}_temp_path {}/{};\n", kind, environment.folder.string(), kind);
  }
  const auto config = write_config(
      environment,
      fmt::format(
          "daemon off; master_process off; error_log stderr; pid {}/pid;\nevents {{}}\nhttp {{\n{}{}}}\n",
          environment.folder.string(), http, block));
  return {find_program("nginx"), "-p", environment.folder, "-e", "stderr", "-c", config};
}

std::vector<std::string> start_caddy(const ProxyEnvironment& environment, const std::string& block) {
  const auto config = write_config(environment, "{\nadmin off\nauto_https off\n}\n" + block);
  return {"env",
          "HOME=" + environment.folder.string(),
          "XDG_CONFIG_HOME=" + environment.folder.string(),
          "XDG_DATA_HOME=" + environment.folder.string(),
          find_program("caddy"),
          "run",
          "--adapter",
          "caddyfile",
          "--config",
          config};
}

std::vector<std::string> start_apache(const ProxyEnvironment& environment, const std::string& block) {
  const std::string folder = environment.folder;
  std::string modules;
  for (const char* name : {"mpm_event", "authz_core", "proxy", "proxy_http"}) {
    modules += fmt::format("LoadModule {0}_module /usr/lib/apache2/modules/mod_{0}.so\n", name);
  }
  const auto config = write_config(
      environment, fmt::format("ServerRoot {0}\nServerName localhost\nDefaultRuntimeDir {0}\nPidFile "
                               "{0}/pid\nErrorLog {0}/error.log\n"
                               "User nobody\nGroup nogroup\n{1}Listen 127.0.0.1:{2}\n{3}",
                               folder, modules, environment.port, block));
  // -X makes Apache run as a single process. Killing that process at the end of the test then leaves no
  // workers behind.
  return {find_program("apache2"), "-X", "-f", config};
}

const std::vector<Proxy>& proxies() {
  static const std::vector<Proxy> all = {{"nginx", "listen 80", start_nginx},
                                         {"caddyfile", std::string(kHostName), start_caddy},
                                         {"apache", "*:80", start_apache}};
  return all;
}

// Replaces the first occurrence of `what`. Fails the test if the documented configuration does not contain
// it.
std::string replace_first(std::string text, std::string_view what, const std::string& with) {
  const auto at = text.find(what);
  EXPECT_NE(at, std::string::npos) << "the configuration in the docs has no " << what;
  return at == std::string::npos ? text : text.replace(at, what.size(), with);
}

class ProxySuite : public ::testing::TestWithParam<Proxy> {
 protected:
  // Returns the fenced block of docs/operate/reverse-proxy.md whose language tag is the proxy's name.
  static std::string documented_block() {
    const std::string page = read_file_or_empty(repository_root() / "docs/operate/reverse-proxy.md");
    const std::string fence = "\n```" + GetParam().name + "\n";
    const auto begin = page.find(fence);
    EXPECT_NE(begin, std::string::npos)
        << "docs/operate/reverse-proxy.md has no block of " << GetParam().name;
    return begin == std::string::npos
               ? ""
               : page.substr(begin + fence.size(), page.find("\n```", begin + 1) + 1 - begin - fence.size());
  }

  void start_proxy() {
    environment_ = {folder_.path(), free_port()};
    const std::string listen_address =
        GetParam().name == "nginx"       ? fmt::format("listen 127.0.0.1:{}", environment_.port)
        : GetParam().name == "caddyfile" ? fmt::format("http://{}:{}", kHostName, environment_.port)
                                         : fmt::format("127.0.0.1:{}", environment_.port);
    std::string block =
        replace_first(documented_block(), GetParam().documented_listen_address, listen_address);
    block =
        replace_first(std::move(block), kDocumentedNodeAddress, base::to_string(cluster_.http_address(1)));
    proxy_.emplace(GetParam().start(environment_, block), folder_.path() / "proxy.log");
    EXPECT_TRUE(wait_until([this] { return send_request("GET", "/healthz", {}).status == 200; }))
        << read_file_or_empty(folder_.path() / "proxy.log")
        << read_file_or_empty(folder_.path() / "error.log");
  }

  [[nodiscard]] test::Headers browser_headers(const test::Headers& more) const {
    test::Headers headers = {{"Host", fmt::format("{}:{}", kHostName, environment_.port)}};
    headers.insert(headers.end(), more.begin(), more.end());
    return headers;
  }
  [[nodiscard]] test::HttpReply send_request(std::string_view verb, std::string_view path,
                                             const test::Headers& more, std::string_view body = {}) const {
    return test::HttpConnection("127.0.0.1", environment_.port)
        .round_trip(verb, path, browser_headers(more), body);
  }
  // Makes a unary call through the proxy, with the headers that the web app sends.
  template <class Response, class Request>
  Response call(const std::string& method, const Request& request, const std::string& token) const {
    const auto reply = send_request("POST", "/parley.v1." + method,
                                    web_app_headers("application/proto", token), request.SerializeAsString());
    EXPECT_EQ(reply.status, 200) << method << ": " << reply.body;
    Response response;
    EXPECT_TRUE(response.ParseFromString(reply.body));
    return response;
  }
  [[nodiscard]] static test::Headers web_app_headers(const std::string& type, const std::string& token) {
    test::Headers headers = {
        // The origin is https, as if another proxy in front of the one under test had terminated TLS.
        {"Origin", fmt::format("https://{}", kHostName)},
        {"Sec-Fetch-Site", "same-origin"},
        {"Accept-Encoding", "gzip, deflate, br"},
        {"Connect-Protocol-Version", "1"},
        {"Content-Type", type}};
    if (!token.empty()) {
      headers.emplace_back("Authorization", "Bearer " + token);
    }
    return headers;
  }

  Cluster cluster_{1};
  TempFolder folder_;
  ProxyEnvironment environment_;
  std::optional<Process> proxy_;
};

TEST_P(ProxySuite, ServesWebAppAndStreamsEventsWithoutBuffering) {
  cluster_.wait_for_leader();
  start_proxy();
  EXPECT_THAT(send_request("GET", "/", {{"Sec-Fetch-Site", "none"}}).body, HasSubstr("<div id=\"app\""));
  v1::CreateAccountRequest ann;
  ann.set_name("ann");
  ann.set_password("password-ann");
  const auto token = call<v1::CreateAccountResponse>("AccountService/CreateAccount", ann, "").token();

  v1::SendMessageRequest message;
  message.set_recipient("ann");
  message.set_body(std::string(15'000, 'x'));  // Larger than a proxy's read buffer.

  // Caddy sometimes ends a watch right after the watch has started. If a response starts before the request
  // body has been read to its end, Go's HTTP server closes that body. Closing the body can close the whole
  // stream. The web app reopens any stream that ends, so the test retries too.
  v1::WatchResponse event;
  v1::SendMessageResponse sent;
  ASSERT_TRUE(wait_until([&] {
    test::HttpConnection stream("127.0.0.1", environment_.port);
    EXPECT_TRUE(stream.request("POST", "/parley.v1.MessageService/Watch",
                               browser_headers(web_app_headers("application/connect+proto", token)),
                               test::as_envelope("")));
    const auto head = stream.read_reply_head().value_or(test::HttpReply{});
    EXPECT_EQ(head.status, 200);
    EXPECT_EQ(head.header("content-encoding"), "");
    const auto read_event = [&] {
      const auto envelope = stream.read_envelope();
      return envelope && event.ParseFromString(envelope->message);
    };
    if (!read_event() || !event.has_heartbeat()) {
      return false;
    }
    sent = call<v1::SendMessageResponse>("MessageService/SendMessage", message, token);
    while (read_event() && event.has_heartbeat()) {
    }
    return event.has_message();
  }));
  EXPECT_EQ(event.message().id(), sent.message().id());
}

void PrintTo(const Proxy& proxy, std::ostream* out) { *out << proxy.name; }

INSTANTIATE_TEST_SUITE_P(Documented, ProxySuite, ::testing::ValuesIn(proxies()),
                         [](const auto& proxy) { return proxy.param.name; });

}  // namespace
}  // namespace parley::testing

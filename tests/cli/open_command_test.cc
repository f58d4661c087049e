// Tests `parley open`: which node's web app it chooses, with or without a login, and when it starts a
// browser. This file also tests two error messages that the CLI prints when it cannot connect.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "base/net/address.h"
#include "tests/cli/cli_runner.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr const char* kReady = "HTTP/1.1 200 OK\r\nContent-Length: 27\r\n\r\n{\"ready\":true,\"reasons\":[]}";
constexpr const char* kAlive =
    "HTTP/1.1 503 Service Unavailable\r\n\r\n{\"ready\":false,\"reasons\":[\"no leader\"]}";
constexpr const char* kOtherServer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nOK";

// A loopback server that sends the same fixed response on every connection.
class FakeHttpServer {
 public:
  explicit FakeHttpServer(std::string http_response) : http_response_(std::move(http_response)) {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_, generic, size), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);
    ::getsockname(listener_, generic, &size);
    port_ = ntohs(address.sin_port);
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  }
  ~FakeHttpServer() {
    thread_.request_stop();
    thread_.join();
    ::close(listener_);
  }
  FakeHttpServer(const FakeHttpServer&) = delete;
  FakeHttpServer& operator=(const FakeHttpServer&) = delete;
  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] std::string address() const { return fmt::format("127.0.0.1:{}", port_); }
  [[nodiscard]] std::string url() const { return fmt::format("http://{}/", address()); }

 private:
  void run(const std::stop_token& stop) const {
    while (!stop.stop_requested()) {
      pollfd file{.fd = listener_, .events = POLLIN, .revents = 0};
      if (::poll(&file, 1, 20) != 1) {
        continue;
      }
      const int client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      // Wait only briefly for a request, because an idle gRPC client connects without sending anything.
      pollfd request_poll{.fd = client, .events = POLLIN, .revents = 0};
      ::poll(&request_poll, 1, 100);
      std::array<char, 1000> buffer{};
      ::recv(client, buffer.data(), buffer.size(), MSG_DONTWAIT);
      ::send(client, http_response_.data(), http_response_.size(), MSG_NOSIGNAL);
      ::close(client);
    }
  }
  std::string http_response_;
  int listener_ = -1;
  std::uint16_t port_ = 0;
  std::jthread thread_;
};

class Open : public ::testing::Test {
 protected:
  // Puts a fake xdg-open on the PATH, and sets DISPLAY to `display`. The fake only writes its argument to
  // opened_file().
  void put_browser_on_the_path(const std::string& display) {
    std::ofstream(folder_.path() / "xdg-open")
        << "#!/bin/sh\necho \"$1\" > " << opened_file().string() << "\n";
    std::filesystem::permissions(folder_.path() / "xdg-open", std::filesystem::perms::owner_all);
    cli_.set_wrapper({"env", "-u", "WAYLAND_DISPLAY", "DISPLAY=" + display,
                      fmt::format("PATH={}:/usr/bin:/bin", folder_.path().string())});
  }
  [[nodiscard]] std::filesystem::path opened_file() const { return folder_.path() / "opened"; }
  [[nodiscard]] std::string opened() const {
    std::ifstream file(opened_file());
    std::string line;
    std::getline(file, line);
    return line;
  }
  TempFolder folder_;
  CliRunner cli_{"127.0.0.1:1"};
};

TEST_F(Open, PrefersReadyNodeAndSkipsOtherHttpServers) {
  const FakeHttpServer other_server(kOtherServer);
  const FakeHttpServer alive(kAlive);
  const FakeHttpServer ready(kReady);
  const std::string dead = "127.0.0.1:1";
  auto result =
      cli_.run({"open", "--print", "--http",
                fmt::format("{},{},{},{}", dead, other_server.address(), alive.address(), ready.address())});
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_EQ(result.out, ready.url() + "\n");
  result =
      cli_.run({"open", "--print", "--http", fmt::format("{},{}", other_server.address(), alive.address())});
  EXPECT_EQ(result.out, alive.url() + "\n") << "the node's web app reports that there is no majority";
  result = cli_.run({"open", "--print", "--http", fmt::format("{},{}", dead, other_server.address())});
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_THAT(result.err, AllOf(HasSubstr("no node serves the web app at " + dead), HasSubstr("--http")));
}

// The server listens only on 127.0.0.1, and many systems resolve localhost to ::1 first.
TEST_F(Open, TriesEveryAddressOfAHostName) {
  const FakeHttpServer ready(kReady);
  const std::string address = fmt::format("localhost:{}", ready.port());
  const auto result = cli_.run({"open", "--print", "--http", address});
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_EQ(result.out, fmt::format("http://{}/\n", address));
}

TEST_F(Open, UsesAddressesFromClusterStatusWhenLoggedIn) {
  const FakeHttpServer ready(kReady);
  Script script;
  script.log_in = [](grpc::ServerContext&, const v1::LogInRequest&, v1::LogInResponse& response) {
    response.mutable_account()->set_name("ann");
    response.set_token("t");
    return grpc::Status::OK;
  };
  script.get_status = [&ready](grpc::ServerContext&, const v1::GetStatusRequest&,
                               v1::GetStatusResponse& response) {
    response.set_node_id(2);
    for (const std::uint32_t id : {1U, 2U}) {
      v1::Node& node = *response.add_nodes();
      node.set_id(id);
      node.set_http_addr(id == 1 ? ready.address() : "127.0.0.1:1");
    }
    return grpc::Status::OK;
  };
  const ScriptedServer server(script);
  cli_.set_servers(to_string(server.address()));
  ASSERT_EQ(cli_.run({"login", "ann", "--password-stdin"}, "password\n").exit_code, 0);
  const auto result = cli_.run({"--json", "open", "--print"});
  EXPECT_EQ(result.out, fmt::format("{{\"url\":\"{}\"}}\n", ready.url())) << result.err;
}

TEST_F(Open, AcceptsUrlWithPathOrHttps) {
  const FakeHttpServer ready(kReady);
  const std::string under_a_path = ready.url() + "chat/";
  EXPECT_EQ(cli_.run({"open", "--print", "--http", under_a_path}).out, under_a_path + "\n");
  // The CLI sends no request to an HTTPS address. It only checks that the address accepts a connection.
  const std::string over_tls = "https://" + ready.address() + "/";
  EXPECT_EQ(cli_.run({"open", "--print", "--http", "https://127.0.0.1:1," + over_tls}).out, over_tls + "\n");
}

TEST_F(Open, OpensBrowserIfThereIsADisplay) {
  const FakeHttpServer ready(kReady);
  put_browser_on_the_path(":7");
  EXPECT_EQ(cli_.run({"open", "--print", "--http", ready.address()}).exit_code, 0);
  EXPECT_EQ(opened(), "") << "--print only prints";
  const auto result = cli_.run({"open", "--http", ready.address()});
  EXPECT_EQ(result.out, ready.url() + "\n");
  EXPECT_EQ(result.err, "");
  EXPECT_TRUE(wait_until([&] { return opened() == ready.url(); })) << opened();
}

TEST_F(Open, ReportsMissingDisplay) {
  const FakeHttpServer ready(kReady);
  put_browser_on_the_path("");
  const auto result = cli_.run({"open", "--http", ready.address()});
  EXPECT_EQ(result.exit_code, 0);
  EXPECT_EQ(result.out, ready.url() + "\n");
  EXPECT_THAT(result.err, HasSubstr("no display"));
  EXPECT_EQ(opened(), "");
}

// The user passes the address of the web app to a command that needs the address of the client port.
TEST(ConnectionDiagnosis, ExplainsWebPortGivenAsClientPort) {
  const FakeHttpServer web_app(kReady);
  const auto result =
      CliRunner(web_app.address()).run({"login", "ann", "--password-stdin"}, "correct horse\n");
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_EQ(result.err, "parley: unavailable: " + web_app.address() +
                            " serves the web app; clients use another port (default 7700)\n");
}

TEST(ConnectionDiagnosis, ReportsUnresolvableHostName) {
  // The two dots in a row make the host name invalid, so the resolver fails without sending a DNS query.
  const auto result = CliRunner("no..host:7700").run({"login", "ann", "--password-stdin"}, "correct horse\n");
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_EQ(result.err, "parley: unavailable: the host name no..host cannot be resolved\n");
}

}  // namespace
}  // namespace parley::testing

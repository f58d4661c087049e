// ScriptedServer is a server on loopback that a test drives step by step, while the client runs on another
// thread.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <csignal>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os/file_descriptor.h"
#include "tls/certificate_authority.h"

namespace parley::outbound {

inline constexpr int kPatience_ms = 30'000;
inline constexpr std::string_view kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

class ScriptedServer {
 public:
  ScriptedServer() {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_.fd(), generic, size), 0);
    EXPECT_EQ(::listen(listener_.fd(), 256), 0);
    ::getsockname(listener_.fd(), generic, &size);
    port_ = std::to_string(ntohs(address.sin_port));
  }

  [[nodiscard]] const std::string& port() const { return port_; }
  [[nodiscard]] bool has_connection(int wait_ms = 0) const {
    pollfd waiting{.fd = listener_.fd(), .events = POLLIN};
    return ::poll(&waiting, 1, wait_ms) == 1;
  }
  void accept() {
    ASSERT_TRUE(has_connection(kPatience_ms));
    connection_ = base::FileDescriptor(::accept(listener_.fd(), nullptr, nullptr));
    const timeval patience{.tv_sec = kPatience_ms / 1'000};
    ::setsockopt(connection_.fd(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    stream_.reset(BIO_new_socket(connection_.fd(), BIO_NOCLOSE));
  }
  void start_tls(const tls::Credential& credential) {
    const auto read_from = [](const std::string& pem) {
      return Stream(BIO_new_mem_buf(pem.c_str(), -1), &BIO_free_all);
    };
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509(read_from(credential.chain_pem).get(), nullptr, nullptr, nullptr), &X509_free);
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        PEM_read_bio_PrivateKey(read_from(credential.key_pem).get(), nullptr, nullptr, nullptr),
        &EVP_PKEY_free);
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_server_method()),
                                                                    &SSL_CTX_free);
    SSL_CTX_use_certificate(context.get(), certificate.get());
    SSL_CTX_use_PrivateKey(context.get(), key.get());
    stream_.reset(BIO_push(BIO_new_ssl(context.get(), 0), stream_.release()));
  }
  // Returns what the client sends, up to and including `end`.
  std::string receive(std::string_view end = "\r\n\r\n") {
    std::string received;
    for (char byte = 0; !received.ends_with(end) && BIO_read(stream_.get(), &byte, 1) == 1;) {
      received += byte;
    }
    return received;
  }
  std::string answer(std::string_view response, std::string_view request_end = "\r\n\r\n") {
    std::string request = receive(request_end);
    BIO_write(stream_.get(), response.data(), static_cast<int>(response.size()));
    return request;
  }
  // Keeps the current connection open without a response. Otherwise the next accept() would close the
  // connection.
  void let_hang() { hanging_.push_back({std::move(connection_), std::move(stream_)}); }

 private:
  using Stream = std::unique_ptr<BIO, decltype(&BIO_free_all)>;
  struct Hanging {
    base::FileDescriptor connection;
    Stream stream;
  };

  base::FileDescriptor listener_{::socket(AF_INET, SOCK_STREAM, 0)};
  std::string port_;
  base::FileDescriptor connection_{-1};
  Stream stream_{nullptr, &BIO_free_all};
  std::vector<Hanging> hanging_;
};

}  // namespace parley::outbound

#include "lab/net/tcp_client.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <string_view>
#include <thread>
#include <utility>

#include "lab/net/tcp_environment.h"

namespace parley::lab {

struct TcpClient::State {
  bool has_reported_problem = false;
  boost::asio::io_context io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keeps_io_running{
      io.get_executor()};
  std::unique_ptr<TcpEnvironment> environment;
  std::unique_ptr<Client> client;
};

TcpClient::TcpClient(const Protocol& protocol, TcpSettings settings) : state_(std::make_unique<State>()) {
  settings.on_problem = [this, report = settings.on_problem](std::string_view text) {
    state_->has_reported_problem = true;
    report(text);
  };
  state_->environment = std::make_unique<TcpEnvironment>(state_->io, std::move(settings));
  state_->client = protocol.make_client(
      {.servers = state_->environment->server_ids(), .environment = *state_->environment});
}

TcpClient::~TcpClient() = default;

std::optional<Response> TcpClient::execute(Request request) {
  bool has_finished = false;
  std::optional<Response> result;
  state_->client->submit(std::move(request), [&](std::optional<Response> response) {
    has_finished = true;
    result = std::move(response);
  });
  while (!has_finished) {
    state_->io.run_one();
  }
  return result;
}

void TcpClient::run_during(const std::function<void()>& task) {
  bool has_returned = false;
  const std::jthread thread([&] {
    task();
    boost::asio::post(state_->io, [&has_returned] { has_returned = true; });
  });
  while (!has_returned) {
    state_->io.run_one();
  }
}

bool TcpClient::has_reported_problem() const { return state_->has_reported_problem; }

}  // namespace parley::lab

#include "lab/net/tcp_environment.h"

#include <fmt/format.h>

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>

namespace parley::lab {
namespace {

// Returns a generator with a random seed. Message ids are made from its numbers, so two processes with the
// same seed would produce the same ids.
std::mt19937_64 randomly_seeded_generator() {
  std::random_device device;
  std::seed_seq seed{device(), device(), device(), device()};
  return std::mt19937_64(seed);
}

}  // namespace

TcpEnvironment::TcpEnvironment(boost::asio::io_context& io, TcpSettings settings)
    : io_(io), settings_(std::move(settings)), random_(randomly_seeded_generator()) {
  for (const auto& [server, address] : settings_.servers) {
    links_.try_emplace(server, io_, settings_, server, address);
  }
}

void TcpEnvironment::call(ServerId server, Message request, ReplyHandler on_reply) {
  if (const auto link = links_.find(server); link != links_.end()) {
    link->second.call(std::move(request), std::move(on_reply));
  } else {
    after(Duration(0),
          [on_reply = std::move(on_reply)] { on_reply(std::unexpected(CallFailure::not_delivered)); });
  }
}

void TcpEnvironment::send(ServerId server, Message message) {
  if (const auto link = links_.find(server); link != links_.end()) {
    link->second.send(std::move(message));
  }
}

void TcpEnvironment::after(Duration delay, std::function<void()> action) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(io_, delay);
  timer->async_wait([timer, action = std::move(action)](boost::system::error_code) { action(); });
}

Duration TcpEnvironment::now() const {
  return std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch());
}

void TcpEnvironment::learn_address(ServerId server, std::string_view address) {
  if (links_.contains(server)) {
    return;
  }
  // Validate the whole server list with the new server added, not only the new address. This server sends
  // that list in its greeting (see wire_format.h), so the list must remain valid.
  const auto extended = parse_server_list(
      fmt::format("{},{}={}", format_server_list(settings_.servers), server.value(), address));
  if (!extended) {
    settings_.on_problem(fmt::format("cannot use server {}: {}", server.value(), extended.error()));
    return;
  }
  settings_.servers[server] = extended->at(server);
  links_.try_emplace(server, io_, settings_, server, extended->at(server));
}

std::vector<ServerId> TcpEnvironment::server_ids() const {
  std::vector<ServerId> ids;
  for (const auto& [id, address] : settings_.servers) {
    ids.push_back(id);
  }
  return ids;
}

}  // namespace parley::lab

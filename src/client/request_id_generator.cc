#include "client/request_id_generator.h"

#include <array>
#include <chrono>
#include <random>
#include <utility>

#include "base/request_id.h"

namespace parley::client {
namespace {

std::int64_t system_unix_ms() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count();
}

}  // namespace

RequestIdGenerator::RequestIdGenerator(Clock clock)
    : clock_(clock ? std::move(clock) : Clock(system_unix_ms)) {}

std::string RequestIdGenerator::generate() {
  std::random_device device;
  std::array<std::uint8_t, 10> random{};
  for (std::uint8_t& byte : random) {
    byte = static_cast<std::uint8_t>(device() & 0xffU);
  }
  return base::to_string(base::make_request_id(clock_() + offset_ms_.load(), random));
}

void RequestIdGenerator::set_server_time(std::int64_t server_time_unix_ms) {
  offset_ms_.store(server_time_unix_ms - clock_());
}

}  // namespace parley::client

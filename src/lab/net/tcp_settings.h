// What a process needs to know in order to call the servers over TCP.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lab/net/server_list.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

struct TcpSettings {
  std::string protocol;  // The name of the protocol that the servers must run.
  ServerList servers;
  Duration call_timeout = kCallTimeout;

  // Receives the events that the protocol reports with Environment::note(). The texts that `on_note` and
  // `on_problem` receive may quote what another process sent, so escape them before printing.
  std::function<void(std::string_view phrase)> on_note;
  // Reports why a server is unusable, for example because it runs another protocol. A server that is merely
  // down is not reported. If consecutive attempts to connect to a server meet the same problem, only the
  // first attempt reports it.
  std::function<void(std::string_view text)> on_problem;
};

}  // namespace parley::lab

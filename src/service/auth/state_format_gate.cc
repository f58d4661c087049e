#include "service/auth/state_format_gate.h"

#include <utility>

#include "service/auth/authorization.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// If the state is already in this format, all members have supported it. That includes members that are
// unreachable now and may never return.
bool may_use(const CallBase& call, chat::StateFormat format) {
  return call.service().format >= format ||
         call.node().status().newest_common_command >= chat::newest_command_of(format);
}

}  // namespace

void with_format(const std::shared_ptr<CallBase>& call, chat::StateFormat format,
                 std::move_only_function<void()> then) {
  if (call->service().format >= format) {
    then();
    return;
  }
  read_as_anybody(
      call, false, [call, format, then = std::move(then)](chat::Reader&, const node::AsOf&) mutable {
        if (may_use(*call, format)) {
          then();
        } else {
          call->fail(base::refused(
              base::Code::failed_precondition, "UPGRADE_UNFINISHED",
              "This works once every node runs this release. Upgrade, start or remove the others."));
        }
      });
}

void write_formatted(const CallBasePtr& call, const std::string& request_id, chat::Command command,
                     WriteAnswer answer) {
  const auto id = request_id_of(*call, request_id);
  if (refused_any(*call, id)) {
    return;
  }
  const chat::StateFormat format = chat::format_of(command);
  const chat::RequestKey key{*id, chat::content_digest(command)};
  MakeCommand make = [key, command = std::move(command)](const chat::Authority& authority) mutable {
    std::visit(
        [&](auto& c) {
          if constexpr (requires {
                          c.request;
                          c.authority;
                        }) {
            c.request = key;
            c.authority = authority;
          }
        },
        command);
    return std::move(command);
  };
  if (call->service().format >= format) {  // Fast path for most writes, which avoids another closure.
    write_as_session(call, std::move(make), std::move(answer));
    return;
  }
  with_format(call, format, [call, make = std::move(make), answer = std::move(answer)]() mutable {
    write_as_session(call, std::move(make), std::move(answer));
  });
}

std::optional<chat::Origin> origin_if_understood(const CallBase& call) {
  chat::Origin origin = call.origin();
  for (const chat::StateFormat format : {chat::StateFormat::fourth, chat::StateFormat::files}) {
    if (may_use(call, format)) {
      origin.format = format;
      return origin;
    }
  }
  return given(may_use(call, chat::StateFormat::teams), std::move(origin));
}

}  // namespace parley::service

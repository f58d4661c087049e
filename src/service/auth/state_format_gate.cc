#include "service/auth/state_format_gate.h"

#include <utility>

#include "service/auth/authorization.h"
#include "service/request_validation.h"

namespace parley::service {

// A format is usable if the state is in that format already, or if all members report that they support it.
// The first condition needs no reports, because every member supported the format when the state was
// upgraded. It therefore also holds while some members are unreachable.
bool is_format_usable(const CallBase& call, chat::StateFormat format) {
  return call.service().format >= format ||
         call.node().status().newest_common_command >= chat::newest_command_of(format);
}

base::Result<void> check_format(const CallBase& call, chat::StateFormat format) {
  if (is_format_usable(call, format)) {
    return {};
  }
  return std::unexpected(base::refused(base::Code::failed_precondition, "UPGRADE_UNFINISHED",
                                       "This feature becomes available once every node runs this release. "
                                       "Upgrade, start or remove the remaining nodes."));
}

void require_format(const std::shared_ptr<CallBase>& call, chat::StateFormat format,
                    std::move_only_function<void()> then) {
  if (call->service().format >= format) {
    then();
    return;
  }
  read_unauthenticated(call, false,
                       [call, format, then = std::move(then)](chat::Reader&, const node::AsOf&) mutable {
                         if (!fail_if_error(*call, check_format(*call, format))) {
                           then();
                         }
                       });
}

void write_session_command(const CallBasePtr& call, const std::string& request_id, chat::Command command,
                           WriteCallback on_success) {
  const auto id = parse_or_generate_request_id(*call, request_id);
  if (fail_if_error(*call, id)) {
    return;
  }
  const chat::StateFormat format = chat::required_format(command);
  const chat::RequestKey key{*id, chat::content_digest(command)};
  MakeCommand make_command = [key, command = std::move(command)](const chat::Principal& principal) mutable {
    std::visit(
        [&](auto& c) {
          if constexpr (requires {
                          c.request;
                          c.principal;
                        }) {
            c.request = key;
            c.principal = principal;
          }
        },
        command);
    return std::move(command);
  };
  // This is the fast path, which most writes take. It skips require_format() and the closure that it needs.
  if (call->service().format >= format) {
    write_as_session(call, std::move(make_command), std::move(on_success));
    return;
  }
  require_format(
      call, format,
      [call, make_command = std::move(make_command), on_success = std::move(on_success)]() mutable {
        write_as_session(call, std::move(make_command), std::move(on_success));
      });
}

std::optional<chat::Origin> origin_if_supported(const CallBase& call) {
  chat::Origin origin = call.origin();
  for (const chat::StateFormat format :
       {chat::StateFormat::ninth, chat::StateFormat::eighth, chat::StateFormat::seventh,
        chat::StateFormat::sixth, chat::StateFormat::fifth, chat::StateFormat::fourth,
        chat::StateFormat::files}) {
    if (is_format_usable(call, format)) {
      origin.format = format;
      return origin;
    }
  }
  return optional_if(is_format_usable(call, chat::StateFormat::teams), std::move(origin));
}

}  // namespace parley::service

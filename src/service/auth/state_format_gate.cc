#include "service/auth/state_format_gate.h"

#include <utility>

#include "service/auth/authorized_reads.h"
#include "service/request_validation.h"

namespace parley::service {

// A format is usable if the state is in that format already, or if all members report that they support it.
// In the first case the members need not report anything, because every member supported the format when the
// state was upgraded. The format then stays usable even while some members are unreachable.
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

std::optional<chat::Origin> origin_if_supported(const CallBase& call) {
  chat::Origin origin = call.origin();
  for (const chat::StateFormat format :
       {chat::StateFormat::v9_logins_and_erasure, chat::StateFormat::v8_imports,
        chat::StateFormat::v7_integrations, chat::StateFormat::v6_cluster_records,
        chat::StateFormat::v5_activity, chat::StateFormat::v4_rule_changes, chat::StateFormat::v3_files}) {
    if (is_format_usable(call, format)) {
      origin.format = format;
      return origin;
    }
  }
  return optional_if(is_format_usable(call, chat::StateFormat::v2_rooms), std::move(origin));
}

}  // namespace parley::service

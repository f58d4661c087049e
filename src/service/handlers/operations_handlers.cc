// The handlers of OperationsService. They pass the call to the operations layer, whose own threads do the
// blocking work. The method table restricts every method except GetHealth to the operator. The handler of
// GetHealth checks that its caller is the operator or an admin.
#include <utility>

#include "service/auth/authorized_reads.h"
#include "service/handlers.h"
#include "service/operations_api.h"

namespace parley::service {
namespace {

template <class Request, class Response>
void pass_to_operations(const CallPtr<Request, Response>& call,
                        void (OperationsApi::*method)(node::Deadline, OperationsApi::Reply<Response>)) {
  OperationsApi* const operations = call->service().options.operations;
  if (operations == nullptr) {
    call->fail(base::refused(base::Code::unimplemented, "NO_OPERATIONS",
                             "This node was started without the operations service."));
    return;
  }
  (operations->*method)(call->deadline(), [call](base::Result<Response> result) {
    if (result) {
      call->response() = *std::move(result);
      call->succeed();
    } else {
      call->fail(std::move(result).error());
    }
  });
}

}  // namespace

void get_health(const CallPtr<v1::GetHealthRequest, v1::GetHealthResponse>& call) {
  if (call->is_operator()) {
    pass_to_operations(call, &OperationsApi::get_health);
    return;
  }
  // Check the caller's session with a stale read, which works without a majority. An admin needs the findings
  // most when the cluster has lost its majority.
  read_as_session(call, true,
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf&) {
                    if (auto allowed = check_admin(reader, caller.account); !allowed) {
                      call->fail(std::move(allowed).error());
                      return;
                    }
                    pass_to_operations(call, &OperationsApi::get_health);
                  });
}

void check_restart(const CallPtr<v1::CheckRestartRequest, v1::CheckRestartResponse>& call) {
  pass_to_operations(call, &OperationsApi::check_restart);
}

void reserve_node_id(const CallPtr<v1::ReserveNodeIdRequest, v1::ReserveNodeIdResponse>& call) {
  pass_to_operations(call, &OperationsApi::reserve_node_id);
}

void start_ca_rotation(const CallPtr<v1::StartCaRotationRequest, v1::StartCaRotationResponse>& call) {
  pass_to_operations(call, &OperationsApi::start_ca_rotation);
}

void get_ca_rotation(const CallPtr<v1::GetCaRotationRequest, v1::GetCaRotationResponse>& call) {
  pass_to_operations(call, &OperationsApi::get_ca_rotation);
}

void start_backup(const CallPtr<v1::StartBackupRequest, v1::StartBackupResponse>& call) {
  pass_to_operations(call, &OperationsApi::start_backup);
}

void get_backup_status(const CallPtr<v1::GetBackupStatusRequest, v1::GetBackupStatusResponse>& call) {
  pass_to_operations(call, &OperationsApi::get_backup_status);
}

void confirm_restore(const CallPtr<v1::ConfirmRestoreRequest, v1::ConfirmRestoreResponse>& call) {
  pass_to_operations(call, &OperationsApi::confirm_restore);
}

}  // namespace parley::service

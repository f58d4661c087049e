// The handlers that create, list and delete files, manage file limits and set pictures. They use only the
// state. The handlers that transfer a file's bytes are in upload_download_handlers.cc.
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/download_tickets.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/handlers/media_types.h"
#include "service/request_validation.h"

namespace parley::service {

void create_file(const CallPtr<v1::CreateFileRequest, v1::CreateFileResponse>& call) {
  const auto& request = call->request();
  const auto name = chat::check_file_name(request.name());
  if (fail_if_error(
          *call, name,
          check_field(request.preview_bytes() <= base::kChunkBytes, "preview_bytes", "at most 262144"))) {
    return;
  }
  write_session_command(
      call, request.request_id(),
      chat::CreateFile{.metadata = {*name, media_type_of(request.media_type(), *name), request.size_bytes(),
                                    request.width(), request.height(), request.preview_bytes()}},
      [call](const chat::CommandResult& result) {
        call->response().set_file_id(result.position.value());
        respond_with_position(call)(result);
      });
}

void get_file(const CallPtr<v1::GetFileRequest, v1::GetFileResponse>& call) {
  read_as_session(
      call, call->request().stale(),
      [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
        const bool room_preview = call->request().room_preview();
        const auto view = reader.file(caller.account, chat::FileId(call->request().file_id()), room_preview);
        if (fail_if_error(*call, view)) {
          return;
        }
        auto& response = call->response();
        convert(view->file, *response.mutable_file());
        response.set_complete(view->is_complete);
        response.set_written_bytes(view->written_bytes);
        response.set_path(make_download_path(view->file, call->authorization(), *reader.token_key(),
                                             call->node().server_time_unix_ms()) +
                          (room_preview ? "&room_preview" : ""));
        call->succeed(as_of);
      });
}

void delete_file(const CallPtr<v1::DeleteFileRequest, v1::DeleteFileResponse>& call) {
  if (!fail_if_error(*call, check_id("file_id", call->request().file_id()))) {
    write_session_command(call, chat::DeleteFile{.file = chat::FileId(call->request().file_id())});
  }
}

void list_files(const CallPtr<v1::ListFilesRequest, v1::ListFilesResponse>& call) {
  const std::string& peer = call->request().peer();
  if (fail_if_error(*call, check_page_size(call->request().page_size()),
                    peer.empty() ? peer : chat::check_name(peer, "peer"))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto& request = call->request();
                    const auto page = reader.messages_with_files(
                        caller.account, {.peer = request.peer(),
                                         .conversation = chat::ConversationId(request.conversation_id()),
                                         .page = {request.page_size(), request.page_token()}});
                    if (!fail_if_error(*call, page)) {
                      for (const chat::Message& message : page->items) {
                        convert(message, caller.account, *call->response().add_messages());
                      }
                      call->response().set_next_page_token(page->next_page_token);
                      call->succeed(as_of);
                    }
                  });
}

void list_uploads(const CallPtr<v1::ListUploadsRequest, v1::ListUploadsResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto page = reader.uploads(
                        caller.account, {call->request().page_size(), call->request().page_token()});
                    if (!fail_if_error(*call, page)) {
                      for (const chat::File& file : page->items) {
                        convert(file, *call->response().add_files());
                      }
                      call->response().set_next_page_token(page->next_page_token);
                      call->succeed(as_of);
                    }
                  });
}

void get_file_limits(const CallPtr<v1::GetFileLimitsRequest, v1::GetFileLimitsResponse>& call) {
  const auto respond = [call](chat::Reader& reader, const chat::SessionInfo& caller,
                              const node::AsOf& as_of) {
    if (const auto space = reader.file_space(caller.account); !fail_if_error(*call, space)) {
      auto& response = call->response();
      response.set_file_bytes(space->limits.file_bytes);
      response.set_account_bytes(space->limits.account_bytes);
      response.set_cluster_bytes(space->limits.cluster_bytes);
      response.set_account_used_bytes(space->account_used_bytes);
      response.set_cluster_used_bytes(space->cluster_used_bytes);
      call->succeed(as_of);
    }
  };
  if (call->is_operator() && call->authorization().empty()) {
    read_unauthenticated(
        call, call->request().stale(),
        [respond](chat::Reader& reader, const node::AsOf& as_of) { respond(reader, {}, as_of); });
  } else {
    read_as_session(call, call->request().stale(), respond);
  }
}

void set_file_limits(const CallPtr<v1::SetFileLimitsRequest, v1::SetFileLimitsResponse>& call) {
  const auto& request = call->request();
  const auto request_id = parse_or_generate_request_id(*call, request.request_id());
  if (fail_if_error(
          *call, check_field(request.file_bytes() <= base::kMaxFileBytes, "file_bytes", "at most 1 GiB"),
          check_field(request.account_bytes() <= INT64_MAX, "account_bytes", "below 2^63"),
          check_field(request.cluster_bytes() <= INT64_MAX, "cluster_bytes", "below 2^63"), request_id)) {
    return;
  }
  const auto make_command = [call, &request, id = *request_id](const auto& principal) {
    return with_content_digest(
        chat::SetFileLimits{{.id = id},
                            principal,
                            call->origin(),
                            optional_if(request.has_file_bytes(), request.file_bytes()),
                            optional_if(request.has_account_bytes(), request.account_bytes()),
                            optional_if(request.has_cluster_bytes(), request.cluster_bytes())});
  };
  require_format(call, chat::StateFormat::v3_files,
                 [call, make_command] { write_as_admin(call, make_command, respond_with_position(call)); });
}

void list_file_usage(const CallPtr<v1::ListFileUsageRequest, v1::ListFileUsageResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto page = reader.file_usage({call->request().page_size(), call->request().page_token()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::FileUsage& usage : page->items) {
      v1::FileUsage& out = *call->response().add_accounts();
      out.set_name(usage.name);
      out.set_account_id(usage.account.value());
      out.set_deleted(!usage.is_alive);
      out.set_used_bytes(usage.used_bytes);
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void list_account_files(const CallPtr<v1::ListAccountFilesRequest, v1::ListAccountFilesResponse>& call) {
  const auto owner = check_account_reference(call->request().name(), call->request().account_id());
  if (fail_if_error(*call, owner, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_admin(call, [call, target = *owner](chat::Reader& reader, const node::AsOf& as_of) {
    const auto page =
        reader.account_files(target, {call->request().page_size(), call->request().page_token()});
    if (fail_if_error(*call, page)) {
      return;
    }
    for (const chat::AccountFile& file : page->items) {
      v1::AccountFile& out = *call->response().add_files();
      convert(chat::File{file.id, file.metadata}, *out.mutable_file());
      out.set_complete(file.is_complete);
      out.set_uses(file.uses);
    }
    call->response().set_next_page_token(page->next_page_token);
    call->succeed(as_of);
  });
}

void delete_account_files(
    const CallPtr<v1::DeleteAccountFilesRequest, v1::DeleteAccountFilesResponse>& call) {
  const auto& request = call->request();
  const auto owner = check_account_reference(request.name(), request.account_id());
  const auto request_id = parse_or_generate_request_id(*call, request.request_id());
  if (fail_if_error(*call, owner, check_id("file_id", request.file_id()),
                    check_field(request.file_id() == 0 || !request.include_sent(), "include_sent",
                                "false when file_id is set"),
                    request_id)) {
    return;
  }
  const auto make_command = [call, &request, target = *owner, id = *request_id](const auto& principal) {
    return with_content_digest(chat::DeleteAccountFiles{.request = {.id = id},
                                                        .principal = principal,
                                                        .origin = call->origin(),
                                                        .owner = target,
                                                        .file = chat::FileId(request.file_id()),
                                                        .includes_sent = request.include_sent()});
  };
  write_as_admin(call, make_command, respond_with_position(call), chat::StateFormat::v4_rule_changes);
}

void set_picture(const CallPtr<v1::SetPictureRequest, v1::SetPictureResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_id("room_id", request.room_id()), check_id("file_id", request.file_id()))) {
    write_session_command(call, chat::SetPicture{.room = chat::RoomId(request.room_id()),
                                                 .file = chat::FileId(request.file_id())});
  }
}

}  // namespace parley::service

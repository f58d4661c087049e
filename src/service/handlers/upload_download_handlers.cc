// The handlers of WriteFile, WriteImportedFile, ReadFile and VerifyFiles, which use both the state and the
// blob store.
#include <algorithm>
#include <functional>
#include <vector>

#include "blobs/store.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

constexpr std::chrono::milliseconds kSurveyTimeout{1'500};
constexpr std::size_t kMaxLostFiles = 1'000;  // Per VerifyFiles response.

using WriteFileCall = CallPtr<v1::WriteFileRequest, v1::WriteFileResponse>;
using WriteImportedFileCall = CallPtr<v1::WriteImportedFileRequest, v1::WriteImportedFileResponse>;
using VerifyFilesCall = CallPtr<v1::VerifyFilesRequest, v1::VerifyFilesResponse>;

chat::ChunkNumber requested_chunk(const auto& request) {
  return request.preview() ? chat::ChunkNumber() : chat::chunk_at(request.offset_bytes());
}

// Returns a deadline slightly before the call's own. A slow blob operation thus times out before the call
// does, and the client receives the operation's specific error instead of a general timeout.
node::Deadline blob_deadline(const CallBase& call) {
  const auto now = std::chrono::steady_clock::now();
  return now + (call.deadline() - now) * 9 / 10;
}

// Writes the chunk's hash to the log. `is_stored` says whether the chunk's bytes have been stored yet.
void record_chunk(const WriteFileCall& call, const base::BlobHash& hash, bool is_stored, WriteCallback then) {
  const auto make_command = [call, hash, is_stored](const chat::Principal& principal) {
    const auto& request = call->request();
    return chat::NoteChunk{principal,
                           chat::FileId(request.file_id()),
                           requested_chunk(request),
                           static_cast<std::uint32_t>(request.data().size()),
                           hash,
                           is_stored};
  };
  write_as_session(call, make_command, std::move(then));
}

void record_chunk(const WriteImportedFileCall& call, const base::BlobHash& hash, bool is_stored,
                  WriteCallback then) {
  const auto& request = call->request();
  write_command(call,
                chat::ImportChunk{chat::FileId(request.file_id()), chat::chunk_at(request.offset_bytes()),
                                  static_cast<std::uint32_t>(request.data().size()), hash, is_stored},
                std::move(then));
}

bool has_chunk_shape(const auto& request) {
  return request.offset_bytes() % base::kChunkBytes == 0 && !request.data().empty() &&
         request.data().size() <= base::kChunkBytes;
}

// Waits until this node's status shows all membership changes up to the log position of the call's last
// completed write, and then calls `then`. Fails the call if the wait fails. A leader need not wait, because
// its log already has those changes. A follower can receive a write's result from the leader long before its
// own log has the changes, so a follower waits for a read barrier.
void once_membership_is_current(const CallBasePtr& call, std::move_only_function<void()> then) {
  if (call->node().status().is_leader) {
    then();
    return;
  }
  call->node().read(
      node::ReadMode::linearizable, call->deadline(),
      [call, then = std::move(then)](base::Result<chat::Reader*> reader, const node::AsOf&) mutable {
        if (reader) {
          call->post(std::move(then));
          return;
        }
        reader.error().outcome = base::Outcome::unknown;  // The call's writes have taken effect.
        call->fail(std::move(reader).error());
      });
}

// Stores the chunk's bytes, and then records in the log that they are stored. The bytes go either to a
// majority of the voters or to the file store. While files are being moved to or from the file store, the
// bytes may go to both places.
//
// If the cluster's membership changes during these two steps, the bytes may be on only a minority of the new
// voters. A new voter may also have missed the chunk in its catch-up, which may have run before the log
// recorded the chunk. This function therefore repeats both steps after such a change (rule 20).
void store_chunk(const auto& call, const blobs::Blob& blob) {
  auto on_recorded = [call, blob, changes_before = call->node().status().configuration_changes](
                         const chat::CommandResult& result) {
    once_membership_is_current(call, [call, blob, changes_before, result] {
      if (call->node().status().configuration_changes == changes_before) {
        respond_with_position(call)(result);
      } else {
        store_chunk(call, blob);
      }
    });
  };
  call->node().blobs().put(blob, blob_deadline(*call),
                           [call, hash = blob.hash,
                            on_recorded = std::move(on_recorded)](const base::Result<void>& stored) mutable {
                             if (!fail_if_error(*call, stored)) {
                               record_chunk(call, hash, true, std::move(on_recorded));
                             }
                           });
}

// Uploads a chunk in the three steps of rule 20: record its hash in the log, store its bytes, and record in
// the log that it is stored.
void write_chunk(const auto& call) {
  const blobs::Blob blob = blobs::make_blob(call->request().data());
  record_chunk(call, blob.hash, false, [call, blob](const chat::CommandResult&) { store_chunk(call, blob); });
}

// Lists the lost files in the response, and completes the call. A file is lost if a node reports that it
// could not find one of the file's chunks anywhere.
void respond_with_lost_files(const VerifyFilesCall& call, const blobs::ScrubReports& reports) {
  std::vector<base::BlobHash> lost;
  for (const auto& [id, report] : reports) {
    if (report) {
      lost.insert(lost.end(), report->not_found.begin(), report->not_found.end());
      if (report->not_found.size() == blobs::kMaxNotFound) {
        call->response().set_more_lost_files(true);
      }
    }
  }
  if (lost.empty()) {
    call->succeed();
    return;
  }
  std::ranges::sort(lost);
  lost.erase(std::ranges::unique(lost).begin(), lost.end());
  read_unauthenticated(call, false, [call, lost = std::move(lost)](chat::Reader& reader, const node::AsOf&) {
    const auto files = reader.files_with_blobs(lost, kMaxLostFiles);
    if (fail_if_error(*call, files)) {
      return;
    }
    for (const chat::OwnedFile& file : *files) {
      v1::LostFile& out = *call->response().add_lost_files();
      out.set_file_id(file.id.value());
      out.set_name(file.name);
      out.set_owner(file.owner_name);
    }
    if (files->size() == kMaxLostFiles) {
      call->response().set_more_lost_files(true);
    }
    call->succeed();
  });
}

void survey_files(const VerifyFilesCall& call) {
  call->node().blobs().survey(
      base::Position(call->request().position()),
      std::min(blob_deadline(*call), std::chrono::steady_clock::now() + kSurveyTimeout),
      [call](const base::Result<blobs::ScrubReports>& reports) {
        if (fail_if_error(*call, reports)) {
          return;
        }
        for (const auto& [id, node_report] : *reports) {
          const blobs::ScrubReport report = node_report.value_or(blobs::ScrubReport());
          v1::NodeFiles& out = *call->response().add_nodes();
          out.set_node_id(id.value());
          out.set_silent(!node_report);
          out.set_finished(report.is_finished);
          out.set_chunks(report.blobs);
          out.set_mended(report.repaired);
          out.set_lacking(report.missing);
        }
        respond_with_lost_files(call, *reports);
      });
}

}  // namespace

void write_file(const CallPtr<v1::WriteFileRequest, v1::WriteFileResponse>& call) {
  const auto& request = call->request();
  if (!has_chunk_shape(request) || (request.preview() && request.offset_bytes() != 0)) {
    call->fail(chat::error_of(chat::Verdict::no_such_chunk));
  } else if (!fail_if_error(*call, check_id("file_id", request.file_id()),
                            session_from_token(call->node(), call->authorization()))) {
    require_format(call, chat::StateFormat::v3_files, [call] { write_chunk(call); });
  }
}

void write_imported_file(const WriteImportedFileCall& call) {
  if (!has_chunk_shape(call->request())) {
    call->fail(chat::error_of(chat::Verdict::no_such_chunk));
  } else if (!fail_if_error(*call, check_id("file_id", call->request().file_id()))) {
    require_format(call, chat::ImportChunk::kSinceFormat, [call] { write_chunk(call); });
  }
}

void read_file(const CallPtr<v1::ReadFileRequest, v1::ReadFileResponse>& call) {
  read_as_session(
      call, call->request().stale(),
      [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
        const auto& request = call->request();
        const auto hash = reader.chunk(caller.account, chat::FileId(request.file_id()),
                                       requested_chunk(request), request.room_preview());
        if (fail_if_error(*call, hash)) {
          return;
        }
        const std::uint64_t skipped_bytes =
            request.preview() ? request.offset_bytes() : request.offset_bytes() % base::kChunkBytes;
        auto on_data = [call, as_of, skipped_bytes](const base::Result<base::Payload>& data) {
          if (!fail_if_error(*call, data)) {
            call->response().set_data(
                std::string(data->view().substr(std::min(skipped_bytes, data->size_bytes()))));
            call->succeed(as_of);
          }
        };
        *hash ? call->node().blobs().get(**hash, blob_deadline(*call), std::move(on_data)) : on_data({});
      });
}

void verify_files(const CallPtr<v1::VerifyFilesRequest, v1::VerifyFilesResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto space = reader.file_space({});
    if (space && space->cluster_used_bytes == 0) {
      call->succeed();
    } else if (!fail_if_error(*call, space,
                              check_field(call->request().position() <= as_of.position.value(), "position",
                                          "a position that the log has reached"))) {
      survey_files(call);
    }
  });
}

}  // namespace parley::service

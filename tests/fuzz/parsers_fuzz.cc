// libFuzzer targets for Parley's own parsers. The environment variable PARLEY_PARSER selects one.
// No parser may crash, hang or leak. Some targets, such as those for peer frames and commands, also check
// that encoding a parsed value and parsing it again gives the same value.
#include <google/protobuf/stubs/logging.h>

#include <sodium.h>
#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <random>
#include <tuple>
#include <vector>

#include "acme/messages.h"
#include "acme/times.h"
#include "backup/backup_format.h"
#include "backup_repository_fuzz.h"
#include "base/ensure.h"
#include "chat/commands/command.h"
#include "chat/integrity/state_inspection.h"
#include "chat/model/account_names.h"
#include "chat/model/glob.h"
#include "chat/model/request_validation.h"
#include "chat/model/text_normalization.h"
#include "chat/query/page_token.h"
#include "chat/search/search_query.h"
#include "chat/search/search_words.h"
#include "command_line_fuzz.h"
#include "delivery_fuzz.h"
#include "fuzz_input.h"
#include "gateway_fuzz.h"
#include "identity_fuzz.h"
#include "importer_fuzz.h"
#include "lab/trace/trace_file.h"
#include "node/peer/peer_codec.h"
#include "operations/public_certificate/settings.h"
#include "outbound/retry_after.h"
#include "parleyd/options.h"
#include "records_fuzz.h"
#include "service/markdown/mentions.h"
#include "wal/record_format.h"
#include "web_push_fuzz.h"
#include "webhooks_fuzz.h"

namespace parley {
namespace {

void fuzz_peer_frame(std::string_view bytes) {
  if (const auto messages = node::decode_frame(bytes)) {
    base::ensure(node::decode_frame(node::encode_frame(*messages)) == messages,
                 "a frame survives a round trip");
  }
}

// The encoder writes a compaction point's bootstrap record if and only if the point has an index. The decoder
// also accepts a record without an index, and an index without a record. Neither survives a round trip.
bool is_encodable(const raft::CompactionPoint& point) {
  return point.index.is_none() == (point.founding == raft::BootstrapRecord{});
}

void check_entry_round_trip(const raft::Entry& entry) {
  constexpr std::uint64_t kSalt = 1;
  wal::BatchBuilder builder;
  builder.add(entry);
  const auto batch = wal::read_batch(builder.finish(kSalt, 0, 1), 0, kSalt, {});
  base::ensure(batch && batch->records.size() == 1 && wal::decode_entry(batch->records.front()) == entry,
               "an entry survives a round trip");
}

// Parses `body` as the body of each kind of record.
void fuzz_log_record(std::string_view body) {
  if (const auto start = wal::decode_segment_start(body); start && is_encodable(start->compaction)) {
    base::ensure(wal::decode_segment_start(wal::encode(*start)) == *start,
                 "a segment start survives a round trip");
  }
  if (const auto hard_state = wal::decode_hard_state(body)) {
    base::ensure(wal::decode_hard_state(wal::encode(*hard_state)) == *hard_state,
                 "a term and vote survive a round trip");
  }
  if (const auto compaction = wal::decode_compaction(body); compaction && is_encodable(compaction->point)) {
    base::ensure(wal::decode_compaction(wal::encode(*compaction)) == *compaction,
                 "a compaction survives a round trip");
  }
  if (const auto peers = wal::decode_peer_positions(body)) {
    base::ensure(wal::decode_peer_positions(wal::encode(*peers)) == *peers,
                 "peer positions survive a round trip");
  }
  for (std::uint8_t kind = 0; kind < 6; ++kind) {
    const wal::RecordView record{.type = wal::RecordType::entry, .entry_kind = kind, .body = body};
    if (const auto entry = wal::decode_entry(record)) {
      check_entry_round_trip(*entry);
    }
  }
}

// Parses the input as a log segment, and also directly as a record body. A mutated record fails its checksum,
// so the segment parser alone would pass only unchanged records to the body decoders.
void fuzz_log(std::string_view bytes) {
  if (const auto header = wal::decode_segment_header(bytes.substr(0, wal::kSegmentHeaderBytes))) {
    const auto decoded_again = wal::decode_segment_header(wal::encode(*header));
    base::ensure(decoded_again && *decoded_again == *header, "a segment header survives a round trip");
    for (std::uint64_t at = wal::kSegmentHeaderBytes;
         const auto batch = wal::read_batch(bytes, at, header->salt, {});) {
      for (const wal::RecordView& record : batch->records) {
        fuzz_log_record(record.body);
      }
      at = batch->end_bytes;
    }
    std::ignore = wal::has_record_from_batch(bytes, wal::kSegmentHeaderBytes, header->salt, UINT64_MAX);
  }
  fuzz_log_record(bytes);
}

void fuzz_command(std::string_view bytes) {
  if (const auto decoded = chat::decode_command(bytes)) {
    base::ensure(chat::decode_command(chat::encode(*decoded)) == decoded, "a command survives a round trip");
  }
}

void fuzz_snapshot(std::string_view bytes) {
  if (const chat::StateOptions state{.path = write_input_file(bytes)}; chat::inspect_state(state)) {
    std::ignore = chat::visit_blobs(state, [](const base::ReferencedBlob&) { return true; });
  }
}

struct UnpackedBackup {
  backup::Contents contents;
  std::string state;
  std::vector<std::string> blobs;  // Only the blobs that are not missing.
  bool operator==(const UnpackedBackup&) const = default;
};

// Returns nullopt if the backup is invalid, or if it expands to more data than the fuzzer should hold.
std::optional<UnpackedBackup> unpack_backup(std::string_view bytes) {
  constexpr std::uint64_t kMaxUnpackedBytes = 64UL * 1024 * 1024;
  UnpackedBackup unpacked;
  backup::Unpacker unpacker([&unpacked](std::string_view piece, std::uint64_t offset_bytes,
                                        const backup::Contents& contents) -> backup::Status {
    const std::uint64_t end_bytes = offset_bytes + piece.size();
    base::ensure(end_bytes <= contents.state_bytes || end_bytes - contents.state_bytes <= contents.blob_bytes,
                 "the data does not exceed the declared size");
    std::ignore = backup::describe(contents);
    if (end_bytes > kMaxUnpackedBytes) {
      return std::unexpected("the backup is too large to keep in memory");
    }
    if (offset_bytes < contents.state_bytes) {
      unpacked.state.append(piece);
    } else {
      unpacked.blobs.emplace_back(piece);
    }
    return {};
  });
  if (!unpacker.feed(bytes)) {
    return std::nullopt;
  }
  const auto contents = unpacker.finish();
  if (!contents) {
    return std::nullopt;
  }
  unpacked.contents = *contents;
  return unpacked;
}

// A backup marks each missing blob with an empty blob. This function puts those empty blobs last, because the
// unpacker does not report where they were in the original backup.
std::string pack_backup(const UnpackedBackup& unpacked) {
  backup::Packer packer(unpacked.contents);
  std::string bytes = packer.pack(unpacked.state);
  for (const std::string& blob : unpacked.blobs) {
    bytes += packer.pack_blob(blob);
  }
  for (std::uint64_t missing = 0; missing < unpacked.contents.missing_blobs; ++missing) {
    bytes += packer.pack_blob({});
  }
  return bytes;
}

// The unpacker accepts two kinds of backup that the packer cannot write: a backup with an empty state, and a
// backup that declares a total size of blobs but no blobs.
bool is_encodable(const backup::Contents& contents) {
  return contents.state_bytes > 0 && (contents.blobs > 0 || contents.blob_bytes == 0);
}

// Overwrites the hash in a backup's trailer with the hash of the bytes before the trailer.
std::string with_valid_backup_hash(std::string_view bytes) {
  constexpr std::size_t kTrailerBytes = 40;
  constexpr std::size_t kHashBytes = 32;
  std::string repaired(bytes);
  if (repaired.size() >= kTrailerBytes) {
    auto* const data = reinterpret_cast<unsigned char*>(repaired.data());
    crypto_generichash(data + repaired.size() - kHashBytes, kHashBytes, data, repaired.size() - kTrailerBytes,
                       nullptr, 0);
  }
  return repaired;
}

// The unpacker rejects a mutated backup, because the hash in its trailer no longer matches. So a rejected
// input is unpacked again with a corrected hash. Mutated backups can then reach the check that packing and
// unpacking them again gives the same result.
void fuzz_backup(std::string_view bytes) {
  auto unpacked = unpack_backup(bytes);
  if (!unpacked) {
    unpacked = unpack_backup(with_valid_backup_hash(bytes));
  }
  if (unpacked && is_encodable(unpacked->contents)) {
    base::ensure(unpack_backup(pack_backup(*unpacked)) == unpacked, "a backup survives a round trip");
  }
}

void fuzz_config(std::string_view bytes) {
  std::ignore = parleyd::parse_options({"--config", write_input_file(bytes)});
}

void fuzz_page_token(std::string_view bytes) {
  base::ensure(!chat::decode_page_token({.query = "another"}, bytes), "a token cannot be forged");
  const std::string_view cursor = bytes.substr(0, 32);
  base::ensure(chat::decode_page_token({}, chat::make_page_token({}, cursor)) == cursor,
               "a cursor survives a round trip");
}

// The input holds the pattern on its first line, followed by the name to match.
void fuzz_glob(std::string_view bytes) {
  if (const auto pattern = chat::Glob::parse(take_line(bytes)); pattern && pattern->matches(bytes)) {
    base::ensure(bytes.starts_with(pattern->prefix()), "every match has the prefix");
  }
}

// Fuzzes the parsers of text that users type: search queries, names, emoji and mentions.
void fuzz_text(std::string_view bytes) {
  if (!chat::is_utf8(bytes)) {
    return;
  }
  std::ignore = chat::parse_search(bytes, INT32_MIN);
  std::ignore = chat::check_emoji(bytes);
  std::ignore = chat::find_mentions(bytes);
  std::ignore = service::parse_mentions(bytes);
  base::ensure(!chat::search_words(bytes).contains('"'), "words stay inside their quotes");
  const auto file = chat::check_file_name(bytes);
  base::ensure(
      !file || chat::check_well_formed(chat::CreateFile{{.id = {{1}}}, {chat::AccountId(1), {{1}}}, {*file}}),
      "the log accepts every file name");
  for (const auto& name : {chat::check_room_name(bytes), chat::check_display_name(bytes)}) {
    base::ensure(
        !name || chat::check_well_formed(chat::SetProfile{{.id = {{1}}}, {chat::AccountId(1), {{1}}}, *name}),
        "the log accepts every name");
  }
}

void fuzz_lab_trace(std::string_view bytes) {
  if (const auto trace = lab::parse_trace(bytes)) {
    base::ensure(lab::parse_trace(lab::format_trace(*trace)) == trace, "a trace survives a round trip");
  }
}

void fuzz_acme(std::string_view bytes) {
  std::ignore = acme::parse_directory(bytes);
  std::ignore = acme::parse_order(bytes);
  std::ignore = acme::parse_authorization(bytes);
  std::ignore = acme::parse_renewal_window(bytes);
  std::ignore = acme::parse_problem(bytes);
  std::ignore = acme::parse_timestamp(std::string(bytes));
  base::ensure(outbound::parse_retry_after(std::string(bytes), 1'800'000'000) >= 0, "a wait is not negative");
  for (const auto normalize :
       {operations::acme_directory_url, operations::certificate_domain, operations::acme_email}) {
    std::ignore = normalize(bytes);
  }
}

auto select_parser() {
  google::protobuf::SetLogHandler(nullptr);
  const std::map<std::string_view, void (*)(std::string_view)> parsers = {
      {"http", fuzz_http},
      {"connect", fuzz_connect},
      {"peer_frame", fuzz_peer_frame},
      {"log", fuzz_log},
      {"command", fuzz_command},
      {"snapshot", fuzz_snapshot},
      {"backup", fuzz_backup},
      {"repository", fuzz_backup_repository},
      {"config", fuzz_config},
      {"delivery_positions", fuzz_delivery_positions},
      {"delivery_keys", fuzz_delivery_keys},
      {"hook_url", fuzz_hook_url},
      {"slash_command", fuzz_slash_command},
      {"time_zone", fuzz_time_zone},
      {"page_token", fuzz_page_token},
      {"acme", fuzz_acme},
      {"web_push", fuzz_web_push},
      {"glob", fuzz_glob},
      {"text", fuzz_text},
      {"plain_text", fuzz_plain_text},
      {"webhook", fuzz_webhook},
      {"mrkdwn", fuzz_mrkdwn},
      {"export", fuzz_export},
      {"passkey", fuzz_passkey},
      {"id_token", fuzz_id_token},
      {"typed_code", fuzz_typed_code},
      {"http2", fuzz_http2},
      {"peer_wire", fuzz_peer_wire},
      {"file_store_records", fuzz_file_store_records},
      {"membership_record", fuzz_membership_record},
      {"stored_fields", fuzz_stored_fields},
      {"join", fuzz_join},
      {"settings_editor", fuzz_settings_editor},
      {"addresses", fuzz_addresses},
      {"terminal_text", fuzz_terminal_text},
      {"lab_trace", fuzz_lab_trace}};
  const char* const name = std::getenv("PARLEY_PARSER");
  base::ensure(name != nullptr && parsers.contains(name), "PARLEY_PARSER names a parser");
  return parsers.at(name);
}

}  // namespace
}  // namespace parley

// NOLINTBEGIN(readability-identifier-naming): libFuzzer requires these names
extern "C" int LLVMFuzzerTestOneInput(const char* bytes, std::size_t size_bytes) {
  static const auto parser = parley::select_parser();
  parser({bytes, size_bytes});
  return 0;
}

extern "C" std::size_t LLVMFuzzerMutate(char* bytes, std::size_t size_bytes, std::size_t max_bytes);

// SQLite rejects a database at once if inserted or deleted bytes have shifted its pages. So if the input is a
// database, this function usually just overwrites a few bytes in place.
extern "C" std::size_t LLVMFuzzerCustomMutator(char* bytes, std::size_t size_bytes, std::size_t max_bytes,
                                               unsigned seed) {
  std::minstd_rand random(seed);
  if (!std::string_view(bytes, size_bytes).starts_with("SQLite format 3") || random() % 8 == 0) {
    return LLVMFuzzerMutate(bytes, size_bytes, max_bytes);
  }
  std::size_t at = 0;
  do {  // Skip zero bytes, which fill the unused middle of a page.
    at = random() % size_bytes;
  } while (bytes[at] == '\0');
  const std::size_t span_bytes = std::min<std::size_t>(8, size_bytes - at);
  LLVMFuzzerMutate(bytes + at, span_bytes, span_bytes);
  return size_bytes;
}
// NOLINTEND(readability-identifier-naming)

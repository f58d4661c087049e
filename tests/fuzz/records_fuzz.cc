#include "records_fuzz.h"

#include <algorithm>
#include <string>

#include "base/ensure.h"
#include "base/membership_record.h"
#include "base/request_id.h"
#include "base/text/ascii_case.h"
#include "chat/tables/attention/mention_table.h"
#include "fuzz_input.h"
#include "node/files/file_storage_record.h"
#include "operations/file_store/claim.h"
#include "operations/file_store/member_report.h"
#include "wal/segment_allocator.h"

namespace parley {

void fuzz_file_store_records(std::string_view bytes) {
  const std::string text(bytes);

  // Encoding truncates a report's long error messages, so the fuzzer's input may not survive a round trip
  // unchanged. The check therefore starts from `report`, which has been through the encoder once.
  const std::string report = operations::encode_member_report(operations::decode_member_report(text));
  base::ensure(operations::encode_member_report(operations::decode_member_report(report)) == report,
               "a report survives a round trip");

  const auto claims = operations::decode_claims(text);
  base::ensure(operations::decode_claims(operations::encode_claims(claims)) == claims,
               "claims survive a round trip");

  const base::ClusterId cluster{};
  const auto storage = node::decode_file_storage(text, cluster);
  base::ensure(node::decode_file_storage(node::encode_file_storage(storage), cluster) == storage,
               "the file storage record survives a round trip");
}

void fuzz_membership_record(std::string_view bytes) {
  const std::string path = write_input_file(bytes);
  const auto record = base::read_membership_record(path);
  if (record && std::ranges::all_of(*record, has_plausible_host, &base::RecordedNode::peer_address)) {
    base::ensure(
        base::write_membership_record(path, *record) && base::read_membership_record(path) == *record,
        "a membership record survives a round trip");
  }
}

void fuzz_stored_fields(std::string_view bytes) {
  if (const auto id = base::parse_request_id(bytes)) {
    base::ensure(base::to_string(*id) == base::to_lower_ascii(bytes), "a request id survives a round trip");
  }
  if (const auto name = wal::parse_segment_file_name(bytes)) {
    base::ensure(wal::segment_file_name(name->number, name->kind) == bytes, "a segment has only one name");
  }
  const std::string mentions = chat::StoredMentions::decode(bytes).encode();
  base::ensure(chat::StoredMentions::decode(mentions).encode() == mentions, "mentions survive a round trip");
}

}  // namespace parley

#include "backup_repository_fuzz.h"

#include <sodium.h>

#include <string>
#include <tuple>

#include "backup_repository/format/manifest.h"
#include "backup_repository/format/object_codec.h"
#include "backup_repository/retention.h"
#include "backup_repository/store/s3_address.h"
#include "backup_repository/store/s3_credentials.h"
#include "backup_repository/store/s3_responses.h"
#include "base/ensure.h"
#include "base/text/terminal_escaping.h"
#include "operations/backups/backup_record.h"

namespace parley {
namespace {

namespace repository = backup_repository;

// Appends the checksum that the bytes would have as an unencrypted object with an empty name. Without a valid
// checksum, every fuzzed input would be rejected before it reaches the decoders.
std::string with_valid_checksum(std::string_view bytes) {
  std::string checksum(16, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(checksum.data()), checksum.size(),
                     reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), nullptr, 0);
  return std::string(bytes) + checksum;
}

void fuzz_stored_objects(std::string_view bytes) {
  static const auto codec = repository::ObjectCodec::create("").value();
  std::ignore = codec.decode("", with_valid_checksum(bytes));
  std::ignore = repository::decode_descriptor(with_valid_checksum(bytes));
  if (const auto manifest = repository::decode_manifest(bytes)) {
    base::ensure(repository::encode_manifest(*manifest) == bytes, "a manifest survives a round trip");
  }
  if (const auto index = repository::decode_index(bytes)) {
    base::ensure(repository::encode_index(*index) == bytes, "an index survives a round trip");
  }
  if (const auto id = repository::parse_object_name(bytes)) {
    base::ensure(repository::object_name(*id) == bytes, "an object has only one name");
  }
  const std::string record = operations::encode_backup_record(operations::decode_backup_record(bytes));
  base::ensure(operations::encode_backup_record(operations::decode_backup_record(record)) == record,
               "a record survives a round trip");
}

}  // namespace

void fuzz_backup_repository(std::string_view bytes) {
  fuzz_stored_objects(bytes);
  std::ignore = repository::parse_s3_list_page(bytes);
  const repository::S3ErrorBody error = repository::parse_s3_error(bytes);
  const std::string quoted = error.code + " " + error.message + " " + error.region;
  base::ensure(base::is_utf8(quoted) && !quoted.contains('\n') && !quoted.contains('\x1b'),
               "a server's error is safe to print");
  std::ignore = repository::parse_s3_credentials(bytes);
  std::ignore = repository::parse_s3_location(bytes);
  std::ignore = repository::parse_s3_region("", repository::parse_s3_endpoint(bytes).value_or(""));
  std::ignore = repository::parse_retention_policy(bytes);
  std::ignore = repository::secret_from_key_file(bytes);
}

}  // namespace parley

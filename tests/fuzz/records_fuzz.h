// The fuzz targets for the small records that a node stores, or receives from other nodes.
#pragma once

#include <string_view>

namespace parley {

// Parses the input as a member's report on the file store, as a list of claims, and as the file storage
// record.
void fuzz_file_store_records(std::string_view bytes);

void fuzz_membership_record(std::string_view bytes);

// Parses the input as a request id, as the name of a log segment, and as the stored mentions of a message.
void fuzz_stored_fields(std::string_view bytes);

}  // namespace parley

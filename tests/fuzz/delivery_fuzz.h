// The fuzz targets for the inputs of push and webhook delivery: stored records, and values that users choose.
#pragma once

#include <string_view>

namespace parley {

// Treats `bytes` as the cluster record with the delivery positions.
void fuzz_delivery_positions(std::string_view bytes);
// Treats `bytes` as the decrypted record with the VAPID key and the root key.
void fuzz_delivery_keys(std::string_view bytes);
// Applies the address rules to `bytes` as a URL. This neither resolves a name nor opens a connection.
void fuzz_hook_url(std::string_view bytes);
// Treats `bytes` as a message that a push shows.
void fuzz_plain_text(std::string_view bytes);
// Treats the first line of `bytes` as the name of a slash command, and the rest as a message.
void fuzz_slash_command(std::string_view bytes);
// Treats `bytes` as a time zone name. Push subscriptions and quiet hours contain such names.
void fuzz_time_zone(std::string_view bytes);

}  // namespace parley

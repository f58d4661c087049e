// The *restore copy* is a second copy of the IntegrationKeys in the state, encrypted with the backup key
// instead of the cluster key. It lets the keys survive a restore in which the cluster gets a new CA.
//
// The backup key may be a passphrase, so each of the two functions below first derives an encryption key from
// it. That takes about 0.1 seconds and 32 MiB. The functions fail only if that memory is not available. Any
// thread may call them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace parley::operations {

inline constexpr std::string_view kRestoreCopyRecord = "integrations/for-restore";

[[nodiscard]] base::Result<std::string> seal_restore_copy(std::string_view plaintext,
                                                          std::string_view backup_key);
// Returns nullopt if the copy is damaged, or was sealed with another key.
[[nodiscard]] base::Result<std::optional<std::string>> open_restore_copy(std::string_view sealed,
                                                                         std::string_view backup_key);

}  // namespace parley::operations

// The folder of `parleyd --tls`: authority.crt for everybody, authority.key for its owner alone. Owned by:
// nobody. Any thread, which it blocks.
#pragma once

#include <functional>
#include <string>

#include "tls/authority.h"

namespace parley::tls {

[[nodiscard]] inline std::string certificate_file(const std::string& folder) {
  return folder + "/authority.crt";
}

[[nodiscard]] Result<Credential> load_credential(const std::string& chain_file, const std::string& key_file);
[[nodiscard]] Result<Authority> load_authority(const std::string& folder);
// `get` is called once it is known that the folder has none yet, and can be written: a code is good only
// once.
[[nodiscard]] Result<Authority> store_authority(const std::string& folder,
                                                const std::function<Result<Authority>()>& get);

// A client's, from a file with one or more authorities.
[[nodiscard]] Result<Trust> load_trust(const std::string& file);

}  // namespace parley::tls

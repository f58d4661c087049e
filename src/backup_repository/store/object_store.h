// ObjectStore is the storage beneath a backup repository or the file store: a set of named byte strings,
// called objects. A name is a relative path with slashes, such as "data/ab/cdef". The methods block, and are
// thread-safe.
//
// The repository relies on two guarantees: an object appears completely or not at all, and a read or a
// listing reflects every write that finished before it began.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "backup_repository/store/error.h"

namespace parley::backup_repository {

// No object is larger than this, so a whole object always fits in memory.
inline constexpr std::size_t kMaxObjectBytes = std::size_t{16} << 20U;

struct ListedObject {
  std::string name;
  std::uint64_t size_bytes = 0;
};

// Called by ObjectStore::list() for each object. If the visitor returns an error, list() stops and returns
// that error.
using ObjectVisitor = std::function<Result<void>(const ListedObject&)>;

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Returns the folder or the s3:// address, for messages.
  [[nodiscard]] virtual std::string location() const = 0;
  // Returns once the object is durable. Replaces an existing object.
  [[nodiscard]] virtual Result<void> put(const std::string& name, std::string_view bytes,
                                         const std::stop_token& stop) = 0;
  // Fails with ErrorKind::missing if the object does not exist.
  [[nodiscard]] virtual Result<std::string> get(const std::string& name, const std::stop_token& stop) = 0;
  // Deletes the object. Also succeeds if the object does not exist.
  [[nodiscard]] virtual Result<void> remove(const std::string& name, const std::stop_token& stop) = 0;
  // Visits every object whose name begins with `prefix`, in any order. `visit` may remove the visited object.
  [[nodiscard]] virtual Result<void> list(const std::string& prefix, const ObjectVisitor& visit,
                                          const std::stop_token& stop) = 0;
};

}  // namespace parley::backup_repository

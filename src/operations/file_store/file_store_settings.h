// The settings of the file store.
#pragma once

#include <cstdint>

#include "backup_repository/settings.h"

namespace parley::operations {

// Where the cluster should keep the contents of files, according to this node's settings.
enum class FilePlace : std::uint8_t { nodes, store };

struct FileStoreSettings {
  // The s3-* settings, with the setting `file-store` as the location.
  backup_repository::RepositorySettings s3;
  FilePlace place = FilePlace::store;         // The setting `keep-files`.
  std::uint64_t cache_bytes = 1'000'000'000;  // The setting `file-cache`.
};

}  // namespace parley::operations

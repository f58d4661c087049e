// The settings of the file store.
#pragma once

#include <cstdint>

#include "backup_repository/settings.h"

namespace parley::operations {

// The place where a node's settings ask the cluster to keep the contents of files.
enum class FilePlace : std::uint8_t { nodes, store };

struct FileStoreSettings {
  // The s3-* settings, with the setting `file-store` as the location.
  backup_repository::RepositorySettings s3;
  FilePlace place = FilePlace::store;         // The setting `keep-files`.
  std::uint64_t cache_bytes = 1'000'000'000;  // The setting `file-cache`.
};

}  // namespace parley::operations

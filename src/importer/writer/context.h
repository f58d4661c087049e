// The objects that all parts of the writer use during one import.
#pragma once

#include "importer/destination/destination.h"
#include "importer/history/directory.h"
#include "importer/model/counts.h"
#include "importer/writer/accounts.h"
#include "importer/writer/file_copier.h"

namespace parley::importer {

struct WriterContext {
  Destination& destination;
  const Directory& directory;
  const Accounts& accounts;
  FileCopier& files;
  Counts& counts;
  Report& report;
};

}  // namespace parley::importer

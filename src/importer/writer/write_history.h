// Writes the contents of an export to the destination, after the export has been read. The call blocks.
#pragma once

#include <functional>
#include <string>

#include "importer/history/history.h"
#include "importer/writer/context.h"

namespace parley::importer {

// Receives the title of the current conversation, and the counts so far.
using WriteListener = std::function<void(const std::string& title, const Counts& counts)>;

// Creates the accounts, and then writes one conversation after another. `accounts.attach_to()` must have been
// called with `history.directory()`. After an error, importing the same export again continues where this
// call stopped.
[[nodiscard]] Result<Counts> write_history(History& history, Accounts& accounts, FileCopier& files,
                                           Destination& destination, const WriteListener& on_progress);

}  // namespace parley::importer

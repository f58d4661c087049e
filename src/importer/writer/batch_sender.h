// BatchSender proposes batches of ImportMessage commands until each message is stored, and counts the stored
// messages. It keeps two batches in flight, so that the nodes replicate one while they apply the other.
//
// Each command names the previous message, and is refused unless that message has been imported. If one
// command is refused or applied late, all later commands therefore fail too. BatchSender then proposes the
// failed commands again, one batch at a time. Not thread-safe.
#pragma once

#include <deque>
#include <future>
#include <string>
#include <vector>

#include "importer/writer/context.h"

namespace parley::importer {

class BatchSender {
 public:
  // `title` names the conversation in the report.
  BatchSender(const WriterContext& context, std::string title);

  // Starts to propose a batch, after waiting until at most one other is in flight. An error means that an
  // earlier batch has failed, and that this batch was not sent.
  [[nodiscard]] Status send(std::vector<chat::Command> commands);
  // Waits until the messages of all batches are stored.
  [[nodiscard]] Status finish();

 private:
  struct Batch {
    std::vector<chat::Command> commands;  // The commands that are not known to have succeeded.
    std::future<Destination::ProposalResults> first_attempt;  // Not valid once its results have been read.
  };

  [[nodiscard]] Status await_first_attempt(Batch& batch);
  [[nodiscard]] Status retry_until_stored(Batch& batch);
  // Removes the commands that succeeded from the front of `batch`, and stops at the first refused command.
  // Adds the removed commands to the totals in `context_.counts`. Returns how many commands were removed.
  std::size_t remove_stored(Batch& batch, const std::vector<chat::CommandResult>& results);

  const WriterContext& context_;
  std::string title_;
  std::deque<Batch> in_flight_;
};

}  // namespace parley::importer

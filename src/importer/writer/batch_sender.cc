#include "importer/writer/batch_sender.h"

#include <cstddef>
#include <utility>

namespace parley::importer {
namespace {

constexpr std::size_t kMaxBatchesInFlight = 2;

void count_message(const chat::ImportMessage& message, Counts& counts) {
  ++counts.messages;
  if (const auto& details = message.details) {
    counts.replies += details->thread_key.empty() ? 0U : 1U;
    counts.edited_messages += details->edited_at_unix_ms == 0 ? 0U : 1U;
    counts.pins += details->is_pinned ? 1U : 0U;
    for (const chat::ImportedReaction& reaction : details->reactions) {
      counts.reactions += reaction.accounts.size();
    }
  }
}

}  // namespace

BatchSender::BatchSender(const WriterContext& context, std::string title)
    : context_(context), title_(std::move(title)) {}

Status BatchSender::send(std::vector<chat::Command> commands) {
  if (in_flight_.size() == kMaxBatchesInFlight) {
    if (Status answered = await_first_attempt(in_flight_.front()); !answered) {
      return answered;
    }
    // If the oldest batch still has commands, one of its messages was refused. The cluster then refuses all
    // later messages too, including those of the new batch. Therefore finish both batches that are in flight
    // before sending the new batch.
    if (in_flight_.front().commands.empty()) {
      in_flight_.pop_front();
    } else if (Status finished = finish(); !finished) {
      return finished;
    }
  }
  auto first_attempt = context_.destination.start_proposal(commands);
  in_flight_.push_back({.commands = std::move(commands), .first_attempt = std::move(first_attempt)});
  return {};
}

Status BatchSender::finish() {
  for (; !in_flight_.empty(); in_flight_.pop_front()) {
    if (Status answered = await_first_attempt(in_flight_.front()); !answered) {
      return answered;
    }
    if (Status stored = retry_until_stored(in_flight_.front()); !stored) {
      return stored;
    }
  }
  return {};
}

Status BatchSender::await_first_attempt(Batch& batch) {
  if (batch.first_attempt.valid()) {
    const auto results = batch.first_attempt.get();
    if (!results) {
      return std::unexpected(results.error());
    }
    remove_stored(batch, *results);
  }
  return {};
}

// Proposes the batch's remaining commands until all are stored. Call this only once all earlier batches are
// stored.
//
// The cluster refuses a message if the message before it (`previous_key`) is not stored yet. But all messages
// before the first remaining command are stored. If that command is refused, the cause is therefore a
// different one, and this method returns an error. The exception is a message that is refused for exceeding
// the limit on pins. That message is proposed again without its pin.
Status BatchSender::retry_until_stored(Batch& batch) {
  while (!batch.commands.empty()) {
    const auto results = context_.destination.propose(batch.commands);
    if (!results) {
      return std::unexpected(results.error());
    }
    const std::size_t stored = remove_stored(batch, *results);
    if (!batch.commands.empty() && results->at(stored).verdict == chat::Verdict::too_many_pins) {
      std::get<chat::ImportMessage>(batch.commands.front()).details->is_pinned = false;
      context_.report.add(Reason::too_many_pins, title_);
    } else if (stored == 0) {
      return std::unexpected(chat::error_of(results->front().verdict).message);
    }
  }
  return {};
}

std::size_t BatchSender::remove_stored(Batch& batch, const std::vector<chat::CommandResult>& results) {
  std::size_t stored = 0;
  for (; stored < batch.commands.size() && results.at(stored).verdict == chat::Verdict::done; ++stored) {
    count_message(std::get<chat::ImportMessage>(batch.commands[stored]), context_.counts);
  }
  batch.commands.erase(batch.commands.begin(), batch.commands.begin() + static_cast<std::ptrdiff_t>(stored));
  return stored;
}

}  // namespace parley::importer

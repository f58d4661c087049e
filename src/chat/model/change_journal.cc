#include "chat/model/change_journal.h"

#include <algorithm>
#include <utility>

namespace parley::chat {
namespace {

// Returns the memory that the commit takes in the journal, in units of one changed row.
std::size_t weight_in_journal(const CommitChanges& commit) {
  constexpr std::size_t kRowsOfOverhead = 4;
  return kRowsOfOverhead + commit.row_count();
}

}  // namespace

void ChangeJournal::append(CommitChanges commit) {
  auto shared = std::make_shared<const CommitChanges>(std::move(commit));
  const std::scoped_lock lock(mutex_);
  if (!commits_.empty() && commits_.back()->to != shared->from) {
    commits_.clear();
    weight_ = 0;
  }
  weight_ += weight_in_journal(*shared);
  commits_.push_back(std::move(shared));
  while (weight_ > kMaxRows) {
    weight_ -= weight_in_journal(*commits_.front());
    commits_.pop_front();
  }
}

std::optional<ChangeJournal::Commits> ChangeJournal::between(Position from, Position to) const {
  if (from == to) {
    return Commits();
  }
  const std::scoped_lock lock(mutex_);
  const auto first =
      std::ranges::partition_point(commits_, [from](const auto& commit) { return commit->from < from; });
  const auto last =
      std::ranges::partition_point(commits_, [to](const auto& commit) { return commit->to < to; });
  if (last == commits_.end() || first > last || (*first)->from != from || (*last)->to != to) {
    return std::nullopt;
  }
  return Commits(first, std::next(last));
}

}  // namespace parley::chat

// The part of WatchHub that queries the state. It checks the watches' sessions, and replays the events that
// the ring no longer has.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/hex.h"
#include "chat/model/errors.h"
#include "node/watch/replay_plan.h"
#include "node/watch/watch_hub.h"
#include "node/watch/watch_hub_internal.h"

namespace parley::node {
namespace {

// The sessions of open watches are checked in batches. While this many batches are in flight, further watches
// accumulate for the next batch.
constexpr std::size_t kMaxSessionCheckBatches = 2;
constexpr std::size_t kSessionChecksPerBatch = 256;
constexpr std::size_t kMaxIndividualReplays = 2;

}  // namespace

void WatchHub::queue_session_check(const WatchPtr& watch) {
  watch->stage = WatchStage::checking;
  to_check_.push_back(watch);
}

void WatchHub::start_session_checks() {
  while (!to_check_.empty() && check_batches_in_flight_ < kMaxSessionCheckBatches) {
    const std::size_t count = std::min(to_check_.size(), kSessionChecksPerBatch);
    const auto end = to_check_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<WatchPtr> batch(to_check_.begin(), end);
    to_check_.erase(to_check_.begin(), end);
    ++check_batches_in_flight_;
    ports_.read_applied(
        [this, batch = std::move(batch)](base::Result<chat::Reader*> reader, const AsOf& as_of) {
          std::vector<SessionCheck> checked;
          checked.reserve(batch.size());
          for (const WatchPtr& watch : batch) {
            checked.push_back(reader ? check_session(watch, **reader, as_of.position)
                                     : SessionCheck{.watch = watch, .error = reader.error()});
          }
          {
            const std::scoped_lock lock(mutex_);
            finished_checks_.push_back(std::move(checked));
          }
          wake_.notify_one();
        });
  }
}

WatchHub::SessionCheck WatchHub::check_session(const WatchPtr& watch, chat::Reader& reader,
                                               base::Position snapshot) {
  SessionCheck checked{.watch = watch, .snapshot = snapshot};
  const auto session = reader.session(watch->start.session);
  const auto oldest = reader.oldest_replayable();
  if (!session) {
    checked.error = session.error();
  } else if (!oldest) {
    checked.error = oldest.error();
  } else if (!*session || (*session)->account != watch->start.account) {
    checked.error = chat::session_ended();
  } else {
    checked.oldest_replayable = *oldest;
  }
  return checked;
}

void WatchHub::on_session_checked(const SessionCheck& checked) {
  Watch& watch = *checked.watch;
  if (watch.stage != WatchStage::checking) {
    return;
  }
  if (watch.is_cancelled) {
    mark_ended(watch);
    return;
  }
  // The watch's cursor is the position up to which it has received events. If the session was checked at a
  // position before the cursor, the state was rolled back, for example by a failed SQLite commit. The session
  // may have ended between that position and the cursor. The check cannot have seen such an ending, and the
  // event that announces the ending will not be published again. So the check is repeated later.
  if (!checked.snapshot.is_none() && checked.snapshot < watch.cursor && !watch.is_foreign) {
    watch.stage = WatchStage::replaying;
    stalled_.push_back(checked.watch);
    if (!watch.has_sent_heartbeat) {
      send_heartbeat(watch);
    }
    return;
  }
  if (checked.error) {
    end_watch(watch, *checked.error);
    return;
  }
  watch.checked_at = std::max(watch.checked_at, checked.snapshot);
  bool is_in_ring = false;
  {
    const std::scoped_lock lock(mutex_);
    is_in_ring = watch.cursor >= ring_.floor();
  }
  if (watch.is_foreign || (!is_in_ring && watch.cursor < checked.oldest_replayable)) {
    {
      const std::scoped_lock lock(watch.sink_mutex);
      if (!watch.is_closed && !watch.sink->on_resync(checked.oldest_replayable)) {
        watch.is_cancelled = true;
      }
    }
    watch.is_foreign = false;
    watch.cursor = std::max(watch.cursor, checked.snapshot);
    watch.has_sent_heartbeat = false;
    const std::scoped_lock lock(mutex_);
    is_in_ring = watch.cursor >= ring_.floor();
  }
  if (!watch.has_sent_heartbeat && !send_heartbeat(watch)) {
    return;
  }
  if (is_in_ring) {
    watch.stage = WatchStage::catching_up;
    catching_up_.push_back(checked.watch);
  } else {
    watch.stage = WatchStage::to_replay;
    to_replay_.push_back(checked.watch);
  }
}

// Starts the next database reads (pages) for watches whose missed events are no longer in the event ring. A
// watch's cursor is the position up to which it has received events.
//
// Watches share one scan, which runs page by page from the oldest cursor up to the start of the ring, and
// serves every watch whose cursor it has not passed yet. If the scan has already passed a new watch's cursor,
// that watch waits for the next scan, so that new watches cannot keep a scan from finishing. A scan reads the
// rows of all accounts, so for a watch that is far behind, it can be cheaper to read only that account's
// rows. Such a watch is replayed individually (see replay_plan.h).
void WatchHub::start_replays() {
  std::erase_if(to_replay_, [this](const WatchPtr& watch) {
    if (watch->stage == WatchStage::to_replay && watch->is_cancelled) {
      mark_ended(*watch);
    }
    return watch->stage != WatchStage::to_replay;
  });
  if (to_replay_.empty()) {
    return;
  }
  base::Position floor;
  {
    const std::scoped_lock lock(mutex_);
    floor = ring_.floor();
  }
  std::ranges::sort(to_replay_, {}, [](const WatchPtr& watch) { return watch->cursor; });
  if (!is_scanning_ && scan_position_) {
    const auto ahead = std::ranges::lower_bound(to_replay_, *scan_position_, {},
                                                [](const WatchPtr& watch) { return watch->cursor; });
    if (ahead == to_replay_.end()) {
      scan_position_.reset();
    } else {
      start_scan_page(ahead, floor);
    }
  }
  std::vector<base::Position> cursors;
  std::ranges::transform(to_replay_, std::back_inserter(cursors),
                         [](const WatchPtr& watch) { return watch->cursor; });
  const auto first =
      static_cast<std::ptrdiff_t>(first_in_shared_scan(cursors, floor, limits_.individual_replay_cost_rows));
  const auto scan_begin = to_replay_.begin() + first;
  if (!is_scanning_ && scan_begin != to_replay_.end()) {
    start_scan_page(scan_begin, floor);
  }
  auto next = to_replay_.begin();
  for (; next != to_replay_.begin() + first && individual_replays_ < kMaxIndividualReplays; ++next) {
    ++individual_replays_;
    read_page({.watches = {*next}, .from = (*next)->cursor}, floor);
  }
  to_replay_.erase(to_replay_.begin(), next);
}

void WatchHub::start_scan_page(std::vector<WatchPtr>::iterator first, base::Position floor) {
  is_scanning_ = true;
  ReplayPage page{.watches = {first, to_replay_.end()}, .is_shared_scan = true, .from = (*first)->cursor};
  to_replay_.erase(first, to_replay_.end());
  read_page(std::move(page), floor);
}

void WatchHub::read_page(ReplayPage page, base::Position floor) {
  for (const WatchPtr& watch : page.watches) {
    watch->stage = WatchStage::replaying;
  }
  ports_.read_applied(
      [this, page = std::move(page), floor](base::Result<chat::Reader*> reader, const AsOf& as_of) mutable {
        if (reader) {
          fill_page(page, floor, limits_.replay_page_size, **reader, as_of.position);
        } else {
          page.error = reader.error();
        }
        {
          const std::scoped_lock lock(mutex_);
          finished_pages_.push_back(std::move(page));
        }
        wake_.notify_one();
      });
}

void WatchHub::fill_page(ReplayPage& page, base::Position floor, std::size_t limit, chat::Reader& reader,
                         base::Position snapshot) {
  if (page.is_shared_scan) {
    auto replay = reader.events_between(page.from, floor, limit);
    if (!replay) {
      page.error = replay.error();
    } else if (!*replay) {
      page.is_too_old = true;
    } else {
      page.events = std::move((*replay)->events);
      page.through = (*replay)->through;
    }
    return;
  }
  auto events = reader.account_events_after(page.watches.front()->start.account, page.from, limit);
  if (!events) {
    page.error = events.error();
  } else if (!*events) {
    page.is_too_old = true;
  } else {
    page.events = std::move(**events);
    page.through = page.events.size() < limit ? std::max(page.from, snapshot) : page.events.back()->position;
  }
}

void WatchHub::on_page_read(const ReplayPage& page) {
  if (page.is_shared_scan) {
    is_scanning_ = false;
    scan_position_ = page.through;
  } else {
    --individual_replays_;
  }
  deliver_missed(page.events, page.watches, WatchStage::replaying);
  base::Position floor;
  {
    const std::scoped_lock lock(mutex_);
    floor = ring_.floor();
  }
  for (const WatchPtr& watch : page.watches) {
    if (watch->stage != WatchStage::replaying) {
      continue;
    }
    if (page.error) {
      end_watch(*watch, *page.error);
      continue;
    }
    if (!page.is_too_old) {
      watch->cursor = std::max(watch->cursor, page.through);
    }
    if (page.is_too_old || watch->cursor >= floor) {
      // Check the session again, because it may have ended within the replayed range.
      queue_session_check(watch);
    } else if (page.through > page.from) {
      watch->stage = WatchStage::to_replay;
      to_replay_.push_back(watch);
    } else {
      stalled_.push_back(watch);
    }
  }
}

}  // namespace parley::node

#include "lab/presentation/event_selection.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <tuple>

#include "lab/presentation/lanes.h"

namespace parley::lab {
namespace {

// The indexes in RunRecord::events of a group of similar events within one step. A group holds either network
// messages or notes. A note is a phrase that a protocol reports with Environment::note(), such as "starts an
// election". event_selection.h defines which events are similar.
using Repetitions = std::vector<std::size_t>;

// Returns the part of a note's phrase before " term ", or the whole phrase if it lacks that word. Notes that
// differ only in their Raft term then fall into the same group.
std::string without_term(const std::string& phrase) { return phrase.substr(0, phrase.find(" term ")); }

// Hides most events of the final reads, which the simulator makes at the end of a run, once all other
// requests have finished. This function omits the start of each final read, every network message after the
// first of them has started, and each result that has the same content as the result before it.
void omit_final_reads(const RunRecord& record, std::vector<Visibility>& visibility) {
  const auto first = std::ranges::find_if(record.events, [](const Event& event) {
    const auto* invocation = std::get_if<Invocation>(&event.what);
    return invocation != nullptr && invocation->is_final_read;
  });
  const Completion* previous = nullptr;
  for (auto index = static_cast<std::size_t>(first - record.events.begin()); index < record.events.size();
       ++index) {
    const Event& event = record.events[index];
    bool is_omitted =
        std::holds_alternative<Transmission>(event.what) || std::holds_alternative<Invocation>(event.what);
    if (const auto* read = std::get_if<Completion>(&event.what)) {
      is_omitted =
          previous != nullptr && previous->succeeded == read->succeeded && previous->listed == read->listed;
      previous = read;
    }
    if (is_omitted) {
      visibility[index] = Visibility::omitted;
    }
  }
}

}  // namespace

std::vector<Visibility> select_events(const RunRecord& record) {
  std::vector<Visibility> visibility(record.events.size(), Visibility::drawn);
  omit_final_reads(record, visibility);
  std::map<std::tuple<std::size_t, std::size_t, std::size_t, std::string, bool, bool>, Repetitions> messages;
  std::map<std::tuple<std::size_t, std::size_t, std::string>, Repetitions> notes;
  for (std::size_t index = 0; index < record.events.size(); ++index) {
    const Event& event = record.events[index];
    if (const auto* note = std::get_if<Note>(&event.what)) {
      notes[{event.step, lane_of(note->node), without_term(note->phrase)}].push_back(index);
    } else if (const auto* message = std::get_if<Transmission>(&event.what)) {
      if (message->is_periodic) {
        visibility[index] = Visibility::omitted;
      }
      if (visibility[index] == Visibility::omitted) {
        continue;
      }
      messages[{event.step, lane_of(message->from), lane_of(message->to), message->type, message->is_reply,
                message->is_lost}]
          .push_back(index);
    }
  }
  // Each list in `notes` and `messages` is one group of similar events. Such events are usually repeated
  // attempts at the same thing. The first event of a group stays visible. The last event also stays visible,
  // because it is usually the attempt that succeeds. In a group of lost messages no attempt succeeded, so
  // only the first stays visible.
  for (const auto& [key, events] : notes) {
    for (std::size_t i = 1; i + 1 < events.size(); ++i) {
      visibility[events[i]] = Visibility::omitted;
    }
  }
  for (const auto& [key, events] : messages) {
    const bool is_lost = std::get<Transmission>(record.events[events.front()].what).is_lost;
    const std::size_t end = is_lost ? events.size() : events.size() - 1;
    for (std::size_t i = 1; i < end; ++i) {
      visibility[events[i]] = Visibility::summarized;
    }
  }
  return visibility;
}

}  // namespace parley::lab

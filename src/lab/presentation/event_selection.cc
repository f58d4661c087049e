#include "lab/presentation/event_selection.h"

#include <cstddef>
#include <map>
#include <string>
#include <tuple>

#include "lab/presentation/lanes.h"

namespace parley::lab {
namespace {

// A step with at most this many messages is drawn in full.
constexpr std::size_t kMaxMessagesInFull = 20;

// The indexes of the events in one step that repeat each other.
using Repetitions = std::vector<std::size_t>;

struct StepRepetitions {
  std::map<std::tuple<std::size_t, std::size_t, std::string, bool, bool>, Repetitions> messages;
  std::map<std::pair<std::size_t, std::string>, Repetitions> notes;
  std::size_t message_count = 0;
};

// Notes that differ only in a number, such as a term, count as repetitions.
std::string without_digits(std::string phrase) {
  std::erase_if(phrase, [](char character) { return character >= '0' && character <= '9'; });
  return phrase;
}

bool involves_client(const Transmission& message) {
  return std::holds_alternative<User>(message.from) || std::holds_alternative<User>(message.to);
}

// The first message shows how a repetition begins, and the last one is usually the attempt that succeeds.
void summarize_messages(const RunRecord& record, const Repetitions& events,
                        std::vector<Visibility>& visibility) {
  const bool keeps_last = !std::get<Transmission>(record.events[events.front()].what).is_lost;
  for (const std::size_t event : events) {
    const bool is_kept = event == events.front() || (keeps_last && event == events.back());
    if (!is_kept) visibility[event] = Visibility::summarized;
  }
}

}  // namespace

std::vector<Visibility> select_events(const RunRecord& record) {
  std::vector<Visibility> visibility(record.events.size(), Visibility::drawn);
  std::vector<StepRepetitions> steps(record.steps.size());
  bool in_final_reads = false;
  for (std::size_t index = 0; index < record.events.size(); ++index) {
    const Event& event = record.events[index];
    StepRepetitions& step = steps[event.step];
    const bool is_epilogue = event.step + 1 == record.steps.size();
    if (const auto* invocation = std::get_if<Invocation>(&event.what)) {
      if (!is_epilogue || invocation->sent_text) continue;
      in_final_reads = true;
      visibility[index] = Visibility::omitted;
    } else if (const auto* note = std::get_if<Note>(&event.what)) {
      step.notes[{lane_of(note->node), without_digits(note->phrase)}].push_back(index);
    } else if (const auto* message = std::get_if<Transmission>(&event.what)) {
      if (message->is_periodic || (in_final_reads && involves_client(*message))) {
        visibility[index] = Visibility::omitted;
        continue;
      }
      ++step.message_count;
      step.messages[{lane_of(message->from), lane_of(message->to), message->type, message->is_reply,
                     message->is_lost}]
          .push_back(index);
    }
  }
  for (const StepRepetitions& step : steps) {
    for (const auto& [key, events] : step.notes) {
      for (std::size_t i = 1; i + 1 < events.size(); ++i) visibility[events[i]] = Visibility::omitted;
    }
    if (step.message_count <= kMaxMessagesInFull) continue;
    for (const auto& [key, events] : step.messages) summarize_messages(record, events, visibility);
  }
  return visibility;
}

}  // namespace parley::lab

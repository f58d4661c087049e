#include "lab/presentation/diagram_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "lab/presentation/event_selection.h"
#include "lab/presentation/label_placer.h"
#include "lab/presentation/narration.h"
#include "lab/presentation/phrases.h"
#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

// The font size, width and number of lines for each kind of text. A label on the vertical line (lane) of a
// server or client must not reach the neighboring lanes. A client's label is narrower, because it can extend
// to only one side.
constexpr TextFrame kServerLabelFrame{kLabelFontSize, 142, 4};
constexpr TextFrame kClientLabelFrame{kLabelFontSize, 100, 6};
constexpr TextFrame kFinalStoreFrame{kLabelFontSize, kLaneWidth - 8, 2};
constexpr TextFrame kCaptionFrame{kLabelFontSize + 2, kDiagramWidth - kStepNumberWidth - 8, 3};
constexpr TextFrame kViolationFrame{kLabelFontSize, kDiagramWidth - 32, 6};

constexpr std::size_t kMaxFinalStoreLabels = 5;
constexpr std::size_t kMinBurstMessages = 50;
constexpr std::size_t kMaxBurstLines = 160;
constexpr Duration kIdleTime{100};  // A pause of at least this length appears as a small gap.
// The minimum vertical distance from an arrow's start to its end. Replies have their own, smaller minimum.
// Arrows must slope, because the arrows of a broadcast share a starting point and would lie on top of each
// other if they were horizontal.
constexpr int kMinArrowDrop = 11;
constexpr int kMinReplyDrop = 7;
constexpr int kLastsToTheEnd = 1 << 30;

// Returns true for the reply to a call, and for a message whose type ends in "Response". The second case
// covers Raft, which sends each response as a separate message.
bool is_drawn_as_reply(const Transmission& message) {
  return message.is_reply || message.type.ends_with("Response");
}

class LayoutBuilder {
 public:
  LayoutBuilder(const Schedule& schedule, const RunRecord& record)
      : schedule_(schedule), record_(record), visibility_(select_events(record)) {}

  DiagramLayout build() && {
    const std::vector<StepNarration> narrations = narrate(schedule_, record_);
    std::size_t event = 0;
    Duration step_end{};
    for (std::size_t step = 0; step < record_.steps.size(); ++step) {
      const bool is_epilogue = step == schedule_.steps.size();
      step_end = is_epilogue ? Duration::max() : step_end + schedule_.steps[step].wait;
      begin_step(narrations[step].action);
      summarized_ = summarized_events(step);
      if (step == 0) {
        add_leaders(record_.start);
      }
      for (; event < record_.events.size() && record_.events[event].step == step; ++event) {
        add_event(event);
      }
      finish_arrows(step_end);
      if (!summarized_.empty() && current_step().bursts.empty()) {
        add_repetition_count();
      }
      if (record_.stopped_in_step == step) {
        add_row("The simulator stops the run here.");
      }
      if (is_epilogue) {
        add_final_stores(record_.steps[step]);
      }
      current_step().bottom = placer_.skip_to_bottom(10);
    }
    return std::move(layout_);
  }

 private:
  struct ArrowInFlight {
    std::size_t arrow = 0;
    std::size_t from = 0;
    std::size_t to = 0;
  };

  StepLayout& current_step() { return layout_.steps.back(); }

  void begin_step(const std::string& action) {
    std::vector<std::string> caption = wrap_text(action, kCaptionFrame);
    const Box row = placer_.place_row(static_cast<int>(caption.size()) * kCaptionLineHeight + 11);
    layout_.steps.push_back({.top = row.top, .caption_bottom = row.bottom, .caption = std::move(caption)});
    placer_.skip_to_bottom(5);
    previous_send_ = nullptr;
    previous_time_.reset();
  }

  void add_event(std::size_t index) {
    const Event& event = record_.events[index];
    const std::size_t labels_before = current_step().labels.size();
    if (visibility_[index] == Visibility::drawn) {
      finish_arrows(event.time);
      if (previous_time_ && event.time - *previous_time_ >= kIdleTime) {
        placer_.skip_to_bottom(6);
      }
      previous_time_ = event.time;
      std::visit([&](const auto& what) { add(event, what); }, event.what);
    } else if (!summarized_.empty() && index == summarized_.front()) {
      finish_arrows(event.time);
      add_burst();
    }
    std::optional<Box> cause;
    if (current_step().labels.size() > labels_before) {
      cause = current_step().labels.back().box;
    }
    for (const Violation& violation : record_.violations) {
      if (violation.event == index && violation.promise != Promise::replicas_equal) {
        add_violation(violation, cause);
      }
    }
  }

  void add(const Event& event, const Transmission& message) {
    const std::size_t from = lane_of(message.from);
    const std::size_t to = lane_of(message.to);
    if (from == to) {
      return;
    }
    const Point start{lane_x(from), place_arrow_start(event, message)};
    previous_send_ = &event;
    in_flight_.emplace(message.arrives_at, ArrowInFlight{layout_.arrows.size(), from, to});
    layout_.arrows.push_back(
        {.from = start,
         .is_reply = is_drawn_as_reply(message),
         .is_lost = message.is_lost,
         .tooltip = fmt::format("{}{} from {} to {} at {} ms{}", message.is_reply ? "Reply " : "",
                                message.type, node_phrase(message.from), node_phrase(message.to),
                                event.time.count(), message.is_lost ? " (lost)" : "")});
  }

  // The arrows of a broadcast share one starting point and one label. Replies have no label.
  int place_arrow_start(const Event& event, const Transmission& message) {
    const std::size_t from = lane_of(message.from);
    if (is_drawn_as_reply(message)) {
      return placer_.place_arrow_end(from, 0);
    }
    if (previous_send_ != nullptr && previous_send_->time == event.time) {
      const auto& previous = std::get<Transmission>(previous_send_->what);
      if (!previous.is_reply && previous.from == message.from && previous.type == message.type) {
        return layout_.arrows.back().from.y;
      }
    }
    current_step().labels.push_back(placer_.place_message_type(from, lane_of(message.to), message.type));
    return current_step().labels.back().box.bottom;
  }

  // Places the tips of the arrows whose messages arrive at or before `time`.
  void finish_arrows(Duration time) {
    for (auto next = in_flight_.begin(); next != in_flight_.end() && next->first <= time;
         next = in_flight_.erase(next)) {
      const auto [index, from, to] = next->second;
      Arrow& arrow = layout_.arrows[index];
      const int min_y = arrow.from.y + (arrow.is_reply ? kMinReplyDrop : kMinArrowDrop);
      arrow.to.x = arrow.is_lost ? x_of_loss(from, to) : lane_x(to);
      arrow.to.y =
          arrow.is_lost ? placer_.place_cross(arrow.to.x, min_y) : placer_.place_arrow_end(to, min_y);
    }
  }

  [[nodiscard]] int x_of_loss(std::size_t from, std::size_t to) const {
    const int backwards = to > from ? -1 : 1;
    if (sides_[from] == sides_[to]) {
      return lane_x(to) + backwards * 10;
    }
    std::size_t lane = to;
    const auto towards_sender = [&] { return to > from ? lane - 1 : lane + 1; };
    while (sides_[towards_sender()] == sides_[to]) {
      lane = towards_sender();
    }
    return lane_x(lane) + backwards * kLaneWidth / 2;
  }

  void add(const Event& /*event*/, const StoreChange& change) {
    const std::size_t lane = lane_of(change.server);
    if (!change.added.empty()) {
      add_label(lane, LabelKind::stored, "stores " + quotes_phrase(change.added));
    }
    if (!change.removed.empty()) {
      add_label(lane, LabelKind::discarded, "discards " + quotes_phrase(change.removed));
    }
  }

  void add(const Event& /*event*/, const Invocation& invocation) {
    add_label(lane_of(invocation.user), LabelKind::plain,
              invocation.sent_text ? "sends " + quote_phrase(*invocation.sent_text) : "asks to read");
  }

  void add(const Event& /*event*/, const Completion& completion) {
    const std::size_t lane = lane_of(completion.user);
    if (completion.sent_text) {
      add_label(lane, completion.succeeded ? LabelKind::acknowledged : LabelKind::unanswered,
                quote_phrase(*completion.sent_text) +
                    (completion.succeeded ? " acknowledged" : " not acknowledged"));
    } else if (completion.succeeded) {
      add_label(lane, LabelKind::plain,
                "sees " + (completion.listed.empty() ? "no messages" : quotes_phrase(completion.listed)));
    } else {
      add_label(lane, LabelKind::unanswered, "gets no answer");
    }
  }

  void add(const Event& /*event*/, const Note& note) {
    add_label(lane_of(note.node), LabelKind::note, note.phrase);
  }

  void add(const Event& event, const Fault& fault) {
    if (const auto* crash = std::get_if<CrashStep>(&fault.action)) {
      const std::size_t lane = lane_of(crash->server);
      layout_.downtimes.push_back({lane, add_label(lane, LabelKind::fault, "crashes").top, kLastsToTheEnd});
    } else if (const auto* restart = std::get_if<RestartStep>(&fault.action)) {
      const std::size_t lane = lane_of(restart->server);
      const int y = add_label(lane, LabelKind::fault, "restarts").bottom;
      for (Downtime& downtime : layout_.downtimes) {
        if (downtime.lane == lane) {
          downtime.bottom = std::min(downtime.bottom, y);
        }
      }
    } else {
      change_partition(std::holds_alternative<CutStep>(fault.action) ? sides_of(record_.steps[event.step])
                                                                     : LaneSides{});
    }
  }

  void change_partition(const LaneSides& sides) {
    if (sides == sides_) {
      return;
    }
    const int y = current_step().labels.empty() ? current_step().caption_bottom : placer_.skip_to_bottom(2);
    if (count_sides(sides_) > 1) {
      layout_.partitions.back().bottom = y;
    }
    sides_ = sides;
    if (count_sides(sides_) > 1) {
      layout_.partitions.push_back({sides_, y, kLastsToTheEnd});
    }
    // If the lanes on one side of the partition are not adjacent, their arrows cross the other side's lanes.
    // Colors alone would then be confusing, so each lane gets a label that names its side.
    if (!std::ranges::is_sorted(sides_)) {
      for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
        add_label(lane, LabelKind::note, fmt::format("side {}", static_cast<char>('A' + sides_[lane])));
      }
    }
    placer_.skip_to_bottom(4);
  }

  Box add_label(std::size_t lane, LabelKind kind, const std::string& text) {
    const bool is_server = std::holds_alternative<ServerId>(node_in_lane(lane));
    current_step().labels.push_back(placer_.place_on_lane(
        lane, kind, wrap_text(text, is_server ? kServerLabelFrame : kClientLabelFrame)));
    previous_send_ = nullptr;
    return current_step().labels.back().box;
  }

  void add_leaders(const StepOutcome& outcome) {
    for (const ServerState& server : outcome.servers) {
      if (server.believes_it_leads) {
        add_label(lane_of(server.id), LabelKind::note, "is the leader");
      }
    }
    placer_.skip_to_bottom(0);
  }

  void add_row(const std::string& text) {
    placer_.skip_to_bottom(4);
    Box box = placer_.place_row(kLineHeight + 6);
    const int half_width = estimate_text_width(text, kLabelFontSize) / 2 + 4;
    box.left = kDiagramWidth / 2 - half_width;
    box.right = kDiagramWidth / 2 + half_width;
    current_step().labels.push_back({LabelKind::note, box, {text}});
    placer_.skip_to_bottom(4);
  }

  [[nodiscard]] std::vector<std::size_t> summarized_events(std::size_t step) const {
    std::vector<std::size_t> events;
    for (std::size_t i = 0; i < record_.events.size(); ++i) {
      if (record_.events[i].step == step && visibility_[i] == Visibility::summarized) {
        events.push_back(i);
      }
    }
    return events;
  }

  // Draws a sample of the delivered messages in `summarized_` as a Burst, followed by the number of all
  // messages in `summarized_`. Does nothing if fewer than kMinBurstMessages were delivered. In that case
  // build() adds only the number, at the end of the step.
  void add_burst() {
    std::vector<const Transmission*> messages;
    for (const std::size_t event : summarized_) {
      const auto& message = std::get<Transmission>(record_.events[event].what);
      if (!message.is_lost) {
        messages.push_back(&message);
      }
    }
    if (messages.size() < kMinBurstMessages) {
      return;
    }
    const std::size_t line_count = std::min(messages.size(), kMaxBurstLines);
    placer_.skip_to_bottom(4);
    Burst burst{.box = placer_.place_row(kBurstLineHeight + static_cast<int>(line_count))};
    for (std::size_t line = 0; line < line_count; ++line) {
      const Transmission& message = *messages[line * messages.size() / line_count];
      burst.lanes.emplace_back(lane_of(message.from), lane_of(message.to));
    }
    current_step().bursts.push_back(std::move(burst));
    add_repetition_count();
    previous_send_ = nullptr;
  }

  void add_repetition_count() { add_row("+ " + count_phrase(summarized_.size(), "repeated message")); }

  void add_violation(const Violation& violation, const std::optional<Box>& cause) {
    std::vector<std::string> lines = wrap_text(violation.explanation, kViolationFrame);
    lines.emplace(lines.begin(), violation_headline(violation.promise));
    placer_.skip_to_bottom(8);
    Box box = placer_.place_row(static_cast<int>(lines.size()) * kLineHeight + 16);
    box.left += 8;
    box.right -= 8;
    if (cause) {
      current_step().marks.push_back({*cause, {(cause->left + cause->right) / 2, box.top}});
    }
    current_step().labels.push_back({LabelKind::violation, box, std::move(lines)});
    placer_.skip_to_bottom(6);
    previous_send_ = nullptr;
  }

  // Draws the server's stored messages one below another on its lane, and returns the y below the last one.
  int add_final_store(const ServerState& server, int y) {
    const int x = lane_x(lane_of(server.id));
    const auto stack = [&](LabelKind kind, const std::string& text) {
      std::vector<std::string> lines = wrap_text(text, kFinalStoreFrame);
      const Box box{x - kLaneWidth / 2 + 2, y, x + kLaneWidth / 2 - 2,
                    y + static_cast<int>(lines.size()) * kLineHeight + 6};
      current_step().labels.push_back({kind, box, std::move(lines)});
      y = box.bottom + 2;
    };
    const std::size_t size = server.messages.size();
    const std::size_t counted = size > kMaxFinalStoreLabels ? size - kMaxFinalStoreLabels + 1 : 0;
    if (size == 0) {
      stack(LabelKind::note, "nothing");
    }
    if (counted > 0) {
      stack(LabelKind::note, fmt::format("{} earlier", counted));
    }
    for (std::size_t i = counted; i < size; ++i) {
      stack(LabelKind::stored, server.messages[i].text);
    }
    return y;
  }

  void add_final_stores(const StepOutcome& outcome) {
    add_row("What each server stores at the end");
    const int top = placer_.skip_to_bottom(0);
    int bottom = top;
    for (const ServerState& server : outcome.servers) {
      bottom = std::max(bottom, add_final_store(server, top));
    }
    placer_.skip_to_bottom(bottom - top);
    // No single event makes the replicas differ, so the label for that violation goes below the servers'
    // final data.
    const auto difference =
        std::ranges::find(record_.violations, Promise::replicas_equal, &Violation::promise);
    if (difference != record_.violations.end()) {
      add_violation(*difference, std::nullopt);
    }
  }

  const Schedule& schedule_;
  const RunRecord& record_;
  const std::vector<Visibility> visibility_;
  DiagramLayout layout_;
  LabelPlacer placer_;
  LaneSides sides_{};
  // The indexes in RunRecord::events of the current step's messages that are marked Visibility::summarized.
  // The diagram shows their number instead of an arrow for each of them. If there are many, it also draws a
  // sample of them (see add_burst()).
  std::vector<std::size_t> summarized_;
  std::multimap<Duration, ArrowInFlight> in_flight_;  // By the time of arrival.
  // The event of the network message that was drawn last, so that the next arrow of the same broadcast can
  // share its starting point. Null once a label, a Burst of summarized messages or a step's caption has been
  // drawn below that point.
  const Event* previous_send_ = nullptr;
  // The time of the latest event that was drawn in this step.
  std::optional<Duration> previous_time_;
};

}  // namespace

DiagramLayout lay_out_diagram(const Schedule& schedule, const RunRecord& record) {
  return LayoutBuilder(schedule, record).build();
}

}  // namespace parley::lab

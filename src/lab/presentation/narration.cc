#include "lab/presentation/narration.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <span>

#include "lab/presentation/lanes.h"
#include "lab/presentation/phrases.h"
#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

constexpr std::size_t kMajority = kSimulatedServers / 2 + 1;
// The narration mentions the traffic between the servers only if a step has at least this many messages.
constexpr std::size_t kRemarkableMessageCount = 100;

using Sentences = std::vector<std::string>;

// Capitalizes the sentence. Drops the final full stop if it follows a quotation that has its own closing
// punctuation, as in “Hello!”.
std::string polished_sentence(std::string sentence) {
  if (sentence.ends_with("?”.") || sentence.ends_with("!”.") || sentence.ends_with(".”.")) {
    sentence.pop_back();
  }
  return capitalized_phrase(std::move(sentence));
}

std::string join_sentences(const Sentences& sentences) {
  std::string text;
  for (const std::string& sentence : sentences) {
    if (!text.empty()) {
      text += ' ';
    }
    text += polished_sentence(sentence);
  }
  return text;
}

// Returns the nodes and a regular verb that agrees with them, such as "server 1 stores".
std::string subject_and_verb(const std::vector<std::size_t>& lanes, std::string_view verb) {
  return fmt::format("{} {}{}", nodes_phrase(lanes), verb, lanes.size() == 1 ? "s" : "");
}

template <class Predicate>
std::vector<std::size_t> server_lanes(const StepOutcome& outcome, Predicate matches) {
  std::vector<std::size_t> lanes;
  for (const ServerState& server : outcome.servers) {
    if (matches(server)) {
      lanes.push_back(lane_of(server.id));
    }
  }
  return lanes;
}

std::vector<std::size_t> leader_lanes(const StepOutcome& outcome) {
  return server_lanes(outcome, [](const ServerState& s) { return s.is_running && s.believes_it_leads; });
}

bool is_running_in(const StepOutcome& outcome, ServerId id) {
  return !server_lanes(outcome, [&](const ServerState& s) { return s.id == id && s.is_running; }).empty();
}

// Describes a step of the schedule, given the state before it.
struct ActionSentence {
  const StepOutcome& before;

  std::string operator()(const SendStep& step) const {
    return fmt::format("{} sends {}.", node_phrase(step.user), quote_phrase(step.text));
  }
  std::string operator()(const ReadStep& step) const {
    return fmt::format("{} reads the conversation.", node_phrase(step.user));
  }
  std::string operator()(const CrashStep& step) const {
    return node_phrase(step.server) +
           (is_running_in(before, step.server) ? " crashes." : " is already down.");
  }
  std::string operator()(const RestartStep& step) const {
    return node_phrase(step.server) +
           (is_running_in(before, step.server) ? " is already running." : " restarts.");
  }
  std::string operator()(const CutStep& step) const {
    std::set<std::size_t> lanes;
    for (const Node& node : step.side) {
      lanes.insert(lane_of(node));
    }
    return fmt::format("A partition cuts off {}.", nodes_phrase({lanes.begin(), lanes.end()}));
  }
  std::string operator()(const HealStep& /*step*/) const { return "The network heals."; }
};

// Describes the servers or the network after a fault.
std::string describe_conditions(const Action& action, const StepOutcome& after) {
  if (std::holds_alternative<CrashStep>(action) || std::holds_alternative<RestartStep>(action)) {
    const auto running = server_lanes(after, [](const ServerState& server) { return server.is_running; });
    if (running.empty()) {
      return "No server is running.";
    }
    if (running.size() == kSimulatedServers) {
      return "All servers are running.";
    }
    return running.size() == 1 ? fmt::format("Only {} is running.", nodes_phrase(running))
                               : fmt::format("{} are running.", nodes_phrase(running));
  }
  const LaneSides sides = sides_of(after);
  if (count_sides(sides) == 1) {
    return "No link is cut.";
  }
  std::vector<std::vector<std::size_t>> lanes_by_side(count_sides(sides));
  for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
    lanes_by_side[sides[lane]].push_back(lane);
  }
  std::string sentence = fmt::format("The network has {} sides: ", lanes_by_side.size());
  for (const auto& lanes : lanes_by_side) {
    sentence += nodes_phrase(lanes) + (&lanes == &lanes_by_side.back() ? "." : "; ");
  }
  return sentence;
}

// Returns a sentence that says which servers the user can still reach, or an empty string if they are a
// majority.
std::string describe_reach(User user, const StepOutcome& outcome) {
  const LaneSides sides = sides_of(outcome);
  const auto reachable = server_lanes(outcome, [&](const ServerState& server) {
    return server.is_running && sides[lane_of(server.id)] == sides[lane_of(user)];
  });
  if (reachable.size() >= kMajority) {
    return "";
  }
  if (reachable.empty()) {
    return fmt::format("{} can reach no server.", node_phrase(user));
  }
  return fmt::format("{} can reach only {}, which is not a majority.", node_phrase(user),
                     nodes_phrase(reachable));
}

std::string describe_completion(const Completion& completion) {
  const std::string user = node_phrase(completion.user);
  if (completion.sent_text) {
    return fmt::format("{} gets {} acknowledgement for {}.", user, completion.succeeded ? "an" : "no",
                       quote_phrase(*completion.sent_text));
  }
  if (!completion.succeeded) {
    return fmt::format("{} gets no answer to the read.", user);
  }
  return fmt::format("{} sees {}.", user,
                     completion.listed.empty() ? "no messages" : quotes_phrase(completion.listed));
}

// Returns sentences that say which messages the servers store or discard, and which responses the users
// receive. The sentences are in the order of the events. If several servers make the same change, one
// sentence names them all, and takes the place of the first of those events.
Sentences describe_effects(std::span<const Event> events) {
  Sentences sentences;
  struct SharedSentence {
    std::size_t index = 0;
    std::set<std::size_t> lanes;
  };
  std::map<std::pair<std::string_view, std::vector<std::string>>, SharedSentence> changes;
  const auto add_change = [&](ServerId server, std::string_view verb, const std::vector<std::string>& texts) {
    if (texts.empty()) {
      return;
    }
    const auto [entry, is_new] =
        changes.try_emplace({verb, texts}, SharedSentence{.index = sentences.size()});
    if (is_new) {
      sentences.emplace_back();
    }
    auto& [index, lanes] = entry->second;
    lanes.insert(lane_of(server));
    sentences[index] =
        fmt::format("{} {}.", subject_and_verb({lanes.begin(), lanes.end()}, verb), quotes_phrase(texts));
  };
  for (const Event& event : events) {
    if (const auto* change = std::get_if<StoreChange>(&event.what)) {
      add_change(change->server, "store", change->added);
      add_change(change->server, "discard", change->removed);
    } else if (const auto* completion = std::get_if<Completion>(&event.what)) {
      sentences.push_back(describe_completion(*completion));
    }
  }
  return sentences;
}

// Returns a sentence that names the leaders after a step, or an empty string if they are unchanged.
std::string describe_leaders(const StepOutcome& before, const StepOutcome& after) {
  const std::vector<std::size_t> leaders = leader_lanes(after);
  if (leaders == leader_lanes(before)) {
    return "";
  }
  if (leaders.empty()) {
    return "No server is the leader now.";
  }
  if (leaders.size() == 1) {
    return fmt::format("{} is now the leader.", nodes_phrase(leaders));
  }
  return fmt::format("{} each act as the leader.", nodes_phrase(leaders));
}

// Returns a sentence that counts the messages between the servers, except for periodic ones, and names the
// most frequent request. Returns "" if there is no request, or if the count is below kRemarkableMessageCount.
std::string describe_traffic(std::span<const Event> events) {
  std::size_t total = 0;
  std::map<std::string_view, std::size_t> requests_by_type;
  for (const Event& event : events) {
    const auto* message = std::get_if<Transmission>(&event.what);
    if (message == nullptr || message->is_periodic) {
      continue;
    }
    if (std::holds_alternative<User>(message->from) || std::holds_alternative<User>(message->to)) {
      continue;
    }
    ++total;
    if (!message->is_reply) {
      ++requests_by_type[message->type];
    }
  }
  if (total < kRemarkableMessageCount || requests_by_type.empty()) {
    return "";
  }
  const auto commonest =
      std::ranges::max_element(requests_by_type, {}, [](const auto& type) { return type.second; });
  return fmt::format("The servers exchange {}, among them {}.", count_phrase(total, "network message"),
                     count_phrase(commonest->second, fmt::format("{} request", commonest->first)));
}

class Narrator {
 public:
  Narrator(const Schedule& schedule, const RunRecord& record) : schedule_(schedule), record_(record) {}

  // Returns the sentences that describe one step. Call this for the steps in order, because each call
  // continues with the events that follow those of the previous call.
  StepNarration narrate_step(std::size_t step) {
    const std::size_t first = next_event_;
    while (next_event_ < record_.events.size() && record_.events[next_event_].step == step) {
      ++next_event_;
    }
    const auto events = std::span(record_.events).subspan(first, next_event_ - first);
    return {describe_action(step), describe_result(step, events), describe_violations(step)};
  }

 private:
  [[nodiscard]] const StepOutcome& state_before(std::size_t step) const {
    return step == 0 ? record_.start : record_.steps[step - 1];
  }

  [[nodiscard]] std::string describe_action(std::size_t step) const {
    if (step == schedule_.steps.size()) {
      return "Final check: all faults end, and Bob reads.";
    }
    return polished_sentence(std::visit(ActionSentence{state_before(step)}, schedule_.steps[step].action));
  }

  std::string describe_result(std::size_t step, std::span<const Event> events) {
    if (record_.stopped_in_step && step > *record_.stopped_in_step) {
      return "This step does not run, because the simulator has stopped.";
    }
    const StepOutcome& after = record_.steps[step];
    Sentences sentences;
    if (step < schedule_.steps.size()) {
      sentences.push_back(describe_setting(schedule_.steps[step].action, after));
    }
    if (record_.stopped_in_step != step) {
      sentences.push_back(describe_leaders(state_before(step), after));
    }
    std::ranges::move(describe_effects(events), std::back_inserter(sentences));
    std::ranges::move(describe_waiting_users(events), std::back_inserter(sentences));
    sentences.push_back(describe_traffic(events));
    if (record_.stopped_in_step == step) {
      sentences.emplace_back("The messages do not end, so the simulator stops the run.");
    }
    std::erase(sentences, "");
    // Drop consecutive repetitions of a sentence. At the end of a run the simulator makes several final
    // reads, which usually have the same result and would all produce the same sentence.
    sentences.erase(std::unique(sentences.begin(), sentences.end()), sentences.end());
    return sentences.empty() ? "Nothing changes before the next step." : join_sentences(sentences);
  }

  static std::string describe_setting(const Action& action, const StepOutcome& after) {
    if (const auto* send = std::get_if<SendStep>(&action)) {
      return describe_reach(send->user, after);
    }
    if (const auto* read = std::get_if<ReadStep>(&action)) {
      return describe_reach(read->user, after);
    }
    return describe_conditions(action, after);
  }

  Sentences describe_waiting_users(std::span<const Event> events) {
    for (const Event& event : events) {
      if (const auto* invocation = std::get_if<Invocation>(&event.what)) {
        waiting_users_.insert(invocation->user);
      }
      if (const auto* completion = std::get_if<Completion>(&event.what)) {
        waiting_users_.erase(completion->user);
      }
    }
    Sentences sentences;
    for (const User user : waiting_users_) {
      sentences.push_back(fmt::format("{} is still waiting for an answer.", node_phrase(user)));
    }
    return sentences;
  }

  [[nodiscard]] std::string describe_violations(std::size_t step) const {
    Sentences sentences;
    for (const Violation& violation : record_.violations) {
      if (record_.events[violation.event].step != step) {
        continue;
      }
      sentences.push_back(fmt::format("{}. {}", violation_headline(violation.promise),
                                      printable_text(violation.explanation)));
    }
    return join_sentences(sentences);
  }

  const Schedule& schedule_;
  const RunRecord& record_;
  std::size_t next_event_ = 0;
  std::set<User> waiting_users_;
};

}  // namespace

std::vector<StepNarration> narrate(const Schedule& schedule, const RunRecord& record) {
  Narrator narrator(schedule, record);
  std::vector<StepNarration> steps;
  for (std::size_t step = 0; step < record.steps.size(); ++step) {
    steps.push_back(narrator.narrate_step(step));
  }
  return steps;
}

std::string_view violation_headline(Promise promise) {
  switch (promise) {
    case Promise::nothing_lost:
      return "An acknowledged message is lost";
    case Promise::nothing_twice:
      return "A message appears twice";
    case Promise::one_order:
      return "The messages appear in two orders";
    case Promise::no_stale_read:
      return "A read is out of date";
    case Promise::replicas_equal:
      return "The servers end up different";
  }
  return "";
}

}  // namespace parley::lab

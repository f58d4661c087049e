// Tests the diagrams and the narration, on records that are written by hand and on simulated runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "lab/experiment/run.h"
#include "lab/presentation/diagram.h"
#include "lab/presentation/diagram_layout.h"
#include "lab/presentation/event_selection.h"
#include "lab/presentation/narration.h"
#include "lab/presentation/text_layout.h"
#include "lab/protocols/registry.h"
#include "lab/trace/examples.h"

namespace parley::lab {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr ServerId kOne{1};
constexpr ServerId kTwo{2};
constexpr ServerId kThree{3};

StepOutcome all_running() { return {.servers = {{.id = kOne}, {.id = kTwo}, {.id = kThree}}}; }

// Returns the record of a run whose schedule has one step. `after` describes the servers after that step.
RunRecord record_of(std::vector<Event> events, StepOutcome after = all_running()) {
  return {.events = std::move(events), .start = all_running(), .steps = {std::move(after), all_running()}};
}

Event message_at(int time_ms, Node from, Node to, std::string type) {
  return {Duration(time_ms), 0,
          Transmission{.from = from, .to = to, .type = std::move(type), .arrives_at = Duration(time_ms + 1)}};
}

Schedule one_step(Action action) { return {.steps = {{.action = std::move(action)}}}; }

// Returns a schedule in which a simple protocol loses Alice's message. She sends it on the small side of a
// partition, and that side's server later replaces its data with a copy from the other side.
Schedule overwritten_message(const std::string& text) {
  return {.seed = 1,
          .steps = {{CutStep{{User::alice, kOne}}},
                    {SendStep{User::alice, text}},
                    {HealStep{}},
                    {CrashStep{kOne}},
                    {RestartStep{kOne}}}};
}

TEST(TextLayout, WrapsAtSpacesAndEndsWithAnEllipsis) {
  EXPECT_THAT(wrap_text("aaa bbb ccc", {10, 42, 3}), ElementsAre("aaa bbb", "ccc"));
  EXPECT_THAT(wrap_text("aaaaaaaaaaaaaaaaaaaaaaaa", {10, 42, 2}), ElementsAre("aaaaaaa", "aaaaa…"));
}

TEST(TextLayout, NeverSplitsACharacter) {
  EXPECT_THAT(wrap_text("👩‍👩‍👧日本", {10, 14, 3}),
              ElementsAre("👩‍👩‍👧", "日", "本"));
  EXPECT_EQ(shorten_text("e\u0301e\u0301e\u0301", 2), "e\u0301…");
}

TEST(TextLayout, ReplacesWhatXmlForbids) {
  EXPECT_EQ(escape_xml("<a href=\"x\">&\x1b\xff\xef\xbf\xbf"),
            "&lt;a href=&quot;x&quot;&gt;&amp; \xef\xbf\xbd ");
}

TEST(Narration, ServersThatMakeTheSameChangeShareASentence) {
  const RunRecord record = record_of({{.what = Invocation{User::bob, "hi"}},
                                      {.what = StoreChange{kThree, {"hi"}, {}}},
                                      {.what = StoreChange{kOne, {"hi"}, {"old"}}},
                                      {.what = Completion{User::bob, "hi", true}}});
  const StepNarration step = narrate(one_step(SendStep{User::bob, "hi"}), record).front();
  EXPECT_EQ(step.action, "Bob sends “hi”.");
  EXPECT_EQ(step.result,
            "Servers 1 and 3 store “hi”. Server 1 discards “old”. Bob gets an acknowledgement for “hi”.");
  EXPECT_EQ(step.violations, "");
}

TEST(Narration, ReportsAMinorityAndAnUnfinishedRequest) {
  StepOutcome after = all_running();
  after.servers[0].is_running = false;
  after.cut_links = {{kThree, User::alice}, {kThree, kOne}, {kThree, kTwo}, {kThree, User::bob}};
  const RunRecord record = record_of({{.what = Invocation{User::alice, std::nullopt}}}, after);
  EXPECT_EQ(narrate(one_step(ReadStep{User::alice}), record).front().result,
            "Alice can reach only server 2, which is not a majority. Alice is still waiting for an answer.");
}

TEST(Narration, DoesNotClaimAFaultThatHadNoEffect) {
  EXPECT_EQ(narrate(one_step(RestartStep{kTwo}), record_of({})).front().action,
            "Server 2 is already running.");
}

TEST(Narration, FollowsTheProtocol) {
  const Schedule schedule = overwritten_message("hi");
  const auto simple = narrate(schedule, record_run(*find_protocol("write-to-all"), schedule));
  ASSERT_EQ(simple.size(), schedule.steps.size() + 1);
  EXPECT_THAT(simple[0].result, HasSubstr("2 sides: Alice and server 1; Bob and servers 2 and 3."));
  EXPECT_THAT(simple[1].result, HasSubstr("Alice gets an acknowledgement"));
  EXPECT_THAT(simple[4].violations, HasSubstr("An acknowledged message is lost."));

  const auto raft = narrate(schedule, record_run(*find_protocol("raft"), schedule));
  EXPECT_THAT(raft[1].result, HasSubstr("Alice gets no acknowledgement"));
  for (const StepNarration& step : raft) {
    EXPECT_EQ(step.violations, "");
  }
}

TEST(EventSelection, KeepsTheFirstAndLastOfManyRepetitionsAndCountsTheRest) {
  std::vector<Event> events;
  for (int i = 0; i < 60; ++i) {
    events.push_back(message_at(i, kOne, kTwo, "Election"));
  }
  events.push_back(message_at(60, kTwo, kOne, "Heartbeat"));
  std::get<Transmission>(events.back().what).is_periodic = true;
  const RunRecord record = record_of(events);

  std::vector expected(60, Visibility::summarized);
  expected.front() = expected.back() = Visibility::drawn;
  expected.push_back(Visibility::omitted);
  EXPECT_EQ(select_events(record), expected);
  EXPECT_THAT(draw_diagram_parts(one_step(HealStep{}), record).steps.front(),
              AllOf(HasSubstr("58 repeated messages"), HasSubstr("burst"), Not(HasSubstr("Heartbeat"))));
}

TEST(EventSelection, ShowsAScheduledReadThatBeginsInTheEpilogue) {
  // The read waits behind a send that cannot reach any server, so it begins only after the last step.
  const Schedule schedule = {.steps = {{CutStep{{User::alice}}},
                                       {SendStep{User::alice, "hi"}, Duration(0)},
                                       {ReadStep{User::alice}, Duration(0)}}};
  const RunRecord record = record_run(*find_protocol("raft"), schedule);
  const std::vector<Visibility> visibility = select_events(record);

  std::vector<User> drawn_requests_in_epilogue;
  for (std::size_t index = 0; index < record.events.size(); ++index) {
    const auto* invocation = std::get_if<Invocation>(&record.events[index].what);
    if (invocation != nullptr && record.events[index].step == schedule.steps.size() &&
        visibility[index] == Visibility::drawn) {
      drawn_requests_in_epilogue.push_back(invocation->user);
    }
  }
  // Alice's read is drawn, and Bob's final reads are not.
  EXPECT_THAT(drawn_requests_in_epilogue, ElementsAre(User::alice));
}

TEST(DiagramLayout, AMessageThatOvertakesAnotherArrivesAboveIt) {
  std::vector events{message_at(0, kOne, kTwo, "Slow"), message_at(1, kThree, kTwo, "Fast")};
  std::get<Transmission>(events[0].what).arrives_at = Duration(9);
  const std::vector<Arrow> arrows = lay_out_diagram(one_step(HealStep{}), record_of(events)).arrows;
  ASSERT_EQ(arrows.size(), 2U);
  EXPECT_LT(arrows[0].from.y, arrows[1].from.y);
  EXPECT_GT(arrows[0].to.y, arrows[1].to.y);
}

TEST(DiagramLayout, MarksTheMomentOfLossAndTheFaults) {
  const Schedule schedule = overwritten_message("hi");
  const DiagramLayout layout =
      lay_out_diagram(schedule, record_run(*find_protocol("write-to-all"), schedule));
  const StepLayout& restart = layout.steps[4];
  const auto discard = std::ranges::find(restart.labels, LabelKind::discarded, &Label::kind);
  ASSERT_NE(discard, restart.labels.end());
  ASSERT_EQ(restart.marks.size(), 1U);
  EXPECT_EQ(restart.marks.front().event.top, discard->box.top);

  ASSERT_EQ(layout.partitions.size(), 1U);
  EXPECT_EQ(layout.partitions.front().sides, (LaneSides{0, 0, 1, 1, 1}));
  EXPECT_GT(layout.partitions.front().bottom, layout.steps[2].top);
  EXPECT_LT(layout.partitions.front().bottom, layout.steps[2].bottom);
  ASSERT_EQ(layout.downtimes.size(), 1U);
  EXPECT_GT(layout.downtimes.front().bottom, restart.top);
  EXPECT_LT(layout.downtimes.front().bottom, discard->box.top);
}

void expect_labels_apart(const StepLayout& step) {
  for (const Label& label : step.labels) {
    const Box& a = label.box;
    EXPECT_TRUE(a.left >= 0 && a.right <= kDiagramWidth && a.top >= step.caption_bottom &&
                a.bottom <= step.bottom)
        << label.lines.front();
    for (const Label* other = step.labels.data(); other != &label; ++other) {
      const Box& b = other->box;
      EXPECT_FALSE(a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)
          << label.lines.front() << " overlaps " << other->lines.front();
    }
  }
}

TEST(DiagramLayout, LabelsNeverOverlapAndArrowsPointDownwards) {
  std::vector<Example> examples = all_examples();
  Schedule hurried = overwritten_message(std::string(200, 'W'));
  for (Step& step : hurried.steps) {
    step.wait = Duration(1);
  }
  examples.push_back({"hurried", {.protocol = "bully", .schedule = hurried}});
  for (const Example& example : examples) {
    for (const std::string& protocol : {example.trace.protocol, std::string("raft")}) {
      SCOPED_TRACE(example.name + " under " + protocol);
      const Schedule& schedule = example.trace.schedule;
      const DiagramLayout layout = lay_out_diagram(schedule, record_run(*find_protocol(protocol), schedule));
      ASSERT_EQ(layout.steps.size(), schedule.steps.size() + 1);
      for (const StepLayout& step : layout.steps) {
        expect_labels_apart(step);
      }
      for (const Arrow& arrow : layout.arrows) {
        EXPECT_GT(arrow.to.y, arrow.from.y) << arrow.tooltip;
      }
    }
  }
}

TEST(Diagram, EscapesTheTitleAndTheUsersTexts) {
  const Schedule schedule = overwritten_message("<b>&");
  const Protocol& protocol = *find_protocol("write-to-all");
  const std::string svg = draw_diagram("<i>", protocol, schedule, record_run(protocol, schedule));
  EXPECT_THAT(svg, AllOf(HasSubstr("<title>&lt;i&gt; (Write to all)</title>"), HasSubstr("“&lt;b&gt;&amp;”"),
                         Not(HasSubstr("<b>")), Not(HasSubstr("<i>"))));
}

}  // namespace
}  // namespace parley::lab

#include "lab/trace/trace_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lab/checkers/promises.h"
#include "lab/experiment/schedule_generator.h"
#include "lab/protocols/registry.h"
#include "raft/random.h"

namespace parley::lab {
namespace {

using ::testing::HasSubstr;

std::string error_of(const std::string& text) {
  const auto trace = parse_trace(text);
  return trace ? "no error" : trace.error();
}

std::string with_steps(const std::string& steps) {
  return R"({"protocol": "raft", "steps": [)" + steps + "]}";
}

std::string send_step_json(const std::string& text) {
  return R"({"action": "send", "user": "bob", "text": ")" + text + "\"}";
}

Trace random_trace(std::uint64_t index) {
  const std::vector<std::string> pieces{"a", " ", "\"", "\\", "{}", "ä", "会", "👍", "</script>", "\\u0000"};
  raft::Random random(index);
  const auto random_text = [&] {
    std::string text;
    for (std::uint64_t count = random.below(6); count > 0; --count) {
      text += pieces[random.below(pieces.size())];
    }
    return text;
  };
  Trace trace{.protocol = "bully-latest-commit",
              .title = random_text(),
              .description = random_text(),
              .schedule = generate_schedule(7, index)};
  if (random.below(2) == 0) {
    trace.broken_promise = kAllPromises[random.below(kAllPromises.size())];
  }
  trace.schedule.seed = random.next();
  trace.schedule.steps.resize(random.below(trace.schedule.steps.size() + 1));
  for (Step& step : trace.schedule.steps) {
    if (auto* const send = std::get_if<SendStep>(&step.action)) {
      send->text += random_text();
    }
  }
  return trace;
}

TEST(LabTraceFile, ReadsEveryKindOfStepAndAppliesTheDefaults) {
  const auto trace = parse_trace(with_steps(R"(
      {"action": "cut", "side": [1, "alice"]},
      {"action": "send", "user": "Alice", "text": "Lunch?", "wait_ms": 5},
      {"action": "crash", "server": 3}, {"action": "heal", "wait_ms": 0},
      {"action": "restart", "server": 3}, {"action": "read", "user": "bob"})"));
  const Schedule expected{.seed = 1,
                          .steps = {{CutStep{{ServerId(1), User::alice}}},
                                    {SendStep{User::alice, "Lunch?"}, Duration(5)},
                                    {CrashStep{ServerId(3)}},
                                    {HealStep{}, Duration(0)},
                                    {RestartStep{ServerId(3)}},
                                    {ReadStep{User::bob}}}};
  EXPECT_EQ(trace, (Trace{.protocol = "raft", .schedule = expected}));
}

TEST(LabTraceFile, RandomTracesSurviveARoundTrip) {
  for (std::uint64_t index = 0; index < 300; ++index) {
    const Trace trace = random_trace(index);
    ASSERT_EQ(parse_trace(format_trace(trace)), trace) << format_trace(trace);
  }
}

TEST(LabTraceFile, TheLargestTraceSurvivesARoundTrip) {
  Trace trace{.protocol = "raft",
              .title = std::string(kMaxTraceTextBytes, '"'),
              .description = std::string(kMaxTraceDescriptionBytes, '"')};
  for (std::size_t step = 0; step < kMaxTraceSteps; ++step) {
    std::string text = std::to_string(step);
    text.resize(kMaxTraceTextBytes, '"');
    trace.schedule.steps.push_back({SendStep{User::alice, text}, kMaxTraceWait});
  }
  EXPECT_EQ(parse_trace(format_trace(trace)), trace);
}

TEST(LabTraceFile, AcceptsWhatWindowsEditorsSave) {
  const Trace trace{.protocol = "bully", .schedule = generate_schedule(1, 5)};
  std::string utf8 = "\xef\xbb\xbf";
  std::string utf16 = "\xff\xfe";
  for (const char c : format_trace(trace)) {
    utf8 += c == '\n' ? std::string("\r\n") : std::string(1, c);
    utf16 += {c, '\0'};
  }
  EXPECT_EQ(parse_trace(utf8), trace);
  EXPECT_EQ(parse_trace(utf16), trace);
}

TEST(LabTraceFile, ErrorsNameTheStepAndTheField) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"7", "step 2 must be an object in braces, but is 7"},
      {"{}", R"(step 2 lacks the field "action")"},
      {R"({"action": "kill"})",
       R"(in step 2, "action" must be one of send, read, crash, restart, cut, heal, but)"},
      {R"({"action": "crash"})", R"(step 2 lacks the field "server")"},
      {R"({"action": "crash", "server": 4})",
       R"(in step 2, "server" must be a whole number from 1 to 3, but is 4)"},
      {R"({"action": "restart", "server": "1"})",
       R"("server" must be a whole number from 1 to 3, but is "1")"},
      {R"({"action": "read", "user": 1})", R"(in step 2, "user" must be "alice" or "bob", but is 1)"},
      {R"({"action": "heal", "wait": 5})",
       R"(step 2 has the unknown field "wait"; its fields are action, wait_ms)"},
      {R"({"action": "heal", "wait_ms": -1})",
       R"("wait_ms" must be a whole number from 0 to 10000, but is -1)"},
      {R"({"action": "heal", "wait_ms": 10001})", "from 0 to 10000, but is 10001"},
      {R"({"action": "heal", "wait_ms": 1.5})", "from 0 to 10000, but is 1.5"},
      {R"({"action": "cut", "side": 1})", R"(in step 2, "side" must be a list in square brackets, but is 1)"},
      {R"({"action": "cut", "side": []})", "some of the nodes, but not all"},
      {R"({"action": "cut", "side": [1, 2, 3, "alice", "bob"]})", "some of the nodes, but not all"},
      {R"({"action": "cut", "side": [1, "carol"]})", R"(but contains "carol")"},
      {R"({"action": "cut", "side": [1, 1]})", R"(in step 2, "side" contains 1 twice)"},
      {send_step_json(""), R"(in step 2, "text" must not be empty)"},
      {send_step_json("first"), R"(in step 2, "text" repeats the text of step 1)"},
      {send_step_json(std::string(201, 'x')), R"(in step 2, "text" has 201 bytes, but the limit is 200)"},
      {send_step_json("\\u001b[2J"), "must not contain line breaks or control characters"},
      {send_step_json("\\u009b2J"), "must not contain line breaks or control characters"}};
  for (const auto& [step, error] : cases) {
    EXPECT_THAT(error_of(with_steps(send_step_json("first") + "," + step)), HasSubstr(error));
  }
}

TEST(LabTraceFile, ErrorsInTheWholeFileNameTheirCause) {
  std::string too_many_steps = R"({"action": "heal"})";
  for (std::size_t step = 0; step < kMaxTraceSteps; ++step) {
    too_many_steps += R"(,{"action": "heal"})";
  }
  std::string protocol_names;
  for (const Protocol& protocol : all_protocols_and_variants()) {
    protocol_names += std::string(protocol.name) + ", ";
  }
  const std::vector<std::pair<std::string, std::string>> cases{
      {" \r\n", "the trace is empty"},
      {"{\r\n  \"protocol\" 1}", "not valid JSON at line 2, column 14"},
      {R"({"protocol": "raft")", "it ends before a closing quote or bracket"},
      {"{\"title\": \"\xe4 \"}", "saved as UTF-8"},
      {std::string(30'000, '[') + std::string(30'000, ']'),
       "the trace must be an object in braces, but is a list"},
      {std::string(kMaxTraceBytes + 1, ' '), "the trace has 65537 bytes, but the limit is 65536"},
      {R"({"seed": 1e999})", "a number that is too large"},
      {R"({"steps": []})", R"(the trace lacks the field "protocol")"},
      {R"({"protocol": "paxos"})", "must be one of " + protocol_names + R"(but is "paxos")"},
      {R"({"protocol": "raft", "breaks": "all"})", R"("breaks" must be one of nothing-lost, nothing-twice)"},
      {R"({"protocol": "raft", "title": 1})", R"("title" must be text in quotes, but is 1)"},
      {R"({"\u001b[2J": 1})", R"(unknown field "\u001b[2J")"},
      {with_steps(too_many_steps), R"("steps" has 101 steps, but the limit is 100)"}};
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(error_of(text), HasSubstr(error));
  }
}

}  // namespace
}  // namespace parley::lab

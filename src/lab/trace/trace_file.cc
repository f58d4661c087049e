#include "lab/trace/trace_file.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <map>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/text/normalize_text.h"
#include "lab/checkers/promises.h"
#include "lab/protocols/registry.h"
#include "lab/simulation/links.h"
#include "lab/simulation/users.h"

namespace parley::lab {
namespace {

constexpr std::uint64_t kDefaultTraceSeed = 1;

// An error message for the user. parse_trace() catches this exception and returns the message, so callers
// never see the exception.
class TraceError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// Returns a value from the file in a form that is short and safe to print.
std::string show_value(const nlohmann::json& value) {
  constexpr std::size_t kMaxShownBytes = 40;
  if (value.is_array()) {
    return "a list";
  }
  if (value.is_object()) {
    return "an object";
  }
  const std::string text = value.dump(-1, ' ', /*ensure_ascii=*/true);
  return text.size() <= kMaxShownBytes ? text : text.substr(0, kMaxShownBytes) + "...";
}

// Returns true if `text`, which must be valid UTF-8, contains a control character. A trace must not contain
// any, because its texts are shown in terminals and in SVG diagrams. Control characters could move a
// terminal's cursor, and SVG, which is XML, forbids most of them.
bool has_control_character(std::string_view text) {
  unsigned char previous = 0;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7F || (previous == 0xC2 && byte < 0xA0)) {
      return true;
    }
    previous = byte;
  }
  return false;
}

std::optional<Node> node_from_json(const nlohmann::json& value) {
  if (value.is_number_unsigned()) {
    const auto id = value.get<std::uint64_t>();
    if (id >= 1 && id <= kSimulatedServers) {
      return ServerId(static_cast<std::uint32_t>(id));
    }
  }
  for (const User user : {User::alice, User::bob}) {
    if (value == account_of(user).user || value == first_name_of(user)) {
      return user;
    }
  }
  return std::nullopt;
}

// Reads the fields of one JSON object. Each error names the object and the field.
class TraceFields {
 public:
  TraceFields(const nlohmann::json& object, std::string place) : object_(object), place_(std::move(place)) {
    if (!object.is_object()) {
      throw TraceError(fmt::format("{} must be an object in braces, but is {}", place_, show_value(object)));
    }
  }

  void allow_only(std::initializer_list<std::string_view> names) const {
    for (const auto& field : object_.items()) {
      if (std::ranges::find(names, field.key()) != names.end()) {
        continue;
      }
      throw TraceError(fmt::format("{} has the unknown field {}; its fields are {}", place_,
                                   show_value(field.key()), fmt::join(names, ", ")));
    }
  }

  [[nodiscard]] bool has(std::string_view name) const { return object_.contains(name); }

  [[nodiscard]] const nlohmann::json& value(std::string_view name) const {
    if (!has(name)) {
      throw TraceError(fmt::format("{} lacks the field \"{}\"", place_, name));
    }
    return object_.at(name);
  }

  [[nodiscard]] TraceError error(std::string_view name, std::string_view problem) const {
    return TraceError(fmt::format("in {}, \"{}\" {}", place_, name, problem));
  }

  [[nodiscard]] TraceError mismatch(std::string_view name, std::string_view expected) const {
    return error(name, fmt::format("must be {}, but is {}", expected, show_value(value(name))));
  }

  [[nodiscard]] std::uint64_t number(std::string_view name, std::uint64_t min, std::uint64_t max) const {
    const nlohmann::json& found = value(name);
    if (!found.is_number_unsigned() || found.get<std::uint64_t>() < min || found.get<std::uint64_t>() > max) {
      throw mismatch(name, fmt::format("a whole number from {} to {}", min, max));
    }
    return found.get<std::uint64_t>();
  }

  [[nodiscard]] std::string text(std::string_view name, std::size_t max_bytes) const {
    if (!value(name).is_string()) {
      throw mismatch(name, "text in quotes");
    }
    auto found = value(name).get<std::string>();
    if (found.size() > max_bytes) {
      throw error(name, fmt::format("has {} bytes, but the limit is {}", found.size(), max_bytes));
    }
    if (has_control_character(found)) {
      throw error(name, "must not contain line breaks or control characters");
    }
    return found;
  }

  [[nodiscard]] std::string choice(std::string_view name,
                                   const std::vector<std::string_view>& choices) const {
    const auto* const found = value(name).get_ptr<const std::string*>();
    if (found == nullptr || std::ranges::find(choices, *found) == choices.end()) {
      throw mismatch(name, fmt::format("one of {}", fmt::join(choices, ", ")));
    }
    return *found;
  }

  [[nodiscard]] const nlohmann::json& list(std::string_view name) const {
    if (!value(name).is_array()) {
      throw mismatch(name, "a list in square brackets");
    }
    return value(name);
  }

 private:
  const nlohmann::json& object_;
  std::string place_;
};

User parse_step_user(const TraceFields& step) {
  const std::optional<Node> node = node_from_json(step.value("user"));
  if (!node || !std::holds_alternative<User>(*node)) {
    throw step.mismatch("user", R"("alice" or "bob")");
  }
  return std::get<User>(*node);
}

SendStep parse_send_step(const TraceFields& step) {
  step.allow_only({"action", "user", "text", "wait_ms"});
  SendStep send{.user = parse_step_user(step), .text = step.text("text", kMaxTraceTextBytes)};
  if (send.text.empty()) {
    throw step.error("text", "must not be empty");
  }
  return send;
}

CutStep parse_cut_step(const TraceFields& step) {
  step.allow_only({"action", "side", "wait_ms"});
  CutStep cut;
  for (const nlohmann::json& item : step.list("side")) {
    const std::optional<Node> node = node_from_json(item);
    if (!node) {
      throw step.error("side", fmt::format(R"(may contain only 1, 2, 3, "alice" and "bob", but contains {})",
                                           show_value(item)));
    }
    if (std::ranges::find(cut.side, *node) != cut.side.end()) {
      throw step.error("side", fmt::format("contains {} twice", show_value(item)));
    }
    cut.side.push_back(*node);
  }
  if (cut.side.empty() || cut.side.size() == kSimulatedNodes) {
    throw step.error("side", "must contain some of the nodes, but not all, or no link would be cut");
  }
  return cut;
}

Action parse_step_action(const TraceFields& step) {
  const std::string action = step.choice("action", {"send", "read", "crash", "restart", "cut", "heal"});
  if (action == "send") {
    return parse_send_step(step);
  }
  if (action == "cut") {
    return parse_cut_step(step);
  }
  if (action == "read") {
    step.allow_only({"action", "user", "wait_ms"});
    return ReadStep{.user = parse_step_user(step)};
  }
  if (action == "heal") {
    step.allow_only({"action", "wait_ms"});
    return HealStep{};
  }
  step.allow_only({"action", "server", "wait_ms"});
  const ServerId server(static_cast<std::uint32_t>(step.number("server", 1, kSimulatedServers)));
  return action == "crash" ? Action(CrashStep{.server = server}) : Action(RestartStep{.server = server});
}

std::vector<Step> parse_trace_steps(const TraceFields& trace) {
  const nlohmann::json& items = trace.list("steps");
  if (items.size() > kMaxTraceSteps) {
    throw trace.error("steps",
                      fmt::format("has {} steps, but the limit is {}", items.size(), kMaxTraceSteps));
  }
  std::vector<Step> steps;
  std::map<std::string, std::size_t> step_of_text;
  for (const nlohmann::json& item : items) {
    const std::size_t number = steps.size() + 1;
    const TraceFields fields(item, fmt::format("step {}", number));
    Step step{.action = parse_step_action(fields)};
    if (fields.has("wait_ms")) {
      step.wait = Duration(fields.number("wait_ms", 0, static_cast<std::uint64_t>(kMaxTraceWait.count())));
    }
    if (const auto* const send = std::get_if<SendStep>(&step.action)) {
      if (const auto [first, is_new] = step_of_text.try_emplace(send->text, number); !is_new) {
        throw fields.error("text", fmt::format("repeats the text of step {}; the checkers need a different "
                                               "text for each message",
                                               first->second));
      }
    }
    steps.push_back(std::move(step));
  }
  return steps;
}

Trace parse_trace_object(const nlohmann::json& json) {
  const TraceFields fields(json, "the trace");
  fields.allow_only({"protocol", "title", "description", "breaks", "seed", "steps"});
  std::vector<std::string_view> protocols;
  for (const Protocol& protocol : all_protocols_and_variants()) {
    protocols.push_back(protocol.name);
  }
  Trace trace{.protocol = fields.choice("protocol", protocols)};
  if (fields.has("title")) {
    trace.title = fields.text("title", kMaxTraceTextBytes);
  }
  if (fields.has("description")) {
    trace.description = fields.text("description", kMaxTraceDescriptionBytes);
  }
  if (fields.has("breaks")) {
    std::vector<std::string_view> promises;
    for (const Promise promise : kAllPromises) {
      promises.push_back(promise_name(promise));
    }
    trace.broken_promise = find_promise(fields.choice("breaks", promises));
  }
  trace.schedule.seed = fields.has("seed")
                            ? fields.number("seed", 0, std::numeric_limits<std::uint64_t>::max())
                            : kDefaultTraceSeed;
  trace.schedule.steps = parse_trace_steps(fields);
  return trace;
}

// Returns an error message that says where the JSON text is invalid. The JSON library's own message is not
// used, because it quotes the file's bytes without limit or escaping.
std::string describe_syntax_error(std::string_view text, std::size_t bytes_read) {
  if (text.find_first_not_of(" \t\n") == std::string_view::npos) {
    return "the trace is empty";
  }
  if (bytes_read > text.size()) {
    return "the trace is not valid JSON: it ends before a closing quote or bracket";
  }
  const std::string_view before = text.substr(0, std::max<std::size_t>(bytes_read, 1) - 1);
  const std::size_t line_start = before.rfind('\n') + 1;  // Wraps around to 0 on the first line.
  return fmt::format(
      "the trace is not valid JSON at line {}, column {}; check the commas, quotes and brackets before that "
      "place, and that the file is saved as UTF-8",
      std::ranges::count(before, '\n') + 1, before.size() - line_start + 1);
}

std::string json_string(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

std::string node_as_json(Node node) {
  if (const auto* const server = std::get_if<ServerId>(&node)) {
    return std::to_string(server->value());
  }
  return json_string(account_of(std::get<User>(node)).user);
}

struct ActionFormatter {
  std::string operator()(const SendStep& send) const {
    return fmt::format(R"("send", "user": {}, "text": {})", node_as_json(send.user), json_string(send.text));
  }
  std::string operator()(const ReadStep& read) const {
    return R"("read", "user": )" + node_as_json(read.user);
  }
  std::string operator()(const CrashStep& crash) const {
    return R"("crash", "server": )" + node_as_json(crash.server);
  }
  std::string operator()(const RestartStep& restart) const {
    return R"("restart", "server": )" + node_as_json(restart.server);
  }
  std::string operator()(const CutStep& cut) const {
    std::vector<std::string> side;
    for (const Node node : cut.side) {
      side.push_back(node_as_json(node));
    }
    return fmt::format(R"("cut", "side": [{}])", fmt::join(side, ", "));
  }
  std::string operator()(const HealStep& /*heal*/) const { return R"("heal")"; }
};

}  // namespace

std::expected<Trace, std::string> parse_trace(std::string_view text) {
  if (text.size() > kMaxTraceBytes) {
    return std::unexpected(
        fmt::format("the trace has {} bytes, but the limit is {}", text.size(), kMaxTraceBytes));
  }
  const std::string normalized = base::normalize_text(text);
  try {
    return parse_trace_object(nlohmann::json::parse(normalized));
  } catch (const TraceError& error) {
    return std::unexpected(error.what());
  } catch (const nlohmann::json::parse_error& error) {
    return std::unexpected(describe_syntax_error(normalized, error.byte));
  } catch (const nlohmann::json::out_of_range&) {
    return std::unexpected("the trace contains a number that is too large");
  }
}

std::string format_trace(const Trace& trace) {
  std::string text = fmt::format("{{\n  \"protocol\": {},\n", json_string(trace.protocol));
  if (!trace.title.empty()) {
    text += fmt::format("  \"title\": {},\n", json_string(trace.title));
  }
  if (!trace.description.empty()) {
    text += fmt::format("  \"description\": {},\n", json_string(trace.description));
  }
  if (trace.broken_promise) {
    text += fmt::format("  \"breaks\": \"{}\",\n", promise_name(*trace.broken_promise));
  }
  text += fmt::format("  \"seed\": {},\n  \"steps\": [", trace.schedule.seed);
  std::string_view separator = "\n";
  for (const Step& step : trace.schedule.steps) {
    text += fmt::format(R"({}    {{"action": {})", std::exchange(separator, ",\n"),
                        std::visit(ActionFormatter(), step.action));
    if (step.wait != kSettlingWait) {
      text += fmt::format(R"(, "wait_ms": {})", step.wait.count());
    }
    text += '}';
  }
  return text + "\n  ]\n}\n";
}

}  // namespace parley::lab

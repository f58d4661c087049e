#include "lab/page/page_json.h"

#include <nlohmann/json.hpp>

#include "lab/checkers/promises.h"
#include "lab/experiment/run.h"
#include "lab/presentation/diagram.h"
#include "lab/presentation/narration.h"
#include "lab/protocols/registry.h"
#include "lab/trace/examples.h"

namespace parley::lab {
namespace {

using nlohmann::json;

json servers_json(const StepOutcome& outcome) {
  json servers = json::array();
  for (const ServerState& server : outcome.servers) {
    json texts = json::array();
    for (const ChatMessage& message : server.messages) {
      texts.push_back(message.text);
    }
    servers.push_back({{"id", server.id.value()},
                       {"isRunning", server.is_running},
                       {"isLeader", server.is_running && server.believes_it_leads},
                       {"messages", texts}});
  }
  return servers;
}

json violations_json(const RunRecord& record, std::size_t step) {
  json violations = json::array();
  for (const Violation& violation : record.violations) {
    if (record.events[violation.event].step != step) {
      continue;
    }
    violations.push_back(
        {{"headline", violation_headline(violation.promise)}, {"explanation", violation.explanation}});
  }
  return violations;
}

}  // namespace

std::string catalog_json() {
  json protocols = json::array();
  for (const Protocol& protocol : all_protocols_and_variants()) {
    protocols.push_back({{"name", protocol.name}, {"title", protocol.title}});
  }
  json examples = json::array();
  for (const Example& example : all_examples()) {
    examples.push_back({{"name", example.name}, {"trace", json::parse(format_trace(example.trace))}});
  }
  json promises = json::array();
  for (const Promise promise : kAllPromises) {
    promises.push_back(promise_title(promise));
  }
  return json{{"protocols", protocols}, {"examples", examples}, {"promises", promises}}.dump();
}

std::string run_json(const Trace& trace, const Protocol& protocol) {
  const RunRecord record = record_run(protocol, trace.schedule);
  const std::vector<StepNarration> narrations = narrate(trace.schedule, record);
  const DiagramParts diagram = draw_diagram_parts(trace.schedule, record);
  json steps = json::array();
  for (std::size_t step = 0; step < record.steps.size(); ++step) {
    steps.push_back({{"action", narrations[step].action},
                     {"result", narrations[step].result},
                     {"violations", violations_json(record, step)},
                     {"servers", servers_json(record.steps[step])},
                     {"isStopped", record.stopped_in_step && step >= *record.stopped_in_step},
                     {"svg", diagram.steps[step]}});
  }
  return json{{"protocol", {{"name", protocol.name}, {"title", protocol.title}}},
              {"initialServers", servers_json(record.start)},
              {"steps", steps},
              {"laneNamesSvg", diagram.lane_names},
              {"legendSvg", diagram.legend}}
      .dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace parley::lab

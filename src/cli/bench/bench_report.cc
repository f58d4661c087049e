#include "cli/bench/bench_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/bench/number_format.h"
#include "cli/terminal/output.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

double per_s(std::uint64_t count, std::chrono::nanoseconds length) {
  const double seconds = std::chrono::duration<double>(length).count();
  return seconds > 0 ? static_cast<double>(count) / seconds : 0;
}

std::string figures_row(const char* name, double rate_per_s, const load::Histogram& latencies) {
  std::string row = fmt::format("{:<12}{:>10}", name, rate_text(rate_per_s));
  for (const double quantile : {0.5, 0.9, 0.99, 0.999, 1.0}) {
    row += fmt::format("{:>10}", latencies.count() == 0 ? "-" : duration_text(latencies.quantile(quantile)));
  }
  return row;
}

std::string note(const char* name, const std::string& value, const std::string& about = {}) {
  return fmt::format("{:<12}{:>10}{}{}", name, value, about.empty() ? "" : "  ", about);
}

std::string headline(const BenchReport& report) {
  std::string who = fmt::format("{} clients", count_text(report.clients));
  if (report.rate_per_s) {
    who = fmt::format("{} a second", rate_text(*report.rate_per_s));
  }
  if (report.watch) {
    who += fmt::format(", {} watchers", count_text(report.watch->watchers));
  }
  return fmt::format("{}: {} at {} of {} nodes, {} bytes a message, {:.1f} s", report.command, who,
                     report.servers, report.nodes, count_text(report.body_size_bytes),
                     std::chrono::duration<double>(report.length).count());
}

void add_notes(const BenchReport& report, std::vector<std::string>& lines) {
  lines.push_back(note("errors", count_text(report.errors())));
  if (report.watch && report.watch->errors() > 0) {
    lines.push_back(note("  missing", count_text(report.watch->missing), "events that never came"));
    lines.push_back(note("  doubled", count_text(report.watch->doubled), "events that came again"));
    lines.push_back(note("  foreign", count_text(report.watch->foreign), "events of other people"));
    lines.push_back(
        note("  resyncs", count_text(report.watch->resyncs), "watchers that were told to read anew"));
  }
  if (report.watch && report.watch->lost > 0) {
    lines.push_back(note("nodes lost", count_text(report.watch->lost), "by watchers, who then ask another"));
    lines.push_back("last loss   " + terminal_line(report.watch->last_loss));
  }
  if (report.watch && report.watch->without_node > 0) {
    lines.push_back(note("no node", count_text(report.watch->without_node), "watchers, at the end"));
  }
  if (report.retries > 0) {
    lines.push_back(note("retries", count_text(report.retries), "attempts that were made again"));
  }
  if (report.not_begun > 0) {
    lines.push_back(note("not begun", count_text(report.not_begun), "were due, and all clients were busy"));
  }
  lines.push_back(note("longest gap", duration_text(report.longest_gap), "without an answer to anybody"));
  const auto cpu_us = report.cpu_us_per_ack();
  lines.push_back(cpu_us ? note("CPU", fmt::format("{:.0f} us", *cpu_us), "of all nodes, for each operation")
                         : note("CPU", "-", "a node does not tell at /metrics"));
  if (!report.last_error.empty()) {
    lines.push_back("last error  " + terminal_line(report.last_error));
  }
}

std::string quantiles_json(const load::Histogram& latencies) {
  std::string json;
  for (const auto& [key, quantile] :
       {std::pair("p50_ms", 0.5), std::pair("p90_ms", 0.9), std::pair("p99_ms", 0.99),
        std::pair("p999_ms", 0.999), std::pair("max_ms", 1.0)}) {
    json +=
        fmt::format(R"("{}":{},)", key,
                    latencies.count() == 0 ? "null" : fmt::format("{:.3f}", latencies.quantile_ms(quantile)));
  }
  return json;
}

std::string outcomes_json(const load::Outcomes& outcomes, std::chrono::nanoseconds length) {
  return fmt::format(R"({{"acknowledged":{},"acknowledged_per_s":{:.1f},{}"errors":{}}})",
                     outcomes.acknowledged, per_s(outcomes.acknowledged, length),
                     quantiles_json(outcomes.latencies), outcomes.errors);
}

std::string watch_json(const WatchReport& watch) {
  return fmt::format(
      R"(,"watchers":{},"events":{},"missing":{},"doubled":{},"foreign":{},"resyncs":{},"nodes_lost":{},"without_node":{},"to_last":{{{}"messages":{}}})",
      watch.watchers, watch.events, watch.missing, watch.doubled, watch.foreign, watch.resyncs, watch.lost,
      watch.without_node, quantiles_json(watch.to_last), watch.to_last.count());
}

std::string outages_json(const std::vector<Outage>& outages) {
  std::string json;
  for (const Outage& outage : outages) {
    json += (json.empty() ? "" : ",") + to_json(outage);
  }
  return fmt::format(R"(,"interruptions":[{}])", json);
}

}  // namespace

std::optional<double> BenchReport::cpu_us_per_ack() const {
  if (!cpu || acknowledged() == 0) {
    return std::nullopt;
  }
  return static_cast<double>(cpu->count()) / static_cast<double>(acknowledged());
}

std::vector<std::string> table_of(const BenchReport& report) {
  std::vector<std::string> lines = {headline(report), ""};
  lines.push_back(fmt::format("{:<12}{:>10}{:>10}{:>10}{:>10}{:>10}{:>10}", "", "per second", "p50", "p90",
                              "p99", "p99.9", "max"));
  const bool has_reads = report.reads.latencies.count() + report.reads.errors > 0;
  if (!has_reads || report.sends.latencies.count() + report.sends.errors > 0) {
    lines.push_back(
        figures_row("sends", per_s(report.sends.acknowledged, report.length), report.sends.latencies));
  }
  if (has_reads) {
    lines.push_back(
        figures_row("reads", per_s(report.reads.acknowledged, report.length), report.reads.latencies));
  }
  if (report.watch) {
    const load::Histogram& to_each = report.watch->to_each;
    const load::Histogram& to_last = report.watch->to_last;
    lines.push_back(figures_row("to watchers", per_s(to_each.count(), report.length), to_each));
    lines.push_back(figures_row("to the last", per_s(to_last.count(), report.length), to_last));
  }
  lines.emplace_back();
  add_notes(report, lines);
  return lines;
}

std::string to_json(const BenchReport& report) {
  load::Outcomes all = report.sends;
  all.add(report.reads);
  const auto cpu_us = report.cpu_us_per_ack();
  std::string json = fmt::format(
      R"({{"command":{},"seconds":{:.3f},"clients":{},"rate_per_s":{},"servers":{},"nodes":{},"body_bytes":{},)",
      json_string(report.command), std::chrono::duration<double>(report.length).count(), report.clients,
      report.rate_per_s ? fmt::format("{}", *report.rate_per_s) : "null", report.servers, report.nodes,
      report.body_size_bytes);
  json += fmt::format(R"("acknowledged":{},"acknowledged_per_s":{:.1f},)", all.acknowledged,
                      per_s(all.acknowledged, report.length));
  json += quantiles_json(report.watch ? report.watch->to_each : all.latencies);
  json +=
      fmt::format(R"("errors":{},"retries":{},"not_begun":{},"longest_gap_ms":{:.3f},"cpu_us_per_ack":{})",
                  report.errors(), report.retries, report.not_begun, to_ms(report.longest_gap),
                  cpu_us ? fmt::format("{:.1f}", *cpu_us) : "null");
  json +=
      fmt::format(R"(,"last_error":{})", report.last_error.empty() ? "null" : json_string(report.last_error));
  json += fmt::format(R"(,"sends":{},"reads":{})", outcomes_json(report.sends, report.length),
                      outcomes_json(report.reads, report.length));
  json += report.watch ? watch_json(*report.watch) : "";
  json += report.outages ? outages_json(*report.outages) : "";
  return json + "}";
}

}  // namespace parley::cli

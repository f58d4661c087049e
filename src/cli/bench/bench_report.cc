#include "cli/bench/bench_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/terminal_escaping.h"
#include "cli/bench/number_format.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

double per_s(std::uint64_t count, std::chrono::nanoseconds duration) {
  const double seconds = std::chrono::duration<double>(duration).count();
  return seconds > 0 ? static_cast<double>(count) / seconds : 0;
}

std::string latency_row(const char* name, double rate_per_s, const load::Histogram& latencies) {
  std::string row = fmt::format("{:<12}{:>10}", name, format_rate(rate_per_s));
  for (const double quantile : {0.5, 0.9, 0.99, 0.999, 1.0}) {
    row +=
        fmt::format("{:>10}", latencies.count() == 0 ? "-" : format_duration(latencies.quantile(quantile)));
  }
  return row;
}

std::string note_row(const char* name, const std::string& value, const std::string& explanation = {}) {
  return fmt::format("{:<12}{:>10}{}{}", name, value, explanation.empty() ? "" : "  ", explanation);
}

std::string headline(const BenchReport& report) {
  std::string load_text = fmt::format("{} clients", format_count(report.clients));
  if (report.rate_per_s) {
    load_text = fmt::format("{} per second", format_rate(*report.rate_per_s));
  }
  if (report.watch) {
    load_text += fmt::format(", {} watchers", format_count(report.watch->watchers));
  }
  return fmt::format("{}: {} at {} of {} nodes, {} bytes per message, {:.1f} s", report.command, load_text,
                     report.servers, report.nodes, format_count(report.body_size_bytes),
                     std::chrono::duration<double>(report.duration).count());
}

void add_notes(const BenchReport& report, std::vector<std::string>& lines) {
  lines.push_back(note_row("errors", format_count(report.errors())));
  if (report.watch && report.watch->errors() > 0) {
    lines.push_back(note_row("  missing", format_count(report.watch->missing), "events that never arrived"));
    lines.push_back(note_row("  duplicate", format_count(report.watch->duplicated),
                             "events that arrived twice or out of order"));
    lines.push_back(
        note_row("  foreign", format_count(report.watch->foreign), "events meant for other accounts"));
    lines.push_back(note_row("  resyncs", format_count(report.watch->resyncs),
                             "times that a watcher was told to reload"));
  }
  if (report.watch && report.watch->connection_losses > 0) {
    lines.push_back(note_row("disconnects", format_count(report.watch->connection_losses),
                             "times that a watcher lost its connection or failed to connect"));
    lines.push_back("last reason " + base::escape_line(report.watch->last_connection_error));
  }
  if (report.watch && report.watch->disconnected > 0) {
    lines.push_back(note_row("unconnected", format_count(report.watch->disconnected),
                             "watchers without a connection at the end"));
  }
  if (report.retries > 0) {
    lines.push_back(note_row("retries", format_count(report.retries), "attempts that were repeated"));
  }
  if (report.not_started > 0) {
    lines.push_back(note_row("not started", format_count(report.not_started),
                             "operations that were due while all clients were busy"));
  }
  lines.push_back(
      note_row("longest gap", format_duration(report.longest_gap), "without any acknowledgement"));
  const auto cpu_us = report.cpu_us_per_ack();
  lines.push_back(
      cpu_us ? note_row("CPU", fmt::format("{:.0f} us", *cpu_us), "per operation, summed over all nodes")
             : note_row("CPU", "-", "unknown: a node did not report it at /metrics"));
  if (!report.last_error.empty()) {
    lines.push_back("last error  " + base::escape_line(report.last_error));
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

std::string outcomes_json(const load::OperationStats& outcomes, std::chrono::nanoseconds duration) {
  return fmt::format(R"({{"acknowledged":{},"acknowledged_per_s":{:.1f},{}"errors":{}}})",
                     outcomes.acknowledged, per_s(outcomes.acknowledged, duration),
                     quantiles_json(outcomes.latencies), outcomes.errors);
}

std::string watch_json(const WatchReport& watch) {
  return fmt::format(
      R"(,"watchers":{},"events":{},"missing":{},"doubled":{},"foreign":{},"resyncs":{},"nodes_lost":{},"without_node":{},"to_last":{{{}"messages":{}}})",
      watch.watchers, watch.events, watch.missing, watch.duplicated, watch.foreign, watch.resyncs,
      watch.connection_losses, watch.disconnected, quantiles_json(watch.latency_to_last),
      watch.latency_to_last.count());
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

std::vector<std::string> format_report_table(const BenchReport& report) {
  std::vector<std::string> lines = {headline(report), ""};
  lines.push_back(fmt::format("{:<12}{:>10}{:>10}{:>10}{:>10}{:>10}{:>10}", "", "per second", "p50", "p90",
                              "p99", "p99.9", "max"));
  const bool has_reads = report.reads.latencies.count() + report.reads.errors > 0;
  if (!has_reads || report.sends.latencies.count() + report.sends.errors > 0) {
    lines.push_back(
        latency_row("sends", per_s(report.sends.acknowledged, report.duration), report.sends.latencies));
  }
  if (has_reads) {
    lines.push_back(
        latency_row("reads", per_s(report.reads.acknowledged, report.duration), report.reads.latencies));
  }
  if (report.watch) {
    const load::Histogram& latency_to_each = report.watch->latency_to_each;
    const load::Histogram& latency_to_last = report.watch->latency_to_last;
    lines.push_back(
        latency_row("to watchers", per_s(latency_to_each.count(), report.duration), latency_to_each));
    lines.push_back(
        latency_row("to the last", per_s(latency_to_last.count(), report.duration), latency_to_last));
  }
  lines.emplace_back();
  add_notes(report, lines);
  return lines;
}

std::string to_json(const BenchReport& report) {
  load::OperationStats all = report.sends;
  all.add(report.reads);
  const auto cpu_us = report.cpu_us_per_ack();
  std::string json = fmt::format(
      R"({{"command":{},"seconds":{:.3f},"clients":{},"rate_per_s":{},"servers":{},"nodes":{},"body_bytes":{},)",
      json_string(report.command), std::chrono::duration<double>(report.duration).count(), report.clients,
      report.rate_per_s ? fmt::format("{}", *report.rate_per_s) : "null", report.servers, report.nodes,
      report.body_size_bytes);
  json += fmt::format(R"("acknowledged":{},"acknowledged_per_s":{:.1f},)", all.acknowledged,
                      per_s(all.acknowledged, report.duration));
  json += quantiles_json(report.watch ? report.watch->latency_to_each : all.latencies);
  json +=
      fmt::format(R"("errors":{},"retries":{},"not_begun":{},"longest_gap_ms":{:.3f},"cpu_us_per_ack":{})",
                  report.errors(), report.retries, report.not_started, to_ms(report.longest_gap),
                  cpu_us ? fmt::format("{:.1f}", *cpu_us) : "null");
  json +=
      fmt::format(R"(,"last_error":{})", report.last_error.empty() ? "null" : json_string(report.last_error));
  json += fmt::format(R"(,"sends":{},"reads":{})", outcomes_json(report.sends, report.duration),
                      outcomes_json(report.reads, report.duration));
  json += report.watch ? watch_json(*report.watch) : "";
  json += report.outages ? outages_json(*report.outages) : "";
  return json + "}";
}

}  // namespace parley::cli

#include "lab/page/page_routes.h"

#include <fmt/format.h>

#include <utility>

#include "lab/experiment/run.h"
#include "lab/page/page_files.h"
#include "lab/page/page_json.h"
#include "lab/presentation/diagram.h"
#include "lab/presentation/diagram_style.h"
#include "lab/protocols/registry.h"
#include "lab/trace/trace_file.h"

namespace parley::lab {
namespace {

constexpr std::string_view kJsonType = "application/json";
constexpr std::string_view kRunPrefix = "/api/run/";
constexpr std::string_view kDiagramPrefix = "/api/diagram/";

// Checks the Host header. Only loopback names are accepted, because another web site could reach this server
// by pointing its own DNS name at 127.0.0.1 (DNS rebinding). Any port is accepted, because an SSH tunnel may
// change it.
bool is_loopback_host_header(std::string_view host) {
  if (const std::size_t colon = host.rfind(':'); colon != std::string_view::npos && !host.ends_with(']')) {
    host = host.substr(0, colon);
  }
  return host == "127.0.0.1" || host == "localhost" || host == "[::1]";
}

PageResponse unknown_page_path() { return page_error(404, "The lab has no page at this address."); }

PageResponse answer_page_get(std::string_view path) {
  if (path == "/api/catalog") {
    return {200, kJsonType, catalog_json()};
  }
  if (path == "/diagram.css") {
    return {200, "text/css; charset=utf-8", diagram_style_sheet()};
  }
  for (const base::EmbeddedFile& file : embedded_page_files()) {
    if (file.path == path) {
      return {200, file.content_type, std::string(file.identity)};
    }
  }
  return unknown_page_path();
}

PageResponse answer_page_post(std::string_view path, std::string_view body) {
  const bool wants_run = path.starts_with(kRunPrefix);
  if (path != "/api/trace" && !wants_run && !path.starts_with(kDiagramPrefix)) {
    return unknown_page_path();
  }
  const auto trace = parse_trace(body);
  if (!trace) {
    return page_error(400, trace.error());
  }
  if (path == "/api/trace") {
    return {200, kJsonType, format_trace(*trace)};
  }

  const Protocol* protocol =
      find_protocol(path.substr(wants_run ? kRunPrefix.size() : kDiagramPrefix.size()));
  if (protocol == nullptr) {
    return page_error(404, "The lab has no protocol with this name.");
  }
  if (wants_run) {
    return {200, kJsonType, run_json(*trace, *protocol)};
  }
  // The title describes the run under the trace's own protocol, and may be untrue for another one.
  const std::string title = protocol->name == trace->protocol ? trace->title : "The same faults";
  return {200, "image/svg+xml",
          draw_diagram(title, *protocol, trace->schedule, record_run(*protocol, trace->schedule))};
}

}  // namespace

PageResponse answer_page_request(const PageRequest& request) {
  if (!is_loopback_host_header(request.host)) {
    return page_error(403,
                      "The lab answers only at 127.0.0.1 or localhost. Open the address that it printed.");
  }
  if (!request.origin.empty() && request.origin != fmt::format("http://{}", request.host)) {
    return page_error(403, "The lab answers only requests from its own page.");
  }
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  if (request.method == "GET" || request.method == "HEAD") {
    return answer_page_get(path);
  }
  if (request.method == "POST") {
    return answer_page_post(path, request.body);
  }
  return page_error(501, "The lab supports only GET, HEAD and POST.");
}

PageResponse page_error(unsigned status, std::string message) {
  return {status, "text/plain; charset=utf-8", std::move(message)};
}

}  // namespace parley::lab

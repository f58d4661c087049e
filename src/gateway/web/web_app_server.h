// WebAppServer serves the web app's embedded files. It picks the best compression that the client accepts,
// and sets the caching and Content-Security-Policy headers. It has no mutable state.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "gateway/http/http_message.h"
#include "gateway/web/embedded_files.h"

namespace parley::gateway {

class WebAppServer {
 public:
  explicit WebAppServer(std::span<const EmbeddedFile> files) : files_(files) {}

  // Builds the response to a GET or HEAD request, or returns nullopt if there is no such file.
  // `connect_sources` lists the origins that the web app may call. `has_tls` is true if the node has TLS
  // configured, whether or not this request uses it.
  [[nodiscard]] std::optional<Response> get(const Request& request, const std::string& connect_sources,
                                            bool has_tls) const;

 private:
  const std::span<const EmbeddedFile> files_;
};

}  // namespace parley::gateway

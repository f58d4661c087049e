// OriginPolicy protects the node against pages from other web sites (docs/api.md). It checks the Host header,
// to reject a foreign name that an attacker has pointed at this node (DNS rebinding). It also checks the
// Origin header, to reject calls from pages that the cluster did not serve. Not thread-safe.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/web_address.h"
#include "gateway/http/http_message.h"

namespace parley::gateway {

class OriginPolicy {
 public:
  // `own_addresses` are the addresses on which this node listens and the address that it advertises.
  explicit OriginPolicy(std::vector<base::WebAddress> own_addresses);

  // Replaces the HTTP addresses of the cluster's members. Addresses that do not parse are ignored.
  void set_members(const std::vector<std::string>& http_addresses);

  enum class Verdict : std::uint8_t { allowed, foreign_host, foreign_origin };
  [[nodiscard]] Verdict check(const Request& request) const;

  // Returns true if a Host header is safe from DNS rebinding. This holds for an IP address, for a name
  // without a dot (which cannot be registered on the Internet), and for the name of a cluster member. The
  // port is ignored, because a tunnel or proxy may change it.
  [[nodiscard]] bool is_allowed_host(std::string_view host) const;

  // Returns true if an Origin header matches the request's `host` or the address of a cluster member.
  [[nodiscard]] bool is_allowed_origin(std::string_view origin, std::string_view host) const;

  // Returns the argument for add_cors_headers(): the request's Origin if is_allowed_origin() accepts it, and
  // otherwise an empty string.
  [[nodiscard]] std::string cors_origin(const Request& request) const;

  // Returns the connect-src list for the web app's Content-Security-Policy: 'self' and the cluster's members.
  [[nodiscard]] const std::string& connect_sources() const { return connect_sources_; }

 private:
  void add(const base::WebAddress& address, bool add_loopback_aliases);
  [[nodiscard]] bool is_member_origin(std::string_view origin) const;

  const std::vector<base::WebAddress> own_addresses_;
  std::vector<std::string> members_;
  // The cluster's host names, in lower case and without the port. is_allowed_host() accepts these.
  std::set<std::string, std::less<>> hosts_;
  std::set<std::string, std::less<>> origins_;  // In the form "http://host:port".
  std::string connect_sources_;
};

// Adds the CORS headers that let the web app of another node read the response. If `origin` is empty, no
// other origin is allowed to read it.
void add_cors_headers(Response& response, const std::string& origin);

}  // namespace parley::gateway

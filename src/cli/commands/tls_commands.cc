// The subcommands of `cluster` that set up the cluster's CA. `init-tls` creates the CA, `code` prints a join
// token, `join-tls` uses the token to fetch the CA on a new machine, and `rotate-ca` replaces the CA.
#include <fmt/format.h>

#include <ctime>
#include <memory>

#include "base/hex.h"
#include "base/membership_record.h"
#include "base/text/shell_quoting.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/ca_rotation_flow.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "tls/certificate_files.h"
#include "tls/join_token.h"

namespace parley::cli {
namespace {

struct TlsArgs {
  std::string folder;
  std::vector<std::string> domains;
  base::Address peer;
  tls::JoinToken join_token;
  std::string data;
  bool only_waits = false;
};

ExitCode fail_tls(const CliContext& context, const std::string& message,
                  base::Code code = base::Code::failed_precondition) {
  return context.fail(base::refused(code, "AUTHORITY", message));
}

ExitCode report_ca(const CliContext& context, const std::string& folder, const tls::CertificateAuthority& ca,
                   const std::string& extra_hint = {}) {
  const std::string file = tls::ca_certificate_file(folder);
  const std::string fingerprint = base::to_hex(ca.fingerprint());
  if (context.json()) {
    print_line(fmt::format(R"({{"certificate":{},"sha256":"{}"}})", json_string(file), fingerprint));
  } else {
    print_line(base::escape_line(fmt::format("the cluster's CA is in {}; start the node with --tls {}{}",
                                             folder, base::quote_for_shell_if_needed(folder), extra_hint)));
    print_line(base::escape_line(
        fmt::format("CA certificate for browsers and clients: {}, SHA-256 {}", file, fingerprint)));
  }
  return ExitCode::done;
}

ExitCode init_tls(const CliContext& context, const TlsArgs& args) {
  // Refuse to create a CA while the clock is clearly wrong. A machine without a battery-backed clock shows a
  // date in the past until NTP has set the time.
  constexpr std::time_t kStartOf2025_s = 1'735'689'600;
  if (std::time(nullptr) < kStartOf2025_s) {
    return fail_tls(context,
                    "this machine's clock shows a date before 2025, so the CA would get wrong dates; set the "
                    "clock first (timedatectl set-ntp true)");
  }
  const auto created = tls::CertificateAuthority::create(args.domains, std::time(nullptr));
  if (!created) {
    return context.fail_usage("--domain: " + created.error());
  }
  const auto stored = tls::store_ca(args.folder, [&created] { return created; });
  return stored ? report_ca(context, args.folder, *stored) : fail_tls(context, stored.error());
}

ExitCode print_join_token(const CliContext& context, const TlsArgs& args) {
  const auto join_token = tls::create_join_token(args.folder, std::time(nullptr));
  if (!join_token) {
    return fail_tls(context, join_token.error());
  }
  if (context.json()) {
    print_line(fmt::format(R"({{"code":"{}"}})", tls::to_string(*join_token)));
  } else {
    print_line(tls::to_string(*join_token));
    print_stderr(
        "This code can be used once within an hour, while this node is running. On the new machine, run:\n"
        "  parley cluster join-tls DIR HOST:PORT CODE\n"
        "HOST:PORT is this node's --peer address.");
  }
  return ExitCode::done;
}

ExitCode join_tls(const CliContext& context, const TlsArgs& args) {
  base::Code failure = base::Code::failed_precondition;
  const auto stored = tls::store_ca(args.folder, [&]() -> tls::Result<tls::CertificateAuthority> {
    auto fetched =
        tls::fetch_ca(args.peer, args.join_token, std::chrono::steady_clock::now() + context.timeout());
    if (fetched) {
      return *std::move(fetched);
    }
    std::string message = base::to_string(args.peer) + ": " + fetched.error().message;
    if (fetched.error().kind == tls::Failure::Kind::disconnected) {
      failure = base::Code::unavailable;
      message +=
          "; check that the node is running with --tls, that this is its --peer address, and that no "
          "firewall blocks the port";
    } else if (fetched.error().kind == tls::Failure::Kind::not_tls) {
      message +=
          "; use the --peer address of the node on whose machine you ran `parley cluster code`, and first "
          "restart that node with --tls if you have not yet done so";
    }
    return std::unexpected(message);
  });
  if (!stored) {
    return fail_tls(context, stored.error(), failure);
  }
  // Write a membership record, so that a node without data joins this cluster even if the operator forgets
  // --join.
  const auto recorded = base::write_membership_record(base::membership_record_path(args.folder),
                                                      {{.id = {}, .peer_address = args.peer}});
  if (!recorded) {
    print_warning("MEMBERSHIP_NOT_RECORDED",
                  "the cluster's address could not be recorded (" + recorded.error() +
                      "); start the new node with --join, or it will create a separate cluster",
                  context.json());
  }
  const std::string extra_hint =
      "; a new node also needs --join " + base::quote_for_shell_if_needed(base::to_string(args.peer));
  return report_ca(context, args.folder, *stored, extra_hint);
}

template <class T>
ParseStatus store_parsed(T& into, const std::expected<T, std::string>& parsed) {
  into = parsed.value_or(T());
  return parsed ? ParseStatus() : std::unexpected(parsed.error());
}

void add_rotate_ca_command(Command& cluster, const std::shared_ptr<TlsArgs>& args) {
  Command& command =
      add_command(cluster, "rotate-ca",
                  "Replace the cluster's CA while it runs, so that a lost machine cannot join again",
                  "parley cluster rotate-ca");
  command.options = {{.name = "--wait",
                      .value_name = {},
                      .help = "Only wait for a rotation that is in progress, and start none",
                      .parse = flag_into(args->only_waits)},
                     data_option(args->data)};
  set_handler(command,
              [args](CliContext& context) { return rotate_ca(context, args->data, args->only_waits); });
}

}  // namespace

void add_tls_commands(Command& cluster) {
  const auto args = std::make_shared<TlsArgs>();
  const Argument folder{.name = "DIR",
                        .help = "The folder that holds the CA, as given to parleyd --tls",
                        .parse = path_into(args->folder)};
  Command& init_command = add_command(
      cluster, "init-tls", "Create the cluster's private certificate authority (CA) on its first machine",
      "parley cluster init-tls /etc/parley/tls --domain chat.example.org");
  init_command.arguments = {folder};
  init_command.options = {{.name = "--domain",
                           .value_name = "NAME,...",
                           .help = "Restrict the CA to these domains and their subdomains; IP addresses are "
                                   "not restricted",
                           .parse =
                               [args](const std::string& value) {
                                 const auto names = base::split_list(value);
                                 args->domains.insert(args->domains.end(), names.begin(), names.end());
                                 return names.empty() ? std::unexpected("expected at least one domain")
                                                      : ParseStatus();
                               },
                           .is_repeatable = true}};
  set_handler(init_command, [args](CliContext& context) { return init_tls(context, *args); });
  Command& token_command = add_command(
      cluster, "code", "Print a one-time code (join token) with which a new machine can fetch the CA",
      "parley cluster code /etc/parley/tls");
  token_command.arguments = {folder};
  set_handler(token_command, [args](CliContext& context) { return print_join_token(context, *args); });
  Command& join_command =
      add_command(cluster, "join-tls", "Fetch the cluster's CA on a new machine, using a one-time code",
                  "parley cluster join-tls /etc/parley/tls 192.0.2.1:7701 CODE");
  join_command.arguments = {folder,
                            {.name = "HOST:PORT",
                             .help = "The --peer address of the node on which the code was created",
                             .parse =
                                 [args](const std::string& value) {
                                   return store_parsed(args->peer, base::parse_address(base::trimmed(value)));
                                 }},
                            {.name = "CODE",
                             .help = "The code that parley cluster code printed",
                             .parse = [args](const std::string& value) {
                               return store_parsed(args->join_token, tls::parse_join_token(value));
                             }}};
  set_handler(join_command, [args](CliContext& context) { return join_tls(context, *args); });
  add_rotate_ca_command(cluster, args);
}

}  // namespace parley::cli

// The subcommands of `cluster` that set up the cluster's CA. `init-tls` creates the CA, `code` prints a join
// token, and `join-tls` uses the token to fetch the CA on a new machine.
#include <fmt/format.h>

#include <ctime>
#include <memory>

#include "base/hex.h"
#include "base/membership_record.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/terminal/terminal_escaping.h"
#include "tls/certificate_files.h"
#include "tls/join_token.h"

namespace parley::cli {
namespace {

struct TlsWords {
  std::string folder;
  std::vector<std::string> domains;
  base::Address peer;
  tls::Code code;
};

ExitCode fail_tls(const Session& session, const std::string& why,
                  base::Code code = base::Code::failed_precondition) {
  return session.fail(base::refused(code, "AUTHORITY", why));
}

ExitCode tell_authority(const Session& session, const std::string& folder, const tls::Authority& authority,
                        const std::string& also = {}) {
  const std::string file = tls::certificate_file(folder);
  const std::string fingerprint = base::to_hex(authority.fingerprint());
  if (session.json()) {
    print_line(fmt::format(R"({{"certificate":{},"sha256":"{}"}})", json_string(file), fingerprint));
  } else {
    print_line(terminal_line(
        fmt::format("the cluster's authority is in {0}; start the node with --tls {0}{1}", folder, also)));
    print_line(terminal_line(fmt::format("for browsers and clients: {}, SHA-256 {}", file, fingerprint)));
  }
  return ExitCode::done;
}

ExitCode init_tls(const Session& session, const TlsWords& words) {
  // A machine without a battery-backed clock starts in the past until NTP has set the time.
  constexpr std::time_t kStartOf2025_s = 1'735'689'600;
  if (std::time(nullptr) < kStartOf2025_s) {
    return fail_tls(session,
                    "this machine's clock shows a date before 2025, so the authority would get wrong dates; "
                    "set the clock first (timedatectl set-ntp true)");
  }
  const auto made = tls::Authority::make(words.domains, std::time(nullptr));
  if (!made) {
    return session.fail_usage("--domain: " + made.error());
  }
  const auto stored = tls::store_authority(words.folder, [&made] { return made; });
  return stored ? tell_authority(session, words.folder, *stored) : fail_tls(session, stored.error());
}

ExitCode print_code(const Session& session, const TlsWords& words) {
  const auto code = tls::make_code(words.folder, std::time(nullptr));
  if (!code) {
    return fail_tls(session, code.error());
  }
  if (session.json()) {
    print_line(fmt::format(R"({{"code":"{}"}})", tls::to_string(*code)));
  } else {
    print_line(tls::to_string(*code));
    print_aside(
        "This code is good once, for an hour, while the node here runs. On the new machine:\n"
        "  parley cluster join-tls DIR HOST:PORT CODE\nHOST:PORT is the --peer of the node here.");
  }
  return ExitCode::done;
}

ExitCode join_tls(const Session& session, const TlsWords& words) {
  base::Code failure = base::Code::failed_precondition;
  const auto stored = tls::store_authority(words.folder, [&]() -> tls::Result<tls::Authority> {
    auto fetched =
        tls::fetch_authority(words.peer, words.code, std::chrono::steady_clock::now() + session.timeout());
    if (fetched) {
      return *std::move(fetched);
    }
    if (fetched.error().kind == tls::Failure::Kind::gone) {
      failure = base::Code::unavailable;
    }
    return std::unexpected(base::to_string(words.peer) + ": " + fetched.error().why);
  });
  if (!stored) {
    return fail_tls(session, stored.error(), failure);
  }
  // The membership record makes a node without data join this cluster even if --join is forgotten.
  const auto recorded = base::write_membership_record(base::membership_record_in(words.folder),
                                                      {{.id = {}, .peer_address = words.peer}});
  if (!recorded) {
    print_aside(recorded.error() + "; without --join, a new node here would start a chat of its own");
  }
  const std::string also = ", and a new one also with --join " + base::to_string(words.peer);
  return tell_authority(session, words.folder, *stored, also);
}

template <class T>
Taken keep_parsed(T& into, const std::expected<T, std::string>& parsed) {
  into = parsed.value_or(T());
  return parsed ? Taken() : std::unexpected(parsed.error());
}

}  // namespace

void add_tls_commands(Command& cluster) {
  const auto words = std::make_shared<TlsWords>();
  const Argument folder{
      .name = "DIR", .about = "The folder that parleyd --tls names", .take = path_into(words->folder)};
  Command& making = add_command(cluster, "init-tls", "Makes a cluster's own authority, on its first machine",
                                "parley cluster init-tls /etc/parley/tls --domain chat.example.org");
  making.arguments = {folder};
  making.options = {{.name = "--domain",
                     .value = "NAME,...",
                     .about = "Browsers believe it only for these names, those below them, and IP addresses",
                     .take =
                         [words](const std::string& value) {
                           const auto names = base::split_list(value);
                           words->domains.insert(words->domains.end(), names.begin(), names.end());
                           return names.empty() ? std::unexpected("it names no domain") : Taken();
                         },
                     .is_list = true}};
  making.run = [words](Session& session) { return init_tls(session, *words); };
  Command& inviting =
      add_command(cluster, "code", "Prints a one-time code by which a new machine gets the authority",
                  "parley cluster code /etc/parley/tls");
  inviting.arguments = {folder};
  inviting.run = [words](Session& session) { return print_code(session, *words); };
  Command& joining = add_command(cluster, "join-tls", "Gets the authority for a code, on a new machine",
                                 "parley cluster join-tls /etc/parley/tls 192.0.2.1:7701 CODE");
  joining.arguments = {folder,
                       {.name = "HOST:PORT",
                        .about = "The --peer of the node where the code was made",
                        .take =
                            [words](const std::string& value) {
                              return keep_parsed(words->peer, base::parse_address(base::trimmed(value)));
                            }},
                       {.name = "CODE",
                        .about = "What parley cluster code has printed",
                        .take = [words](const std::string& value) {
                          return keep_parsed(words->code, tls::parse_code(value));
                        }}};
  joining.run = [words](Session& session) { return join_tls(session, *words); };
}

}  // namespace parley::cli

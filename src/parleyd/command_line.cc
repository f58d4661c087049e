#include "parleyd/command_line.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "args/command_line.h"
#include "args/help.h"
#include "args/value_parsers.h"
#include "base/text/closest_name.h"
#include "base/version.h"
#include "parleyd/config_file.h"

namespace parley::parleyd {
namespace {

// The titles of the sections of --help. Each title that is not empty must be one word followed by
// "options", because packaging/man_pages_and_completions.py recognizes a section by that form.
constexpr const char* kGeneralGroup = "";
constexpr const char* kClusterGroup = "Cluster options";
constexpr const char* kNetworkGroup = "Network options";
constexpr const char* kTlsGroup = "TLS options";
constexpr const char* kOutgoingGroup = "Outgoing options";
constexpr const char* kBackupGroup = "Backup options";
constexpr const char* kFileStoreGroup = "File options";
constexpr const char* kRecoveryGroup = "Recovery options";

struct Flag {
  const char* group;
  const char* name;
  const char* type;  // The placeholder for the value in --help. Null for a switch, which takes no value.
  const char* help;
};

constexpr Flag kFlags[] = {
    {kGeneralGroup, "--config", "FILE",
     "Read settings from a TOML file with the flag names as keys; flags override the file"},
    {kGeneralGroup, "--data", "DIR", "Store this node's data in DIR (default: ./parley-data)"},

    {kClusterGroup, "--id", "N", "This node's id, 1 or higher and unique in the cluster (default: 1)"},
    {kClusterGroup, "--join", "HOST:PORT,...",
     "Join a running cluster through the peer address of one or more of its nodes"},
    {kClusterGroup, "--cluster", "1=HOST:PORT,2=HOST:PORT,...",
     "Bootstrap a cluster with these peer addresses; give every node the same list"},
    {kClusterGroup, "--priority", "P",
     "From 0 to 1000; the up-to-date node with the highest priority leads (default: 0)"},

    {kNetworkGroup, "--client", "HOST:PORT", "Listen for clients on this address (default: 127.0.0.1:7700)"},
    {kNetworkGroup, "--peer", "HOST:PORT",
     "Listen for other nodes (default: this node's address in --cluster, or 127.0.0.1:7701)"},
    {kNetworkGroup, "--http", "HOST:PORT",
     "Serve the web app and the JSON API on this address (default: 127.0.0.1:8080)"},
    {kNetworkGroup, "--advertise-client", "HOST:PORT",
     "The address that clients should use, if it differs from --client"},
    {kNetworkGroup, "--advertise-peer", "HOST:PORT",
     "The address that other nodes should use, if it differs from --peer"},
    {kNetworkGroup, "--advertise-http", "URL|HOST:PORT",
     "The address that browsers should use, such as https://chat.example.org (default: --http)"},
    {kNetworkGroup, "--proxies", "ADDRESS[/BITS],...",
     "Trust the X-Forwarded-For header from these reverse proxies (default: none)"},

    {kTlsGroup, "--tls", "DIR",
     "Turn on TLS for clients and nodes, with the cluster's CA in DIR (see parley cluster init-tls)"},
    {kTlsGroup, "--certificate", "FILE",
     "Present this PEM certificate chain to clients and browsers; reloaded when it changes"},
    {kTlsGroup, "--certificate-key", "FILE", "The private key for --certificate"},
    {kTlsGroup, "--acme", "letsencrypt|URL",
     "Obtain and renew a certificate for the host of --advertise-http from this ACME server (default: off)"},
    {kTlsGroup, "--acme-email", "ADDRESS",
     "Your e-mail address, which is given to the ACME server as a contact (default: none)"},
    {kTlsGroup, "--acme-ca", "FILE",
     "Check the ACME server's own certificate against the CAs in this PEM file (default: the system's CAs)"},
    {kTlsGroup, "--redirect-http", "HOST:PORT|off",
     "Redirect http:// to https:// on this address (default: *:80 with --acme, otherwise off)"},
    {kTlsGroup, "--insecure", nullptr,
     "Allow unencrypted traffic on non-loopback addresses; with --tls, accept it as well as TLS"},

    {kOutgoingGroup, "--outgoing-proxy", "URL",
     "Send requests to other services, such as ACME and S3, through this HTTP proxy (default: none)"},
    {kOutgoingGroup, "--outgoing-allow", "ADDRESS[/BITS],...",
     "Allow push, webhook and SSO requests to these private networks (default: none)"},
    {kOutgoingGroup, "--outgoing-ca", "FILE",
     "Trust the CAs in this PEM file, besides the system's, for push, webhooks and SSO (default: none)"},
    {kOutgoingGroup, "--push-contact", "ADDRESS",
     "Your e-mail address or https:// URL for push services (default: --acme-email or --advertise-http)"},

    {kBackupGroup, "--backup-to", "DIR|s3://BUCKET/PREFIX",
     "Write scheduled backups to this location (default: off)"},
    {kBackupGroup, "--backup-every", "DURATION",
     "The time between backups, such as 30m, 6h or 1d (default: 1d)"},
    {kBackupGroup, "--backup-keep", "RULE=N,...",
     "How many recent, hourly, daily, weekly, monthly and yearly backups to keep (default: "
     "recent=3,daily=7,weekly=4,monthly=6)"},
    {kBackupGroup, "--backup-key-file", "FILE",
     "Encrypt and decrypt backups with the secret in FILE, of at least 16 characters (default: none)"},
    {kBackupGroup, "--s3-endpoint", "URL", "The S3 server; required for an s3:// location"},
    {kBackupGroup, "--s3-region", "REGION",
     "The bucket's region (default: the region in the name of the endpoint, or us-east-1)"},
    {kBackupGroup, "--s3-credentials-file", "FILE",
     "An AWS credentials file (default: the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)"},
    {kBackupGroup, "--s3-ca", "FILE",
     "Check the S3 server's certificate against the CAs in this PEM file (default: the system's CAs)"},

    {kFileStoreGroup, "--file-store", "s3://BUCKET/PREFIX",
     "Keep the contents of files in this location on the server of --s3-endpoint (default: off)"},
    {kFileStoreGroup, "--keep-files", "store|nodes",
     "With --file-store: keep files in the store or on the nodes; they move once all nodes have the same "
     "setting (default: store)"},
    {kFileStoreGroup, "--file-cache", "SIZE",
     "With --file-store: the most disk space for this node's cache, or 0 for none (default: 1GB)"},

    {kRecoveryGroup, "--restore", "FILE|DIR|s3://BUCKET/PREFIX",
     "Restore a backup (- for stdin) into an empty --data as a single-node cluster, and exit"},
    {kRecoveryGroup, "--restore-name", "NAME",
     "With --restore of a folder or bucket: restore this backup instead of the newest"},
    {kRecoveryGroup, "--recover-alone", nullptr,
     "After losing a majority for good: report what is lost, become a single-node cluster, and exit"},
    {kRecoveryGroup, "--force", nullptr,
     "Let --recover-alone continue although a majority may be running, or --restore although files are "
     "damaged"},
    {kRecoveryGroup, "--reset", nullptr,
     "Empty the data folder and start as a new node; the data is set aside unless another node has a copy"},
    {kRecoveryGroup, "--set-aside", nullptr,
     "Move this node's data into a new subfolder of --data, and exit"},
    {kRecoveryGroup, "--bootstrap", nullptr,
     "Allow a new cluster if the log is missing or empty, even if this machine has run a chat before"}};

// What the command line says about each flag, by the flag's name.
struct FlagValues {
  std::map<std::string, std::vector<std::string>> texts;  // Each flag's values, in the order given.
  std::map<std::string, bool> switches;
};

args::Command describe_program(FlagValues& into) {
  args::Command program{
      .name = "parleyd",
      .help =
          "Runs one node of a Parley cluster. Without flags, it runs a single-node cluster in ./parley-data.",
      .footer =
          "Run parleyd check-config [OPTIONS] to check the settings and certificates without starting the "
          "node.",
      .version = base::version(),
      .syntax = args::Syntax::legacy};
  for (const Flag& flag : kFlags) {
    args::Option option{.name = flag.name, .help = flag.help, .is_repeatable = true, .group = flag.group};
    if (flag.type == nullptr) {
      option.parse = args::flag_into(into.switches[flag.name]);
    } else {
      option.value_name = flag.type;
      option.parse = args::words_into(into.texts[flag.name]);
      // In "--data --id 3", --data must not take the next flag as its value. It gets an empty value instead,
      // which last_value() rejects.
      option.arity = args::Arity::optional;
    }
    program.options.push_back(std::move(option));
  }
  return program;
}

std::unexpected<EarlyExit> unexpected_argument_error(const std::string& argument) {
  if (!argument.starts_with('-') || argument == "--") {
    return usage_error("unexpected argument \"" + argument + "\"");
  }
  std::vector<std::string_view> names = {"--help", "--version"};
  for (const Flag& flag : kFlags) {
    names.emplace_back(flag.name);
  }
  const std::string_view typed = args::option_name_of(argument);
  const auto suggestion = base::closest_name(typed, names);
  return usage_error("unknown flag " + std::string(typed) +
                     (suggestion ? "; did you mean " + std::string(*suggestion) + "?" : std::string()));
}

// Returns the last of the values that were `given` for `flag`. Fails if that value is empty, or if the values
// differ and `flag` is one of the flags that are listed below.
std::expected<std::string, EarlyExit> last_value(const std::string& flag,
                                                 const std::vector<std::string>& given) {
  // If one of the flags below is repeated with different values, reject it instead of silently using the last
  // value. For example, a user who repeats --cluster once for each node would otherwise create a single-node
  // cluster.
  const bool differs = std::ranges::adjacent_find(given, std::not_equal_to()) != given.end();
  const std::string repeated = flag + " is given " + std::to_string(given.size()) + " times; ";
  for (const auto& [list_flag, items] : {std::pair("--cluster", "nodes"),
                                         {"--join", "nodes"},
                                         {"--proxies", "proxies"},
                                         {"--outgoing-allow", "networks"},
                                         {"--backup-keep", "rules"}}) {
    if (differs && flag == list_flag) {
      return usage_error(repeated + "give it once, with commas between the " + items);
    }
  }
  if (differs && (flag == "--advertise-http" || flag == "--backup-to" || flag == "--file-store")) {
    return usage_error(repeated + "it accepts only one address");
  }
  // An empty value usually comes from an unset variable in a script. It must not be treated like an absent
  // flag, which has a different meaning.
  if (given.back().empty()) {
    return usage_error(flag + " requires a value");
  }
  return given.back();
}

}  // namespace

std::unexpected<EarlyExit> usage_error(std::string_view text) {
  return std::unexpected(
      EarlyExit{2, "parleyd: " + std::string(text) + "\nRun parleyd --help to list all flags."});
}

std::expected<Settings, EarlyExit> read_settings(const std::vector<std::string>& arguments) {
  FlagValues values;
  const args::Command program = describe_program(values);
  const args::ParsedCommandLine parsed = args::parse_command_line(program, arguments);
  if (parsed.action == args::ParseAction::help) {
    std::string help = args::format_help(parsed.path);
    help.pop_back();  // The caller prints the final newline.
    return std::unexpected(EarlyExit{0, std::move(help)});
  }
  if (parsed.action == args::ParseAction::version) {
    return std::unexpected(EarlyExit{0, program.name + " " + program.version});
  }
  // The parser reports check-config as an unexpected word, but that word is allowed anywhere among the flags.
  // So ignore this kind of error here. The loop below rejects all other unexpected words.
  if (parsed.action == args::ParseAction::error && parsed.error_kind != args::ErrorKind::unexpected_words) {
    return usage_error(parsed.error);
  }
  if (parsed.has_double_dash) {
    return unexpected_argument_error("--");
  }
  Settings settings;
  for (const std::string& word : parsed.unexpected_words) {
    if (word != "check-config") {
      return unexpected_argument_error(word);
    }
    settings[word] = {"true", word};
  }
  for (const auto& [flag, given] : values.texts) {
    if (given.empty()) {
      continue;
    }
    const auto text = last_value(flag, given);
    if (!text) {
      return std::unexpected(text.error());
    }
    settings.insert_or_assign(flag.substr(2), Setting{*text, flag});
  }
  // The switches that the command line explicitly sets to false. They stay off even if the configuration file
  // sets them to true.
  std::vector<std::string> disabled_switches;
  for (const auto& [flag, is_set] : values.switches) {
    if (is_set) {
      settings.insert_or_assign(flag.substr(2), Setting{"true", flag});
    } else if (parsed.has(flag)) {
      disabled_switches.push_back(flag.substr(2));
    }
  }
  if (const auto config = settings.find("config"); config != settings.end()) {
    auto file_settings = read_config_file(config->second.text);
    if (!file_settings) {
      return usage_error(file_settings.error());
    }
    for (const std::string& key : disabled_switches) {
      file_settings->erase(key);
    }
    settings.merge(*std::move(file_settings));
  }
  return settings;
}

}  // namespace parley::parleyd

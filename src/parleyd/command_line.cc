#include "parleyd/command_line.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/text/closest_name.h"
#include "base/version.h"
#include "parleyd/config_file.h"

namespace parley::parleyd {
namespace {

std::string version_line() { return std::string("parleyd ") + base::version(); }

// The sections of --help. packaging/from_help.py recognizes a section by the last word of its title.
constexpr const char* kGeneralGroup = "Options";
constexpr const char* kClusterGroup = "Cluster options";
constexpr const char* kNetworkGroup = "Network options";
constexpr const char* kTlsGroup = "TLS options";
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
     "Use TLS on every port, with the cluster's CA in DIR (see parley cluster init-tls)"},
    {kTlsGroup, "--certificate", "FILE",
     "Present this PEM certificate chain to clients and browsers; reloaded when it changes"},
    {kTlsGroup, "--certificate-key", "FILE", "The private key for --certificate"},
    {kTlsGroup, "--insecure", nullptr,
     "Allow unencrypted traffic on non-loopback addresses; with --tls, accept both kinds"},

    {kRecoveryGroup, "--restore", "FILE",
     "Restore a backup (- for stdin) into an empty --data as a single-node cluster, and exit"},
    {kRecoveryGroup, "--recover-alone", nullptr,
     "After losing a majority for good: report what is lost, become a single-node cluster, and exit"},
    {kRecoveryGroup, "--force", nullptr,
     "With --recover-alone: continue even if a majority of the nodes responds"},
    {kRecoveryGroup, "--reset", nullptr,
     "Empty the data folder and start as a new node; the data is set aside unless another node has a copy"},
    {kRecoveryGroup, "--set-aside", nullptr,
     "Move this node's data into a new subfolder of --data, and exit"},
    {kRecoveryGroup, "--bootstrap", nullptr,
     "Let an empty --data start a new cluster, even if this machine has belonged to another one"}};

using FlagValues = std::map<std::string, std::string, std::less<>>;

void declare_flags(CLI::App& app, FlagValues& flag_values, std::map<std::string, bool>& switches) {
  app.set_version_flag("--version", version_line());
  app.footer(
      "Run parleyd check-config [OPTIONS] to check the settings and certificates without starting the node.");
  app.allow_extras();                  // read_settings() reports unknown arguments itself.
  app.option_defaults()->take_last();  // If a flag is repeated, its last value counts.
  for (const Flag& flag : kFlags) {
    if (flag.type == nullptr) {
      app.add_flag(flag.name, switches[flag.name], flag.help)->group(flag.group);
      continue;
    }
    // Accept a flag without a value here. read_settings() sees it as empty and rejects it.
    app.add_option(flag.name, flag_values[flag.name], flag.help)
        ->type_name(flag.type)
        ->expected(0, 1)
        ->group(flag.group);
  }
}

std::unexpected<EarlyExit> unexpected_argument_error(const std::string& argument) {
  if (!argument.starts_with('-') || argument == "--") {
    return usage_error("unexpected argument \"" + argument + "\"");
  }
  std::vector<std::string_view> names = {"--help", "--version"};
  for (const Flag& flag : kFlags) {
    names.emplace_back(flag.name);
  }
  const std::string_view typed = std::string_view(argument).substr(0, argument.find('='));
  const auto suggestion = base::closest_name(typed, names);
  return usage_error("unknown flag " + std::string(typed) +
                     (suggestion ? "; did you mean " + std::string(*suggestion) + "?" : std::string()));
}

}  // namespace

std::unexpected<EarlyExit> usage_error(std::string_view text) {
  return std::unexpected(
      EarlyExit{2, "parleyd: " + std::string(text) + "\nRun parleyd --help to list all flags."});
}

std::expected<Settings, EarlyExit> read_settings(const std::vector<std::string>& arguments) {
  FlagValues flag_values;
  std::map<std::string, bool> switches;
  CLI::App app(
      "Runs one node of a Parley cluster. Without flags, it runs a single-node cluster in ./parley-data.",
      "parleyd");
  declare_flags(app, flag_values, switches);
  try {
    // CLI11 expects them reversed.
    app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
  } catch (const CLI::CallForHelp&) {
    std::string help = app.help();
    help.erase(help.find_last_not_of('\n') + 1);
    return std::unexpected(EarlyExit{0, std::move(help)});
  } catch (const CLI::CallForVersion&) {
    return std::unexpected(EarlyExit{0, version_line()});
  } catch (const CLI::ParseError& error) {
    return usage_error(error.what());
  }
  Settings settings;
  for (const std::string& extra : app.remaining()) {
    if (extra != "check-config") {
      return unexpected_argument_error(extra);
    }
    settings[extra] = {"true", extra};
  }
  for (const auto& [flag, text] : flag_values) {
    const auto& given = app.get_option(flag)->results();
    if (given.empty()) {
      continue;
    }
    // Using only the last of several values could create a single-node cluster or leave a host name unserved.
    const bool differs = std::ranges::adjacent_find(given, std::not_equal_to()) != given.end();
    if (differs && (flag == "--cluster" || flag == "--join" || flag == "--proxies")) {
      return usage_error(flag + " is given " + std::to_string(given.size()) +
                         " times; give it once, with commas between the " +
                         (flag == "--proxies" ? "proxies" : "nodes"));
    }
    if (differs && flag == "--advertise-http") {
      return usage_error("--advertise-http is given " + std::to_string(given.size()) +
                         " times; it accepts only one address");
    }
    // An empty value usually comes from an unset variable in a script. It must not be treated like an absent
    // flag, which has a different meaning.
    if (text.empty()) {
      return usage_error(flag + " requires a value");
    }
    settings.insert_or_assign(flag.substr(2), Setting{text, flag});
  }
  std::vector<std::string> disabled_switches;  // Set to false on the command line, which overrides the file.
  for (const auto& [flag, is_set] : switches) {
    if (is_set) {
      settings.insert_or_assign(flag.substr(2), Setting{"true", flag});
    } else if (app.get_option(flag)->count() > 0) {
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

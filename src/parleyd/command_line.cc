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

struct Flag {
  const char* name;
  const char* type;
  const char* help;
};

constexpr Flag kFlags[] = {
    {"--config", "FILE", "FILE in TOML with these flags as keys; flags given here go before it"},
    {"--id", "N", "this node's number in the cluster, 1 and up (default 1)"},
    {"--data", "DIR", "the folder of this node's data (default ./parley-data)"},
    {"--client", "HOST:PORT", "where clients connect (default 127.0.0.1:7700)"},
    {"--peer", "HOST:PORT",
     "where the other nodes connect (default: this node's address in --cluster, or 127.0.0.1:7701)"},
    {"--http", "HOST:PORT", "where browsers find the page and the API as JSON (default 127.0.0.1:8080)"},
    {"--cluster", "1=HOST:PORT,2=HOST:PORT,...",
     "the peer addresses of the first members, the same list for each (default: this node alone)"},
    {"--join", "HOST:PORT,...",
     "the peer address of one or more nodes of a running cluster, which takes this new node in"},
    {"--priority", "P",
     "0 to 1000: of the nodes that are up to date, the one with the highest leads (default 0)"},
    {"--advertise-client", "HOST:PORT",
     "the address that clients are told, where it is not that of --client"},
    {"--advertise-peer", "HOST:PORT",
     "the address that the other nodes are told, where it is not that of --peer"},
    {"--advertise-http", "URL|HOST:PORT",
     "the address that browsers use, where it is not that of --http, as https://chat.example.org"},
    {"--proxies", "ADDRESS[/BITS],...",
     "proxies in front, whose X-Forwarded-For is believed (default: none)"},
    {"--tls", "DIR", "TLS on every port, with the cluster's authority in DIR (parley cluster init-tls)"},
    {"--certificate", "FILE",
     "a certificate of your own for clients and browsers, with its chain, in PEM; read again when it "
     "changes"},
    {"--certificate-key", "FILE", "the key of --certificate"},
    {"--restore", "FILE",
     "make an empty --data a cluster of this node alone with the backup in FILE (- is standard input), and "
     "end"}};

constexpr Flag kSwitches[] = {
    {"--reset", "",
     "empty the data folder and start as a new node; the data is set aside unless another node has a copy"},
    {"--bootstrap", "",
     "let an empty --data become a new cluster, even though this machine has belonged to another one"},
    {"--set-aside", "", "move the node's data into a new subfolder of --data, and end"},
    {"--recover-alone", "",
     "a majority of the nodes is gone for good: say what is lost, make this one a cluster of its own, and "
     "end"},
    {"--force", "", "with --recover-alone: continue even though a majority of the nodes answers"},
    {"--insecure", "",
     "listen without encryption on addresses that others can reach; with --tls: take both"}};

using FlagValues = std::map<std::string, std::string, std::less<>>;

void declare_flags(CLI::App& app, FlagValues& flag_values, std::map<std::string, bool>& switches) {
  app.set_version_flag("--version", version_line());
  app.footer(
      "parleyd check-config [OPTIONS] says whether settings and certificates are good, and starts nothing.");
  app.allow_extras();                  // read_settings() reports unknown arguments itself.
  app.option_defaults()->take_last();  // If a flag is repeated, its last value counts.
  const auto add = [&](const Flag& flag) {
    // Accept a flag without a value here. read_settings() sees it as empty and rejects it.
    return app.add_option(flag.name, flag_values[flag.name], flag.help)->type_name(flag.type)->expected(0, 1);
  };
  for (const Flag& flag : kFlags) {
    add(flag);
  }
  for (const Flag& flag : kSwitches) {
    app.add_flag(flag.name, switches[flag.name], flag.help);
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
  for (const Flag& flag : kSwitches) {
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
      "One node of a Parley cluster: chat that survives. Without flags: a cluster of this node alone, in "
      "./parley-data.",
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

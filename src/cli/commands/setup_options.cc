#include "cli/commands/setup_options.h"

#include <fmt/format.h>
#include <sys/random.h>

#include <filesystem>

#include "base/ensure.h"
#include "base/hex.h"
#include "base/os/read_file.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/setup/chat_address.h"

namespace parley::cli {
namespace {

using TextParser = std::function<std::expected<std::string, std::string>(const std::string&)>;

std::expected<std::string, std::string> parse_setting_text(const std::string& value) {
  if (base::trimmed(value).empty() || !base::is_utf8(value)) {
    return std::unexpected("the value is empty or not UTF-8");
  }
  return std::string(base::trimmed(value));
}

// Parses a location, which is a path or a URL. A path is made absolute, because the node runs in another
// working directory. A URL is left as it is.
std::expected<std::string, std::string> parse_location(const std::string& value) {
  auto text = parse_setting_text(value);
  if (!text || text->contains("://")) {
    return text;
  }
  if (text->starts_with('~') || *text == "-") {
    return std::unexpected("write the full path");
  }
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(*text, error).lexically_normal();
  if (error) {
    return std::unexpected(error.message());
  }
  return path.has_filename() ? path : path.parent_path();
}

std::expected<std::string, std::string> parse_own_host(const std::string& value) {
  const auto address = setup::parse_chat_address(value);
  if (!address || address->host_port.port != 443) {
    return std::unexpected("expected an IP address or a host name without a port, such as 192.0.2.7");
  }
  return address->host_port.host;
}

std::expected<std::string, std::string> parse_redirect_port(const std::string& value) {
  std::uint16_t port = 0;
  if (value != "off" && !integer_into(port, 1)(value)) {
    return std::unexpected("expected a port from 1 to 65535, or off");
  }
  return port == 0 ? value : std::to_string(port);
}

std::expected<std::string, std::string> read_named_file(const std::string& path) {
  const auto contents = base::read_regular_file(path, tls::kMaxJoinPayloadBytes);
  if (!contents) {
    const auto explained = base::read_text_file(path);
    return std::unexpected(explained ? path + " is too large" : explained.error());
  }
  return *contents;
}

// Returns a ValueParser that passes the result of `parse` to `store`.
ValueParser parse_then(TextParser parse, std::function<void(const std::string&)> store) {
  return [parse = std::move(parse), store = std::move(store)](const std::string& value) -> ParseStatus {
    const auto parsed = parse(value);
    if (!parsed) {
      return std::unexpected(parsed.error());
    }
    store(*parsed);
    return {};
  };
}

ValueParser parsed_into(std::string& into, TextParser parse) {
  return parse_then(std::move(parse), [&into](const std::string& text) { into = text; });
}

ValueParser setting_into(SetupArgs& args, const char* key, TextParser parse = parse_setting_text) {
  return parse_then(std::move(parse), [&args, key](const std::string& text) {
    args.request.settings[key] = text == "off" ? std::nullopt : std::optional(text);
  });
}

ValueParser file_into(SetupArgs& args, const char* key) {
  return parse_then(read_named_file,
                    [&args, key](const std::string& contents) { args.request.files[key] = contents; });
}

// Returns a parser for a boolean flag. The parser runs `action`, unless the flag is given as --flag=false.
ValueParser on_flag(std::function<void()> action) {
  return [action = std::move(action)](const std::string& value) {
    if (value == "true") {
      action();
    }
    return ParseStatus();
  };
}

std::string generate_backup_key() {
  std::string key(32, '\0');
  base::ensure(::getentropy(key.data(), key.size()) == 0, "the kernel provides random bytes");
  return base::to_hex(key) + "\n";
}

std::vector<Option> main_setup_options(SetupArgs& args) {
  const auto store_domain = [&args](const std::string& value) -> ParseStatus {
    const auto address = setup::parse_chat_address(value);
    if (!address) {
      return std::unexpected(address.error());
    }
    args.request.chat = *address;
    return {};
  };
  return {{.name = "--domain",
           .value_name = "NAME",
           .help = "The name at which users open the chat, such as chat.example.org",
           .parse = store_domain,
           .excludes = "--join"},
          {.name = "--join",
           .value_name = "CODE",
           .help = "Join a cluster with the code from parley cluster invite; - reads it from standard input",
           .parse = words_into(args.join_words),
           .arity = Arity::many,
           .excludes = "--restore"},
          {.name = "--start-over",
           .help = "Stop this machine's node and set its data aside first; nothing is deleted. Without "
                   "--join or --restore, the machine then begins a new, empty chat",
           .parse = flag_into(args.request.starts_over)},
          {.name = "--wait",
           .value_name = "SECONDS",
           .help = "How long to wait for the certificate (default 30), or for each stage of a join",
           .parse = args::whole_number(
               0, 604'800, [&args](std::uint64_t seconds) { args.request.wait.emplace(seconds); })},
          {.name = "--no-qr-code",
           .help = "Print the admin's link only as text",
           .parse = flag_into(args.omits_qr_code)}};
}

std::vector<Option> certificate_setup_options(SetupArgs& args) {
  return {{.name = "--acme",
           .value_name = "URL",
           .help = "The directory URL of the ACME server that issues the certificate (default letsencrypt)",
           .parse = setting_into(args, "acme"),
           .excludes = "--no-acme"},
          {.name = "--acme-ca",
           .value_name = "FILE",
           .help = "Trust the CA certificate in FILE when connecting to the ACME server",
           .parse = file_into(args, "acme-ca")},
          {.name = "--acme-email",
           .value_name = "ADDRESS",
           .help = "Give the ACME server this e-mail address as a contact",
           .parse = setting_into(args, "acme-email")},
          {.name = "--no-acme",
           .help = "Use a certificate from the cluster's private CA, which each device must install",
           .parse = on_flag([&args] { args.request.settings["acme"] = std::nullopt; })}};
}

std::vector<Option> backup_setup_options(SetupArgs& args) {
  const auto parse_target = [](const std::string& value) {
    return value == "off" ? value : parse_location(value);
  };
  const auto store_key = [&args](const std::string& path) {
    args.request.backup_key_source = path;
    return file_into(args, "backup-key-file")(path);
  };
  return {{.name = "--backup-to",
           .value_name = "LOCATION",
           .help = "Write backups to this folder or s3://BUCKET/PREFIX, or off (default /var/backups/parley)",
           .parse = setting_into(args, "backup-to", parse_target)},
          {.name = "--backup-every",
           .value_name = "TIME",
           .help = "The time between two backups, such as 6h (default 1d)",
           .parse = setting_into(args, "backup-every")},
          {.name = "--encrypt-backups",
           .help = "Encrypt backups with a new key, unless this machine has a key already",
           .parse = on_flag([&args] { args.request.new_backup_key = generate_backup_key(); }),
           .excludes = "--join"},
          {.name = "--backup-key-file",
           .value_name = "FILE",
           .help = "Encrypt and decrypt backups with the key in FILE",
           .parse = store_key},
          {.name = "--s3-endpoint",
           .value_name = "URL",
           .help = "The address of the S3 server",
           .parse = setting_into(args, "s3-endpoint")},
          {.name = "--s3-region",
           .value_name = "NAME",
           .help = "The region of the S3 bucket",
           .parse = setting_into(args, "s3-region")},
          {.name = "--s3-credentials-file",
           .value_name = "FILE",
           .help = "Read the S3 access key and its secret from FILE",
           .parse = file_into(args, "s3-credentials-file")},
          {.name = "--s3-ca",
           .value_name = "FILE",
           .help = "Trust the CA certificate in FILE when connecting to the S3 server",
           .parse = file_into(args, "s3-ca")}};
}

std::vector<Option> restore_setup_options(SetupArgs& args) {
  return {
      {.name = "--restore",
       .value_name = "LOCATION",
       .help = "Create the chat from the newest backup in this folder or s3:// location, or from a file",
       .parse = parsed_into(args.restore.location, parse_location)},
      {.name = "--restore-name",
       .value_name = "NAME",
       .help = "Restore the backup with this name instead of the newest",
       .parse = parsed_into(args.restore.name, parse_setting_text),
       .needs = "--restore"},
      {.name = "--real",
       .help = "The restored chat replaces the original, and continues its backups",
       .parse = flag_into(args.restore.is_real),
       .needs = "--restore",
       .excludes = "--rehearsal"},
      {.name = "--rehearsal",
       .help =
           "The restored chat is a test; it sends no pushes or webhook calls, and leaves the backups alone",
       .parse = flag_into(args.is_rehearsal),
       .needs = "--restore"},
      {.name = "--force",
       .help = "Restore even if some uploaded files are damaged in the backup; those files are lost",
       .parse = flag_into(args.restore.skips_damaged_files),
       .needs = "--restore"}};
}

std::vector<Option> machine_setup_options(setup::Request& request) {
  return {{.name = "--address",
           .value_name = "HOST",
           .help = "The address at which the other machines reach this one (default: detected)",
           .parse = parsed_into(request.address, parse_own_host)},
          {.name = "--http-port",
           .value_name = "PORT",
           .help = "Listen for browsers on this port (default: the domain's port, usually 443)",
           .parse = integer_into(request.http_port, 1)},
          {.name = "--client-port",
           .value_name = "PORT",
           .help = "Listen for programs on this port (default 7700)",
           .parse = integer_into(request.client_port, 1)},
          {.name = "--peer-port",
           .value_name = "PORT",
           .help = "Listen for other nodes on this port (default 7701)",
           .parse = integer_into(request.peer_port, 1)},
          {.name = "--redirect-port",
           .value_name = "PORT",
           .help = "Redirect http to https on this port, or off (default 80 with ACME)",
           .parse = parsed_into(request.redirect_port, parse_redirect_port)},
          {.name = "--config",
           .value_name = "FILE",
           .help = "Write this settings file, keep all folders beside it by default, and do not use systemd",
           .parse = parsed_into(request.settings_file, parse_location)},
          {.name = "--data",
           .value_name = "DIR",
           .help = "The node's data folder (default /var/lib/parley)",
           .parse = parsed_into(request.data_folder, parse_location)},
          {.name = "--tls-folder",
           .value_name = "DIR",
           .help = "The folder for the cluster's CA (default /etc/parley/tls)",
           .parse = parsed_into(request.tls_folder, parse_location)},
          {.name = "--no-systemd",
           .help = "Start the node as a background process even if this machine has systemd",
           .parse = on_flag([&request] { request.may_use_systemd = false; })},
          {.name = "--log",
           .value_name = "FILE",
           .help = "Without systemd, append the node's log to FILE (default /var/log/parleyd.log)",
           .parse = parsed_into(request.log_file, parse_location)}};
}

}  // namespace

std::vector<Option> setup_options(SetupArgs& args) {
  args.request.settings_file = parse_location(default_settings_file()).value_or(kPackagedSettingsFile);
  std::vector<Option> options = main_setup_options(args);
  for (const auto& [title, group] : {std::pair("Certificate options", certificate_setup_options(args)),
                                     std::pair("Backup options", backup_setup_options(args)),
                                     std::pair("Restore options", restore_setup_options(args)),
                                     std::pair("Machine options", machine_setup_options(args.request))}) {
    for (const Option& option : group) {
      options.emplace_back(option).group = title;
    }
  }
  return options;
}

}  // namespace parley::cli

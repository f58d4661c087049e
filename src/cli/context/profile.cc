#include "cli/context/profile.h"

#include <sys/stat.h>
#include <unistd.h>

#include <toml++/toml.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>

#include "base/text/ascii.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"

namespace parley::cli {
namespace {

std::unexpected<std::string> errno_error(const std::string& verb, const std::filesystem::path& path) {
  const int number = errno;
  return std::unexpected("cannot " + verb + " " + path.string() + ": " + std::strerror(number) +
                         (number == EACCES || number == EPERM ? "; does it belong to another user?" : ""));
}

std::unexpected<std::string> invalid_profile_error(const std::filesystem::path& path,
                                                   const std::string& problem) {
  return std::unexpected(path.string() + ": " + problem + "; fix the file, or remove it and log in again");
}

std::string to_toml(const Profile& profile) {
  toml::array servers;
  for (const std::string& server : profile.servers) {
    servers.push_back(server);
  }
  toml::table table{{"servers", servers},
                    {"account", profile.account},
                    {"account_id", static_cast<std::int64_t>(profile.account_id)},
                    {"token", profile.token}};
  if (profile.tls) {
    table.insert("tls", true);
    table.insert("authority", profile.ca_pem);
  }
  std::ostringstream text;
  text << "# Written by parley. Keep the token secret: it gives access to your account.\n" << table << '\n';
  return text.str();
}

bool is_string_array(const toml::node& node) {
  const toml::array* const list = node.as_array();
  return list != nullptr && std::ranges::all_of(*list, [](const toml::node& it) { return it.is_string(); });
}

// Describes a key whose value has the wrong type, with its line number. Returns an empty string if there is
// no such key.
std::string find_type_error(const toml::table& table) {
  const auto check_key = [&table](const char* name, bool (*has_right_type)(const toml::node&),
                                  const char* kind) {
    const toml::node* const node = table.get(name);
    return node == nullptr || has_right_type(*node)
               ? std::string()
               : "line " + std::to_string(node->source().begin.line) + ": " + name + " must be a " + kind;
  };
  const auto is_string = [](const toml::node& node) { return node.is_string(); };
  const auto is_boolean = [](const toml::node& node) { return node.is_boolean(); };
  const auto is_number = [](const toml::node& node) { return node.is_integer(); };
  for (const std::string& type_error :
       {check_key("servers", is_string_array, "list of strings"), check_key("account", is_string, "string"),
        check_key("account_id", is_number, "whole number"), check_key("token", is_string, "string"),
        check_key("tls", is_boolean, "boolean (true or false)"),
        check_key("authority", is_string, "string")}) {
    if (!type_error.empty()) {
      return type_error;
    }
  }
  return {};
}

}  // namespace

std::expected<std::filesystem::path, std::string> profile_folder() {
  if (const char* const config = std::getenv("XDG_CONFIG_HOME"); config != nullptr && *config == '/') {
    return std::filesystem::path(config) / "parley";
  }
  if (const char* const home = std::getenv("HOME"); home != nullptr && *home != '\0') {
    return std::filesystem::path(home) / ".config" / "parley";
  }
  return std::unexpected("cannot find a folder for the profile; set XDG_CONFIG_HOME or HOME");
}

bool is_profile_name(std::string_view name) {
  return !name.empty() && name.size() <= 32 && name.front() != '.' &&
         base::has_only_alphanumerics_and("_-.", name);
}

ProfileStore::ProfileStore(std::filesystem::path folder, const std::string& name)
    : folder_(std::move(folder)), file_(folder_ / (name + ".toml")) {}

std::expected<Profile, std::string> ProfileStore::load() const {
  std::error_code error;
  const auto status = std::filesystem::status(file_, error);
  if (status.type() == std::filesystem::file_type::not_found) {
    return Profile{};
  }
  if (error) {
    return std::unexpected(file_.string() + ": " + error.message());
  }
  if (!std::filesystem::is_regular_file(status)) {
    return std::unexpected(
        file_.string() + (std::filesystem::is_directory(status) ? " is a folder" : " is not a regular file") +
        "; move it away, and log in again");
  }
  std::ifstream file(file_, std::ios::binary);
  if (!file) {
    return errno_error("read", file_);
  }
  std::ostringstream bytes;
  bytes << file.rdbuf();
  const std::string text = base::normalize_text(bytes.view());
  if (!base::is_utf8(text)) {
    return invalid_profile_error(file_, "the file is not UTF-8");
  }
  try {
    const toml::table table = toml::parse(text);
    if (const std::string type_error = find_type_error(table); !type_error.empty()) {
      return invalid_profile_error(file_, type_error);
    }
    Profile profile;
    profile.account = table["account"].value_or(std::string());
    profile.account_id = static_cast<std::uint64_t>(table["account_id"].value_or(std::int64_t{0}));
    profile.token = table["token"].value_or(std::string());
    profile.tls = table["tls"].value_or(false);
    profile.ca_pem = table["authority"].value_or(std::string());
    if (const toml::array* const servers = table["servers"].as_array()) {
      for (const toml::node& server : *servers) {
        profile.servers.push_back(server.value_or(std::string()));
      }
    }
    return profile;
  } catch (const toml::parse_error& syntax_error) {
    return invalid_profile_error(file_, "line " + std::to_string(syntax_error.source().begin.line) + ": " +
                                            std::string(syntax_error.description()));
  }
}

std::expected<void, std::string> ProfileStore::prepare() const {
  std::error_code error;
  std::filesystem::create_directories(folder_.parent_path(), error);
  if (error) {
    return std::unexpected("cannot create " + folder_.parent_path().string() + ": " + error.message() +
                           "; set XDG_CONFIG_HOME to a folder in which you may save the profile");
  }
  if (::mkdir(folder_.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return errno_error("create", folder_);
  }
  if (::chmod(folder_.c_str(), S_IRWXU) != 0 || ::access(folder_.c_str(), W_OK | X_OK) != 0) {
    return errno_error("write to", folder_);
  }
  return {};
}

std::expected<ReservedProfileFile, std::string> ProfileStore::reserve_file(const Profile& largest) const {
  if (auto prepared = prepare(); !prepared) {
    return std::unexpected(std::move(prepared).error());
  }
  auto file = base::AtomicFileWriter::create(file_.string(), S_IRUSR | S_IWUSR);
  if (!file) {
    return std::unexpected(std::move(file).error());
  }
  if (auto reserved = file->reserve(to_toml(largest).size()); !reserved) {
    return std::unexpected(std::move(reserved).error());
  }
  return ReservedProfileFile(*std::move(file));
}

std::expected<void, std::string> ReservedProfileFile::commit(const Profile& profile) {
  const auto written = file_.write(to_toml(profile));
  return written ? file_.commit() : written;
}

}  // namespace parley::cli

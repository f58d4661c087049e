#include "backup_repository/settings.h"

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <utility>

#include "backup_repository/format/object_codec.h"
#include "backup_repository/store/folder_store.h"
#include "base/os/read_file.h"
#include "base/text/trim_and_split.h"

namespace parley::backup_repository {
namespace {

template <class T>
using SettingResult = std::expected<T, SettingError>;

std::unexpected<SettingError> invalid_setting(std::string key, std::string message) {
  return std::unexpected(SettingError{std::move(key), std::move(message)});
}

SettingResult<S3Credentials> load_s3_credentials(const std::string& path) {
  if (path.empty()) {
    const auto variable = [](const char* name) {
      const char* const value = std::getenv(name);
      return std::string(base::trimmed(value == nullptr ? "" : value));
    };
    S3Credentials credentials{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                              variable("AWS_SESSION_TOKEN")};
    if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
      return invalid_setting("s3-credentials-file",
                             "must be set to a file with the lines aws_access_key_id = ID and "
                             "aws_secret_access_key = SECRET");
    }
    return credentials;
  }
  const auto text = base::read_text_file(path);
  if (!text) {
    return invalid_setting("s3-credentials-file", text.error());
  }
  auto credentials = parse_s3_credentials(*text);
  if (!credentials) {
    return invalid_setting("s3-credentials-file", "cannot use " + path + ": " + credentials.error());
  }
  return *std::move(credentials);
}

struct LoadedSettings {
  std::string secret;
  std::optional<S3Options> s3;  // Empty if the repository is in a folder and not in S3.
};

SettingResult<LoadedSettings> load_settings(const RepositorySettings& settings) {
  LoadedSettings loaded;
  std::error_code ignored;
  if (is_s3_location(settings.location)) {
    auto s3 = load_s3_options(settings);
    if (!s3) {
      return std::unexpected(s3.error());
    }
    loaded.s3 = *std::move(s3);
  } else if (settings.location.empty() || settings.location.contains("://")) {
    return invalid_setting(
        "backup-to", "expected a folder or s3://BUCKET/PREFIX; an S3 server's URL belongs in s3-endpoint");
  } else if (const auto status = std::filesystem::status(settings.location, ignored);
             std::filesystem::exists(status) && !std::filesystem::is_directory(status)) {
    return invalid_setting("backup-to", settings.location + " is not a folder");
  }
  auto secret = read_backup_key(settings.key_file);
  if (!secret) {
    return std::unexpected(secret.error());
  }
  loaded.secret = *std::move(secret);
  return loaded;
}

}  // namespace

std::expected<S3Options, SettingError> load_s3_options(const RepositorySettings& settings) {
  const auto location = parse_s3_location(settings.location);
  if (!location) {
    return invalid_setting("backup-to", location.error());
  }
  const auto endpoint = parse_s3_endpoint(settings.s3_endpoint);
  if (!endpoint) {
    return invalid_setting("s3-endpoint", endpoint.error());
  }
  const auto region = parse_s3_region(settings.s3_region, *endpoint);
  if (!region) {
    return invalid_setting("s3-region", region.error());
  }
  const auto credentials = load_s3_credentials(settings.s3_credentials_file);
  if (!credentials) {
    return std::unexpected(credentials.error());
  }
  S3Options options{
      .location = *location, .endpoint = *endpoint, .region = *region, .credentials = *credentials};
  if (!settings.s3_ca_file.empty()) {
    const auto pem = base::read_text_file(settings.s3_ca_file);
    if (!pem || !pem->contains("-----BEGIN CERTIFICATE-----")) {
      return invalid_setting("s3-ca",
                             pem ? settings.s3_ca_file + " holds no certificate in PEM format" : pem.error());
    }
    options.trusted_cas_pem = *pem;
  }
  return options;
}

std::expected<std::string, SettingError> read_backup_key(const std::string& path) {
  constexpr std::size_t kMaxKeyFileBytes = std::size_t{1} << 20U;
  if (path.empty()) {
    return "";
  }
  const auto bytes = base::read_regular_file(path, kMaxKeyFileBytes);
  if (!bytes) {
    // The key is not read with read_text_file(), which would alter a binary key. That function is called here
    // only to obtain a message that says why the file cannot be read.
    const auto text = base::read_text_file(path);
    return invalid_setting("backup-key-file", text ? "cannot read " + path : text.error());
  }
  auto secret = secret_from_key_file(*bytes);
  if (!secret) {
    return invalid_setting("backup-key-file", path + ": " + secret.error().message);
  }
  return *std::move(secret);
}

RepositorySettings read_repository_settings(const SettingLookup& lookup) {
  return {.location = std::string(base::trimmed(lookup("backup-to"))),
          .key_file = lookup("backup-key-file"),
          .s3_endpoint = lookup("s3-endpoint"),
          .s3_region = lookup("s3-region"),
          .s3_credentials_file = lookup("s3-credentials-file"),
          .s3_ca_file = lookup("s3-ca")};
}

std::expected<void, SettingError> check_settings(const RepositorySettings& settings) {
  const auto loaded = load_settings(settings);
  return loaded ? SettingResult<void>() : std::unexpected(loaded.error());
}

bool is_repository_location(const std::string& location) {
  std::error_code ignored;
  return is_s3_location(location) || std::filesystem::is_directory(location, ignored);
}

Result<RepositoryAccess> prepare_access(const RepositorySettings& settings, outbound::Sender& sender) {
  auto loaded = load_settings(settings);
  if (!loaded) {
    // An error about the location quotes the location instead of naming the setting backup-to, because the
    // location may have come from a command-line argument.
    const auto& [key, message] = loaded.error();
    return fail((key == "backup-to" ? "cannot use " + settings.location : key) + ": " + message);
  }
  RepositoryAccess access{.secret = std::move(loaded->secret)};
  if (loaded->s3) {
    access.store = std::make_shared<S3Store>(*std::move(loaded->s3), sender);
    return access;
  }
  std::error_code ignored;
  std::string folder = std::filesystem::absolute(settings.location, ignored);
  while (folder.size() > 1 && folder.ends_with('/')) {
    folder.pop_back();
  }
  access.store = std::make_shared<FolderStore>(std::move(folder));
  return access;
}

}  // namespace parley::backup_repository

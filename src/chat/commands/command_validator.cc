// Implements check_well_formed() from chat/commands/command.h. The checks for each type of field are here.
// The checks that are specific to one command are in that command's validate() function.
#include "chat/commands/command_validator.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/commands/command.h"
#include "chat/commands/for_each_field.h"
#include "chat/model/account_names.h"
#include "chat/model/request_validation.h"

namespace parley::chat {
namespace {

constexpr std::size_t kMaxPasswordHashBytes = 256;
// The limit for the case-folded form of a room name or display name. It is generous, because folding can
// expand one character to 18.
constexpr std::size_t kMaxKeyBytes = 4'096;
// The size limit for each key of a push subscription. The API handler in src/service checks the keys' exact
// formats.
constexpr std::size_t kMaxPushKeyBytes = 128;

// Ids are positions, and must fit into SQLite's signed 64-bit integers.
bool is_id_or_none(IsId auto id) { return std::in_range<std::int64_t>(id.value()); }
bool is_id(IsId auto id) { return !id.is_none() && is_id_or_none(id); }

// Walks a command and all its nested fields. Runs the validate() function of each struct that has one, and
// the check() overload of each field whose type has one.
class FieldValidator : public CommandValidator {
 public:
  template <class T>
  void walk(const T& value) {
    if constexpr (IsOptional<T>) {
      if (value) {
        walk(*value);
      }
    } else if constexpr (IsStructList<T>) {
      for (const auto& element : value) {
        walk(element);
      }
    } else {
      if constexpr (requires { &T::validate; }) {
        value.validate(*this);
      }
      if constexpr (requires { check(value); }) {
        check(value);
      }
      if constexpr (HasFields<T>) {
        for_each_field(value, [&](int, const auto& field) { walk(field); });
      }
    }
  }

 private:
  void check(const RequestKey& key) { require(!key.id.is_none(), "the request id is missing"); }
  void check(const Principal& principal) {
    require(!principal.account.is_none(), "the principal's account id is missing");
  }
  void check(const SessionHash& session) { require(!session.is_none(), "the session is missing"); }
  void check(AccountId id) { require(is_id_or_none(id), "an account id is out of range"); }
  void check(MessageId id) { require(is_id_or_none(id), "a message id is out of range"); }
  void check(RoomId id) { require(is_id_or_none(id), "a room id is out of range"); }
  void check(FileId id) { require(is_id_or_none(id), "a file id is out of range"); }
  void check(TokenId id) { require(is_id_or_none(id), "a token id is out of range"); }
  void check(ReceiverId id) { require(is_id_or_none(id), "a hook id or subscription id is out of range"); }
  void check(StateFormat format) {
    require(format >= StateFormat::v3_files && format <= kNewestStateFormat,
            "this version does not support the requested state format");
  }
  void check(const FileMetadata& file) {
    require(!file.name.empty() && is_valid_text(file.name, base::kMaxFileNameBytes) &&
                is_valid_text(file.media_type, base::kMaxFileNameBytes),
            "the file's name or media type is invalid");
    require(file.preview_bytes <= base::kChunkBytes, "the file's preview is too large");
  }
  void check(const NormalizedName& name) {
    require(is_valid_text(name.shown, kMaxBytesPerChar * base::kMaxDisplayNameChars) &&
                is_valid_text(name.key, kMaxKeyBytes),
            "a room name or display name is too long or not UTF-8");
  }
  void check(PasswordVersion version) { require(is_id(version), "the password version is invalid"); }
  void check(const AccountRef& target) { require(is_valid_name(target.name), "the account name is invalid"); }
  void check(Registration registration) {
    require(registration >= Registration::open && registration <= Registration::closed,
            "the registration mode is unknown");
  }
  void check(Standing standing) {
    require(standing >= Standing::member && standing <= Standing::disabled, "the account status is unknown");
  }
  void check(const Origin& from) {
    for (const std::string* text : {&from.address, &from.network, &from.device}) {
      require(is_valid_text(*text, Origin::kMaxBytes), "a field of the origin is too long or not UTF-8");
    }
  }
  void check(const QuietHours& hours) {
    require(std::max(hours.start_minute, hours.end_minute) < QuietHours::kMinutesPerDay &&
                hours.start_minute != hours.end_minute,
            "the start or end of the quiet hours is invalid");
    require(is_valid_text(hours.time_zone, QuietHours::kMaxTimeZoneBytes),
            "the time zone is too long or not UTF-8");
  }
  void check(const RateLimit& limit) {
    require(std::max(limit.per_minute, limit.burst) <= kMaxRateLimit &&
                (limit.per_minute == 0 || limit.burst > 0),
            "a rate limit is out of range");
  }
  void check(const PushTarget& target) {
    require(!target.endpoint.empty() && is_valid_text(target.endpoint, kMaxUrlBytes) &&
                is_valid_text(target.app_url, kMaxAppUrlBytes),
            "a URL of the subscription is empty, too long or not UTF-8");
    require(std::max(target.public_key.size(), target.auth_secret.size()) <= kMaxPushKeyBytes &&
                is_valid_text(target.server_key, kMaxPushKeyBytes),
            "a key of the subscription is invalid");
    require(is_valid_text(target.time_zone, QuietHours::kMaxTimeZoneBytes),
            "the time zone is too long or not UTF-8");
  }
  void check(const std::vector<std::string>& mentioned_names) {
    require(
        mentioned_names.size() <= base::kMaxMentions && std::ranges::all_of(mentioned_names, is_valid_name),
        "the mentioned names are too many or invalid");
  }
  void check(IsList auto ids) {
    require(ids.size() <= base::kMaxIdsPerRequest, "a list of ids is too long");
    require(std::ranges::all_of(ids, [](auto id) { return is_id(id); }), "a list contains an invalid id");
    std::ranges::sort(ids);
    require(std::ranges::adjacent_find(ids) == ids.end(), "a list contains the same id twice");
  }
  void check(const std::vector<FileId>& ids) {
    require(ids.size() <= base::kMaxFilesPerMessage, "the message has too many files");
    if (!ids.empty()) {
      check<>(ids);
    }
  }
};

}  // namespace

bool is_valid_text(const std::string& text, std::size_t max_bytes) {
  return text.size() <= max_bytes && is_utf8(text);
}

void CommandValidator::require_password_hash(const std::string& hash) {
  require(!hash.empty() && hash.size() <= kMaxPasswordHashBytes, "the password hash is empty or too long");
}

void CommandValidator::require_line(const std::string& text) {
  require(is_valid_text(text, kMaxBytesPerChar * base::kMaxLineChars),
          "a name, label, topic or description is too long or not UTF-8");
}

void CommandValidator::require_import_key(const std::string& key) {
  require(!key.empty() && key.size() <= kMaxImportKeyBytes, "an import key is empty or too long");
}

void CommandValidator::require_unix_ms(std::uint64_t unix_ms) {
  constexpr std::uint64_t kStartOfYear10000_ms = 253'402'300'800'000;
  require(unix_ms < kStartOfYear10000_ms, "a time is out of range");
}

std::expected<void, std::string> check_well_formed(const Command& command) {
  FieldValidator validator;
  std::visit([&validator](const auto& c) { validator.walk(c); }, command);
  if (validator.problem() != nullptr) {
    return std::unexpected(validator.problem());
  }
  return {};
}

}  // namespace parley::chat

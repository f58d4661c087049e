// The functions on commands that need no state: validation, access to common fields, and the required format.
#include "chat/commands/command.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/limits.h"
#include "chat/commands/command_fields.h"
#include "chat/model/account_names.h"
#include "chat/model/request_validation.h"

namespace parley::chat {
namespace {

constexpr std::size_t kMaxPasswordHashBytes = 256;
constexpr std::size_t kMaxAddressBytes = 512;
constexpr std::size_t kMaxKeyBytes = 4'096;  // Case folding can expand one character to 18.
constexpr std::size_t kMaxBytesPerChar = 4;
constexpr std::array<std::uint32_t, 4> kNewestCommandByFormat = {13, 27, 32, 34};
static_assert(kNewestCommandByFormat.back() == kNewestCommand);

// Ids are positions, and must fit into SQLite's signed 64-bit integers.
bool is_id_or_none(IsId auto id) { return std::in_range<std::int64_t>(id.value()); }
bool is_id(IsId auto id) { return !id.is_none() && is_id_or_none(id); }
bool is_valid_text(const std::string& text, std::size_t max_bytes) {
  return text.size() <= max_bytes && is_utf8(text);
}

// Walks a command and all its nested fields, and runs the check() overload of each type that has one. Keeps
// the first problem that it finds.
class CommandValidator {
 public:
  template <class T>
  void validate(const T& value) {
    if constexpr (IsOptional<T>) {
      if (value) {
        validate(*value);
      }
    } else {
      if constexpr (requires { check(value); }) {
        check(value);
      }
      if constexpr (HasFields<T>) {
        for_each_field(value, [&](const auto& field) { validate(field); });
      }
    }
  }
  [[nodiscard]] const char* problem() const { return problem_; }

 private:
  void require(bool condition, const char* description) {
    problem_ = problem_ == nullptr && !condition ? description : problem_;
  }
  void require_password_hash(const std::string& hash) {
    require(!hash.empty() && hash.size() <= kMaxPasswordHashBytes, "a password hash of a wrong size");
  }
  void require_line(const std::string& text) {
    require(is_valid_text(text, kMaxBytesPerChar * base::kMaxLineChars), "a wrong line");
  }

  // Checks for field types. They apply to every command that has a field of the type.
  void check(const RequestKey& key) { require(!key.id.is_none(), "no request id"); }
  void check(const Principal& principal) {
    require(!principal.account.is_none(), "an authority without account");
  }
  void check(const SessionHash& session) { require(!session.is_none(), "no session"); }
  void check(AccountId id) { require(is_id_or_none(id), "an account that cannot be"); }
  void check(MessageId id) { require(is_id_or_none(id), "a message that cannot be"); }
  void check(RoomId id) { require(is_id_or_none(id), "a room that cannot be"); }
  void check(FileId id) { require(is_id_or_none(id), "a file that cannot be"); }
  void check(StateFormat format) {
    require(format >= StateFormat::files && format <= kNewestStateFormat,
            "a format that this version does not know");
  }
  void check(const FileMetadata& file) {
    require(!file.name.empty() && is_valid_text(file.name, base::kMaxFileNameBytes) &&
                is_valid_text(file.media_type, base::kMaxFileNameBytes),
            "a wrong name or type of a file");
    require(file.preview_bytes <= base::kChunkBytes, "a large preview");
  }
  void check(const NormalizedName& name) {
    require(is_valid_text(name.shown, kMaxBytesPerChar * base::kMaxDisplayNameChars) &&
                is_valid_text(name.key, kMaxKeyBytes),
            "a wrong name");
  }
  void check(PasswordVersion version) { require(is_id(version), "no password version"); }
  void check(const AccountRef& target) { require(is_valid_name(target.name), "no name"); }
  void check(Registration registration) {
    require(registration >= Registration::open && registration <= Registration::closed, "no registration");
  }
  void check(Standing standing) {
    require(standing >= Standing::member && standing <= Standing::disabled, "no standing");
  }
  void check(const Origin& from) {
    for (const std::string* text : {&from.address, &from.network, &from.device}) {
      require(is_valid_text(*text, Origin::kMaxBytes), "a wrong origin");
    }
  }
  void check(IsList auto ids) {
    require(!ids.empty() && ids.size() <= base::kMaxIdsPerRequest, "a set of no ids, or too many");
    require(std::ranges::all_of(ids, [](auto id) { return is_id(id); }), "an id that is none");
    std::ranges::sort(ids);
    require(std::ranges::adjacent_find(ids) == ids.end(), "an id twice");
  }
  void check(const std::vector<FileId>& ids) {
    require(ids.size() <= base::kMaxFilesPerMessage, "too many files");
    if (!ids.empty()) {
      check<>(ids);
    }
  }

  // Additional checks for individual commands.
  void check(const CreateAccount& c) {
    require(is_valid_name(c.name), "an account without name");
    require(c.origin || !c.invitation, "an invitation without origin");
    require_password_hash(c.password_hash);
  }
  void check(const LogIn& c) { require(!c.account.is_none(), "a log-in without account"); }
  void check(const ChangePassword& c) { require_password_hash(c.new_password_hash); }
  void check(const ResetPassword& c) { require_password_hash(c.new_password_hash); }
  void check(const SendMessage& c) {
    require(c.room.is_none() ? is_valid_name(c.recipient) : c.recipient.empty(), "no recipient, or two");
    require((!c.body.empty() || !c.files.empty()) && is_valid_text(c.body, base::kMaxBodyBytes),
            "a body of a wrong size, or no UTF-8");
  }
  void check(const AnnounceNode& c) {
    require(!c.node.is_none() && !c.incarnation.is_none(), "a node without id or incarnation");
    require(
        std::max({c.peer_address.size(), c.client_address.size(), c.http_address.size()}) <= kMaxAddressBytes,
        "a long address");
  }
  void check(const MakeLink& c) {
    require(c.uses >= 1 && c.uses <= base::kMaxLinkUses && c.days >= 1 && c.days <= base::kMaxLinkDays,
            "a link beyond the limits");
  }
  void check(const CreateRoom& c) {
    require(!c.name.key.empty(), "a room without name");
    require_line(c.topic);
  }
  void check(const UpdateRoom& c) {
    require(!c.name || !c.name->key.empty(), "a room without name");
    require_line(c.topic.value_or(""));
  }
  void check(const ChangeMembers& c) {
    require(c.change >= MemberChange::add && c.change <= MemberChange::make_member, "no change");
    require(c.accounts.size() <= base::kMaxMembersPerChange, "too many members at once");
  }
  void check(const ChangeMessage& c) {
    require(c.change >= MessageChange::edit && c.change <= MessageChange::unpin, "no change");
    const bool is_edit = c.change == MessageChange::edit;
    const bool has_text = is_edit || c.change == MessageChange::react || c.change == MessageChange::unreact;
    require(c.text.empty() != has_text &&
                is_valid_text(c.text, is_edit ? base::kMaxBodyBytes : base::kMaxEmojiBytes),
            "a wrong text");
  }
  void check(const SetProfile& c) { require_line(c.about.value_or("")); }
  void check(const SetFileLimits& c) {
    require(c.file_bytes <= base::kMaxFileBytes &&
                std::in_range<std::int64_t>(std::max(c.account_bytes, c.cluster_bytes).value_or(0)),
            "a limit that cannot be");
  }
  void check(const RaiseFormat& c) {
    require(c.format >= StateFormat::fourth, "a format before this command");
  }
  void check(const DeleteAccountFiles& c) {
    require(c.file.is_none() || !c.includes_sent, "both one file and all files");
  }

  const char* problem_ = nullptr;
};

// Returns the command's field of type `Part` or std::optional<Part>, or nullptr if the command has no such
// value.
template <class Part>
const Part* find_field(const Command& command) {
  const Part* found = nullptr;
  const auto match_field = [&found]<class T>(const T& field) {
    if constexpr (Is<T, Part>) {
      found = &field;
    } else if constexpr (Is<T, std::optional<Part>>) {
      found = field ? &*field : nullptr;
    }
  };
  std::visit([&match_field](const auto& c) { for_each_field(c, match_field); }, command);
  return found;
}

}  // namespace

std::expected<void, std::string> check_well_formed(const Command& command) {
  CommandValidator validator;
  std::visit([&validator](const auto& c) { validator.validate(c); }, command);
  if (validator.problem() != nullptr) {
    return std::unexpected(validator.problem());
  }
  return {};
}

const RequestKey* request_key(const Command& command) { return find_field<RequestKey>(command); }
const Principal* principal_of(const Command& command) { return find_field<Principal>(command); }
const Origin* origin(const Command& command) { return find_field<Origin>(command); }

StateFormat required_format(const Command& command) {
  if (const auto* const send = std::get_if<SendMessage>(&command)) {
    return send->format();
  }
  if (const auto* const raise = std::get_if<RaiseFormat>(&command)) {
    return raise->format;
  }
  const auto command_format = static_cast<StateFormat>(
      1 + std::ranges::count_if(kNewestCommandByFormat,
                                [&command](std::uint32_t newest) { return newest <= command.index(); }));
  const Origin* const from = origin(command);
  return from == nullptr ? command_format
                         : std::max(command_format, from->format.value_or(StateFormat::teams));
}

std::uint32_t newest_command_of(StateFormat format) {
  return kNewestCommandByFormat.at(std::to_underlying(format) - 1U);
}

}  // namespace parley::chat

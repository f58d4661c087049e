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
constexpr std::size_t kCharBytes = 4;
constexpr std::array<std::uint32_t, 4> kNewestCommandByFormat = {13, 27, 32, 34};
static_assert(kNewestCommandByFormat.back() == kNewestCommand);

// Ids are positions, and must fit into SQLite's signed 64-bit integers.
bool is_id_or_none(IsId auto id) { return std::in_range<std::int64_t>(id.value()); }
bool is_id(IsId auto id) { return !id.is_none() && is_id_or_none(id); }
bool is_text(const std::string& text, std::size_t max_bytes) {
  return text.size() <= max_bytes && is_utf8(text);
}

// Walks a command and all its nested fields, and runs the check() overload of each type that has one. Keeps
// the first problem that it finds.
class FormCheck {
 public:
  template <class T>
  void look_at(const T& value) {
    if constexpr (IsOptional<T>) {
      if (value) {
        look_at(*value);
      }
    } else {
      if constexpr (requires { check(value); }) {
        check(value);
      }
      if constexpr (HasFields<T>) {
        for_each_field(value, [&](const auto& field) { look_at(field); });
      }
    }
  }
  [[nodiscard]] const char* flaw() const { return flaw_; }

 private:
  void need(bool holds, const char* flaw) { flaw_ = flaw_ == nullptr && !holds ? flaw : flaw_; }
  void need_hash(const std::string& hash) {
    need(!hash.empty() && hash.size() <= kMaxPasswordHashBytes, "a password hash of a wrong size");
  }
  void need_line(const std::string& text) {
    need(is_text(text, kCharBytes * base::kMaxLineChars), "a wrong line");
  }

  // Checks for field types. They apply to every command that has a field of the type.
  void check(const RequestKey& key) { need(!key.id.is_none(), "no request id"); }
  void check(const Authority& who) { need(!who.account.is_none(), "an authority without account"); }
  void check(const SessionHash& session) { need(!session.is_none(), "no session"); }
  void check(AccountId id) { need(is_id_or_none(id), "an account that cannot be"); }
  void check(MessageId id) { need(is_id_or_none(id), "a message that cannot be"); }
  void check(RoomId id) { need(is_id_or_none(id), "a room that cannot be"); }
  void check(FileId id) { need(is_id_or_none(id), "a file that cannot be"); }
  void check(StateFormat format) {
    need(format >= StateFormat::files && format <= kNewestStateFormat,
         "a format that this version does not know");
  }
  void check(const FileLabel& file) {
    need(!file.name.empty() && is_text(file.name, base::kMaxFileNameBytes) &&
             is_text(file.media_type, base::kMaxFileNameBytes),
         "a wrong name or type of a file");
    need(file.preview_bytes <= base::kChunkBytes, "a large preview");
  }
  void check(const FoldedName& name) {
    need(is_text(name.shown, kCharBytes * base::kMaxShownNameChars) && is_text(name.key, kMaxKeyBytes),
         "a wrong name");
  }
  void check(PasswordVersion version) { need(is_id(version), "no password version"); }
  void check(const Whom& whom) { need(is_name(whom.name), "no name"); }
  void check(Registration way) {
    need(way >= Registration::open && way <= Registration::closed, "no registration");
  }
  void check(Standing standing) {
    need(standing >= Standing::member && standing <= Standing::disabled, "no standing");
  }
  void check(const Origin& from) {
    for (const std::string* text : {&from.address, &from.network, &from.device}) {
      need(is_text(*text, Origin::kMaxBytes), "a wrong origin");
    }
  }
  void check(IsList auto ids) {
    need(!ids.empty() && ids.size() <= base::kMaxIdsPerRequest, "a set of no ids, or too many");
    need(std::ranges::all_of(ids, [](auto id) { return is_id(id); }), "an id that is none");
    std::ranges::sort(ids);
    need(std::ranges::adjacent_find(ids) == ids.end(), "an id twice");
  }
  void check(const std::vector<FileId>& ids) {
    need(ids.size() <= base::kMaxFilesPerMessage, "too many files");
    if (!ids.empty()) {
      check<>(ids);
    }
  }

  // Additional checks for individual commands.
  void check(const CreateAccount& c) {
    need(is_name(c.name), "an account without name");
    need(c.origin || !c.invitation, "an invitation without origin");
    need_hash(c.password_hash);
  }
  void check(const LogIn& c) { need(!c.account.is_none(), "a log-in without account"); }
  void check(const ChangePassword& c) { need_hash(c.new_password_hash); }
  void check(const ResetPassword& c) { need_hash(c.new_password_hash); }
  void check(const SendMessage& c) {
    need(c.room.is_none() ? is_name(c.recipient) : c.recipient.empty(), "no recipient, or two");
    need((!c.body.empty() || !c.files.empty()) && is_text(c.body, base::kMaxBodyBytes),
         "a body of a wrong size, or no UTF-8");
  }
  void check(const AnnounceNode& c) {
    need(!c.node.is_none() && !c.incarnation.is_none(), "a node without id or incarnation");
    need(
        std::max({c.peer_address.size(), c.client_address.size(), c.http_address.size()}) <= kMaxAddressBytes,
        "a long address");
  }
  void check(const MakeLink& c) {
    need(c.uses >= 1 && c.uses <= base::kMaxLinkUses && c.days >= 1 && c.days <= base::kMaxLinkDays,
         "a link beyond the limits");
  }
  void check(const CreateRoom& c) {
    need(!c.name.key.empty(), "a room without name");
    need_line(c.topic);
  }
  void check(const UpdateRoom& c) {
    need(!c.name || !c.name->key.empty(), "a room without name");
    need_line(c.topic.value_or(""));
  }
  void check(const ChangeMembers& c) {
    need(c.change >= MemberChange::add && c.change <= MemberChange::make_member, "no change");
    need(c.accounts.size() <= base::kMaxMembersPerChange, "too many members at once");
  }
  void check(const ChangeMessage& c) {
    need(c.change >= MessageChange::edit && c.change <= MessageChange::unpin, "no change");
    const bool is_edit = c.change == MessageChange::edit;
    const bool has_text = is_edit || c.change == MessageChange::react || c.change == MessageChange::unreact;
    need(c.text.empty() != has_text && is_text(c.text, is_edit ? base::kMaxBodyBytes : base::kMaxEmojiBytes),
         "a wrong text");
  }
  void check(const SetProfile& c) { need_line(c.about.value_or("")); }
  void check(const SetFileLimits& c) {
    need(c.file_bytes <= base::kMaxFileBytes &&
             std::in_range<std::int64_t>(std::max(c.account_bytes, c.cluster_bytes).value_or(0)),
         "a limit that cannot be");
  }
  void check(const RaiseFormat& c) { need(c.format >= StateFormat::fourth, "a format before this command"); }
  void check(const DeleteAccountFiles& c) {
    need(c.file.is_none() || !c.includes_sent, "both one file and all files");
  }

  const char* flaw_ = nullptr;
};

// Returns the command's field of type `Part` or std::optional<Part>, or nullptr if the command has no such
// value.
template <class Part>
const Part* part_of(const Command& command) {
  const Part* found = nullptr;
  const auto look = [&found]<class T>(const T& field) {
    if constexpr (Is<T, Part>) {
      found = &field;
    } else if constexpr (Is<T, std::optional<Part>>) {
      found = field ? &*field : nullptr;
    }
  };
  std::visit([&look](const auto& c) { for_each_field(c, look); }, command);
  return found;
}

}  // namespace

std::expected<void, std::string> well_formed(const Command& command) {
  FormCheck form;
  std::visit([&form](const auto& c) { form.look_at(c); }, command);
  if (form.flaw() != nullptr) {
    return std::unexpected(form.flaw());
  }
  return {};
}

const RequestKey* request_key(const Command& command) { return part_of<RequestKey>(command); }
const Authority* authority(const Command& command) { return part_of<Authority>(command); }
const Origin* origin(const Command& command) { return part_of<Origin>(command); }

StateFormat format_of(const Command& command) {
  if (const auto* const send = std::get_if<SendMessage>(&command)) {
    return send->format();
  }
  if (const auto* const raise = std::get_if<RaiseFormat>(&command)) {
    return raise->format;
  }
  const auto own = static_cast<StateFormat>(
      1 + std::ranges::count_if(kNewestCommandByFormat,
                                [&command](std::uint32_t newest) { return newest <= command.index(); }));
  const Origin* const from = origin(command);
  return from == nullptr ? own : std::max(own, from->format.value_or(StateFormat::teams));
}

std::uint32_t newest_command_of(StateFormat format) {
  return kNewestCommandByFormat.at(std::to_underlying(format) - 1U);
}

}  // namespace parley::chat

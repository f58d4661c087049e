// Lists the fields of each command and nested struct. Serialization, validation and the request digest all
// iterate over these lists. The order must match command.proto, in which a list's first field has number 1,
// its second has number 2, and so on. Private to chat.
#pragma once

#include <concepts>
#include <optional>
#include <tuple>
#include <type_traits>
#include <vector>

#include "chat/commands/command.h"

namespace parley::chat {

template <class T, class Wanted>
concept Is = std::same_as<std::remove_cvref_t<T>, Wanted>;

auto fields(Is<RequestKey> auto& c) { return std::tie(c.id, c.content_digest); }
auto fields(Is<Principal> auto& c) { return std::tie(c.account, c.session); }
auto fields(Is<Origin> auto& c) { return std::tie(c.address, c.network, c.device, c.format); }
auto fields(Is<AccountRef> auto& c) { return std::tie(c.name, c.id); }
auto fields(Is<CreateAccount> auto& c) {
  return std::tie(c.request, c.name, c.password_hash, c.session, c.origin, c.invitation);
}
auto fields(Is<LogIn> auto& c) {
  return std::tie(c.request, c.account, c.checked_version, c.session, c.origin);
}
auto fields(Is<LogOut> auto& c) { return std::tie(c.request, c.principal, c.origin); }
auto fields(Is<ChangePassword> auto& c) {
  return std::tie(c.request, c.principal, c.checked_version, c.new_password_hash, c.origin);
}
auto fields(Is<DeleteAccount> auto& c) {
  return std::tie(c.request, c.principal, c.checked_version, c.origin);
}
auto fields(Is<SendMessage> auto& c) {
  return std::tie(c.request, c.principal, c.recipient, c.recipient_id, c.body, c.room, c.reply_to, c.files);
}
auto fields(Is<MarkRead> auto& c) { return std::tie(c.request, c.principal, c.message_ids); }
auto fields(Is<DeleteMessages> auto& c) { return std::tie(c.request, c.principal, c.message_ids); }
auto fields(Is<Sweep> auto&) { return std::tie(); }
auto fields(Is<Tick> auto&) { return std::tie(); }
auto fields(Is<AnnounceNode> auto& c) {
  return std::tie(c.node, c.incarnation, c.peer_address, c.client_address, c.http_address);
}
auto fields(Is<RenewSession> auto& c) { return std::tie(c.principal); }
auto fields(Is<CompareStates> auto&) { return std::tie(); }
auto fields(Is<WrongPassword> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.name, c.account, c.is_for_deletion);
}
auto fields(Is<ResetPassword> auto& c) { return std::tie(c.request, c.origin, c.link, c.new_password_hash); }
auto fields(Is<EndSessions> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.target, c.session);
}
auto fields(Is<SetRegistration> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.registration);
}
auto fields(Is<MakeLink> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.hash, c.reset_account, c.uses, c.days);
}
auto fields(Is<RevokeLink> auto& c) { return std::tie(c.request, c.principal, c.origin, c.link); }
auto fields(Is<SetStanding> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.target, c.standing);
}
auto fields(Is<NormalizedName> auto& c) { return std::tie(c.shown, c.key); }
auto fields(Is<CreateRoom> auto& c) {
  return std::tie(c.request, c.principal, c.name, c.topic, c.by_invitation, c.hides_past);
}
auto fields(Is<UpdateRoom> auto& c) {
  return std::tie(c.request, c.principal, c.room, c.name, c.topic, c.by_invitation, c.archived);
}
auto fields(Is<JoinOrLeave> auto& c) { return std::tie(c.request, c.principal, c.room, c.joins); }
auto fields(Is<ChangeMembers> auto& c) {
  return std::tie(c.request, c.principal, c.room, c.change, c.accounts);
}
auto fields(Is<SetMemberState> auto& c) {
  return std::tie(c.request, c.principal, c.room, c.read_up_to, c.muted);
}
auto fields(Is<ChangeMessage> auto& c) {
  return std::tie(c.request, c.principal, c.message, c.change, c.text);
}
auto fields(Is<SetProfile> auto& c) { return std::tie(c.request, c.principal, c.display_name, c.about); }
auto fields(Is<FileMetadata> auto& c) {
  return std::tie(c.name, c.media_type, c.size_bytes, c.width, c.height, c.preview_bytes);
}
auto fields(Is<CreateFile> auto& c) { return std::tie(c.request, c.principal, c.metadata); }
auto fields(Is<NoteChunk> auto& c) {
  return std::tie(c.principal, c.file, c.number, c.size_bytes, c.hash, c.is_stored);
}
auto fields(Is<DeleteFile> auto& c) { return std::tie(c.request, c.principal, c.file); }
auto fields(Is<SetPicture> auto& c) { return std::tie(c.request, c.principal, c.room, c.file); }
auto fields(Is<SetFileLimits> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.file_bytes, c.account_bytes, c.cluster_bytes);
}
auto fields(Is<RaiseFormat> auto& c) { return std::tie(c.format); }
auto fields(Is<DeleteAccountFiles> auto& c) {
  return std::tie(c.request, c.principal, c.origin, c.owner, c.file, c.includes_sent);
}

// Concepts that classify the field types other than strings and numbers.
template <class T>
concept HasFields = requires(T& value) { fields(value); };
template <class T>
concept IsOptional = Is<T, std::optional<typename T::value_type>>;
template <class T>
concept IsList = Is<T, std::vector<typename T::value_type>>;
template <class T>
concept IsId = requires { typename T::rep; };
template <class T>
concept IsBytes = requires(T value) { value.bytes.data(); };

void for_each_field(HasFields auto& value, auto visit) {
  std::apply([&visit](auto&... field) { (visit(field), ...); }, fields(value));
}

}  // namespace parley::chat

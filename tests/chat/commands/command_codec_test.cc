// Tests the encoding of commands in the log, and the digests of their content.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <random>
#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "chat/commands/command.h"
#include "chat/commands/request_digest.h"
#include "chat/model/account_names.h"
#include "chat/model/request_validation.h"
#include "chat/model/session_token.h"
#include "parley/internal/v1/command.pb.h"
#include "tests/chat/logins/sql_workload.h"

namespace parley::chat {
namespace {

RequestKey some_key() {
  RequestKey key{.content_digest = 7};
  key.id.bytes.fill(1);
  return key;
}
SessionHash some_session() {
  SessionHash session;
  session.bytes.fill(2);
  return session;
}

std::vector<Command> samples_of_format_5(const RequestKey& key, const Principal& principal,
                                         const Origin& from) {
  return {
      SendMessage{key, principal, {}, {}, "body", RoomId(4), {}, {}, MessageId(3), true},
      SendMessage{key,
                  principal,
                  {},
                  {},
                  "body",
                  RoomId(4),
                  {},
                  {},
                  {},
                  false,
                  Mentions{{"bob.", "cy"}, false, true, {AccountId(9)}}},
      ChangeMessage{key, principal, MessageId(3), MessageChange::edit, "text", Mentions{}},
      MakeLink{key, principal, from, hash_link_code("b"), {}, 2, 3, {RoomId(4)}},
      MarkActivityRead{key, principal, {MessageId(3)}, MessageId(7)},
      MarkUnread{key, principal, MessageId(3)},
      FollowThread{key, principal, MessageId(3), true},
      MarkThreadRead{key, principal, MessageId(3), MessageId(7)},
      SaveMessage{key, principal, MessageId(3), true},
      SetConversationPreference{key, principal, RoomId(4), NotificationLevel::unspecified, true},
      SetQuietHours{key, principal, QuietHours{1'320, 420, "Europe/Berlin"}},
      OpenGroup{key, principal, {AccountId(9), AccountId(2)}},
      SetDefaultRoom{key, {}, from, RoomId(4), true},
      SetChatName{key, principal, from, "Acme"},
  };
}

std::vector<Command> samples_of_format_7(const RequestKey& key, const Principal& principal,
                                         const Origin& from) {
  const AccountId bot(9);
  const HookId hook(8);
  const LinkHash secret{{3}};
  return {
      CreateBot{key, principal, from, "ci-bot", "about", true},
      UpdateBot{key, {}, from, bot, "", false},
      DeleteBot{key, principal, from, bot},
      SetBotRoom{key, principal, from, bot, RoomId(4), true},
      SetBotToken{key, principal, from, bot, TokenId(7), some_session(), "label"},
      CreateHook{key, principal, from, HookKind::command, bot, RoomId(4), "go", "about", "url", false,
                 secret},
      CreateHook{key, principal, from, HookKind::outgoing, bot, {}, "", "", "url", true, secret},
      UpdateHook{key, principal, from, hook, "about", "url", false, secret},
      DeleteHook{key, principal, from, hook},
      PostHookMessage{key, hook, secret, 6, "body", Mentions{{"bob"}}, MessageId(3), true},
      SubscribePush{key, principal, {"endpoint", "\xff", "\xfe", "key", "app", "zone", true}},
      UnsubscribePush{key, principal},
      EndReceiver{key, hook, Position(3)},
      SetPushEnabled{key, principal, from, true},
      SetRateLimits{key, principal, from, RateLimit{}, RateLimit{2, 3}},
  };
}

std::vector<Command> samples_of_format_8() {
  const AccountId ann(5);
  const ImportedDetails details{"thread",       true,           "quoted",   9, {{"old", 8}}, true, true, ann,
                                {AccountId(6)}, {{"x", {ann}}}, {FileId(7)}};
  return {
      StartImport{},
      ImportAccount{"key", 1, ann, "a-bot", {"A", "a"}, "about", true, true},
      LockForImport{"key", 1, Position(2), {}, {"A", "a"}, "topic", true, true, true},
      LockForImport{.key = "key", .accounts = {ann}},
      ImportMessage{"key", 1, RoomId(2), "previous", RoomId(3), ann, 4, "body", details},
      ImportMembers{RoomId(3), {{ann, true, MessageId(4)}}},
      UnlockAfterImport{RoomId(3)},
      ImportFile{ann, {"name", "type", 3}},
      ImportChunk{FileId(6), ChunkNumber(2), 9, {{1, 2}}, true},
      ImportPicture{RoomId(3), FileId(6)},
  };
}

std::vector<Command> samples_of_format_9(const RequestKey& key, const Principal& principal,
                                         const Origin& from) {
  std::vector<Command> samples = testing::login_samples();
  samples.insert(
      samples.end(),
      {RenameAccount{key, principal, from, {"bob", AccountId(9)}, "rob"},
       EraseAccount{key, {}, from, {"bob"}, true}, DeleteRoom{key, principal, from, RoomId(4)},
       SetRetention{key, principal, from, {}, 0}, SetRetention{key, {}, from, RoomId(4), std::nullopt}});
  return samples;
}

std::vector<Command> sample_commands() {
  const RequestKey key = some_key();
  const Principal principal{.account = AccountId(5), .session = some_session()};
  const Origin from{"2001:db8::1", "2001:db8::", "curl"};
  std::vector<Command> samples = {
      CreateAccount{.request = key, .name = "ada", .password_hash = "h", .session = some_session()},
      LogIn{.request = key,
            .account = AccountId(5),
            .checked_version = PasswordVersion(2),
            .session = some_session()},
      LogOut{.request = key, .principal = principal},
      ChangePassword{.request = key,
                     .principal = principal,
                     .checked_version = PasswordVersion(1),
                     .new_password_hash = "n"},
      DeleteAccount{.request = key, .principal = principal, .checked_version = PasswordVersion(3)},
      SendMessage{.request = key,
                  .principal = principal,
                  .recipient = "bob",
                  .recipient_id = AccountId(9),
                  .body = "\xc3\xa4"},
      MarkRead{.request = key, .principal = principal, .message_ids = {MessageId(3), MessageId(1)}},
      DeleteMessages{.request = key, .principal = principal, .message_ids = {MessageId(3)}},
      Sweep{},
      Tick{},
      AnnounceNode{.node = base::NodeId(1),
                   .incarnation = base::Incarnation(~std::uint64_t{0}),
                   .peer_address = "a",
                   .client_address = "b",
                   .http_address = "c"},
      RenewSession{.principal = principal},
      CompareStates{},
      WrongPassword{key, {}, from, LoginNameKey(7), AccountId(5)},
      ResetPassword{key, from, hash_link_code("a"), "n"},
      EndSessions{key, principal, from, AccountRef{"bob", AccountId(9)}, SessionId(0)},
      SetRegistration{key, {}, from, Registration::closed},
      MakeLink{key, principal, from, hash_link_code("b"), AccountRef{"bob"}, 2, 3},
      RevokeLink{key, principal, from, LinkId(8)},
      SetStanding{key, principal, from, {"bob", AccountId(9)}, Standing::disabled},
      CreateRoom{key, principal, {"Küche", "küche"}, "topic", true, false},
      UpdateRoom{key, principal, RoomId(4), {}, "", false, true},
      JoinOrLeave{key, principal, RoomId(4), true},
      ChangeMembers{key, principal, RoomId(4), MemberChange::remove, {AccountId(9), AccountId(2)}},
      SetMemberState{key, principal, RoomId(4), MessageId(), true},
      ChangeMessage{key, principal, MessageId(3), MessageChange::react, "👍"},
      SetProfile{key, principal, NormalizedName{}, "about"},
      SendMessage{key, principal, {}, {}, "body", RoomId(4), MessageId(3)},
      CreateFile{key, principal, {"a.png", "image/png", 9, 8, 7, 6}},
      NoteChunk{principal, FileId(6), ChunkNumber(2), 9, {{1, 2}}, true},
      DeleteFile{key, principal, FileId(6)},
      SetPicture{key, principal, RoomId(4), FileId(6)},
      SetFileLimits{key, {}, from, 0, {}, 7},
      SendMessage{key, principal, "bob", {}, "", {}, {}, {FileId(7), FileId(6)}},
      LogOut{key, principal, Origin{.format = StateFormat::v3_files}},
      RaiseFormat{StateFormat::v4_rule_changes},
      DeleteAccountFiles{key, principal, from, {"bob", AccountId(9)}, FileId(6), false},
      DeleteAccountFiles{key, {}, from, {"bob"}, {}, true},
      LogOut{key, principal, Origin{.format = StateFormat::v4_rule_changes}},
  };
  std::ranges::move(samples_of_format_5(key, principal, from), std::back_inserter(samples));
  samples.emplace_back(WriteRecord{key, "name", "value", Position(3)});
  std::ranges::move(samples_of_format_7(key, principal, from), std::back_inserter(samples));
  std::ranges::move(samples_of_format_8(), std::back_inserter(samples));
  std::ranges::move(samples_of_format_9(key, principal, from), std::back_inserter(samples));
  return samples;
}

TEST(Codec, RoundTripsEveryCommand) {
  for (const Command& command : sample_commands()) {
    const auto decoded = decode_command(encode(command));
    ASSERT_TRUE(decoded.has_value()) << decoded.error();
    EXPECT_EQ(*decoded, command) << command.index();
  }
}

// Compares the encoded bytes with fixed checksums. The round-trip test is not enough. It would still pass if
// two fields were swapped in both the encoder and the decoder, although that would change the meaning of
// existing logs.
TEST(Codec, EncodingsAndDigestsNeverChange) {
  // The concatenated encodings and digests of the sample commands, for each state format. Formats 1 and 2
  // share the key StateFormat::v2_rooms.
  std::map<StateFormat, std::string> bytes;
  for (const Command& command : sample_commands()) {
    bytes[std::max(required_format(command), StateFormat::v2_rooms)] +=
        encode(command) + std::to_string(content_digest(command));
  }
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v2_rooms]), 1418005679U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v3_files]), 3906621885U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v4_rule_changes]), 2805011704U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v5_activity]), 4285764627U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v6_cluster_records]), 1690178315U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v7_integrations]), 3416976210U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v8_imports]), 1996667646U);
  EXPECT_EQ(base::crc32c(bytes[StateFormat::v9_logins_and_erasure]), 1661906870U);
}

TEST(Codec, RejectsUnknownFieldsAndInvalidBytes) {
  internal::v1::Command command;
  ASSERT_TRUE(command.ParseFromString(encode(sample_commands()[5])));
  auto* inner = command.mutable_send_message();
  inner->GetReflection()->MutableUnknownFields(inner)->AddVarint(99, 1);
  EXPECT_FALSE(decode_command(command.SerializeAsString()).has_value()) << "a field of a newer format";
  EXPECT_FALSE(decode_command("").has_value());
  EXPECT_FALSE(decode_command(std::string(2'000'000, '\0')).has_value());
}

TEST(Codec, RejectsMalformedCommands) {
  const auto wrong = [](const Command& command) { return !check_well_formed(command).has_value(); };
  auto send = std::get<SendMessage>(sample_commands()[5]);
  send.body = "\xff";
  EXPECT_TRUE(wrong(send));
  send.body = std::string(base::kMaxBodyBytes + 1, 'x');
  EXPECT_TRUE(wrong(send));
  auto mark = std::get<MarkRead>(sample_commands()[6]);
  mark.message_ids = {MessageId(1), MessageId(2), MessageId(1)};
  EXPECT_TRUE(wrong(mark));
  mark.message_ids.clear();
  EXPECT_TRUE(wrong(mark));
  auto create = std::get<CreateAccount>(sample_commands()[0]);
  create.name = "Ada";
  EXPECT_TRUE(wrong(create));
  auto log_out = std::get<LogOut>(sample_commands()[2]);
  log_out.request.id = {};
  EXPECT_TRUE(wrong(log_out));
  EXPECT_DEATH((void)encode(log_out), "request id");
  EXPECT_TRUE(wrong(RenewSession{.principal = {.account = AccountId(5), .session = {}}}));
}

TEST(Codec, RejectsMalformedCommandsOfFormat5) {
  const auto send = std::get<SendMessage>(sample_commands()[5]);
  const RequestKey key = send.request;
  const Principal principal = send.principal;
  for (const Command& command : std::vector<Command>{
           ChangeMessage{key, principal, MessageId(3), MessageChange::edit, "text", Mentions{{"Bob"}}},
           ChangeMessage{key, principal, MessageId(3), MessageChange::edit, "text",
                         Mentions{std::vector<std::string>(base::kMaxMentions + 1, "bob")}},
           MakeLink{key, principal, {}, {}, AccountRef{"bob"}, 1, 1, {RoomId(4)}},
           SetConversationPreference{key, principal, RoomId(4), NotificationLevel{4}},
           SetQuietHours{key, principal, QuietHours{5, 5}},
           SetQuietHours{key, principal, QuietHours{5, QuietHours::kMinutesPerDay}},
           OpenGroup{key, principal, {AccountId(9)}},
           OpenGroup{key, principal, {AccountId(9), AccountId(9)}},
       }) {
    EXPECT_FALSE(check_well_formed(command)) << command.index();
  }
}

TEST(Codec, RejectsMalformedCommandsOfFormat7) {
  const RequestKey key = some_key();
  const Principal principal{.account = AccountId(5), .session = some_session()};
  const AccountId bot(9);
  const std::string long_url(kMaxUrlBytes + 1, 'u');
  for (const Command& command : std::vector<Command>{
           CreateBot{key, {}, {}, "ann"},
           CreateBot{key, {}, {}, "Ci-bot"},
           SetBotToken{key, {}, {}, bot},
           SetBotToken{key, {}, {}, bot, TokenId(~std::uint64_t{0})},
           SetBotToken{key, {}, {}, bot, TokenId(7), {}, "\xff"},
           CreateHook{key, {}, {}, HookKind{4}, bot, {}, "", "", "url"},
           CreateHook{key, {}, {}, HookKind::incoming, bot},
           CreateHook{key, {}, {}, HookKind::incoming, bot, RoomId(4), "", "", "url"},
           CreateHook{key, {}, {}, HookKind::outgoing, bot},
           CreateHook{key, {}, {}, HookKind::outgoing, bot, {}, "", "", long_url},
           CreateHook{key, {}, {}, HookKind::outgoing, bot, {}, "go", "", "url"},
           CreateHook{key, {}, {}, HookKind::command, bot, {}, "/go", "", "url"},
           CreateHook{key, {}, {}, HookKind::command, bot, {}, "go", "", "url", true},
           UpdateHook{key, {}, {}, HookId(8), {}, ""},
           DeleteHook{key, {}, {}, HookId(~std::uint64_t{0})},
           PostHookMessage{key, HookId(8)},
           PostHookMessage{key, HookId(8), {}, 0, "body", {}, {}, true},
           SubscribePush{key, principal},
           SubscribePush{key, principal, {long_url}},
           SetRateLimits{key, {}, {}, RateLimit{1, 0}},
           SetRateLimits{key, {}, {}, {}, RateLimit{kMaxRateLimit + 1, 1}},
       }) {
    EXPECT_FALSE(check_well_formed(command)) << command.index();
  }
}

TEST(Codec, RejectsMalformedCommandsOfFormat8) {
  for (const Command& command : std::vector<Command>{
           ImportMessage{.key = "key", .sent_at_unix_ms = UINT64_MAX, .body = "body"},
           ImportMessage{.key = "key", .body = "body", .details = ImportedDetails{.reactions = {{""}}}},
           LockForImport{.key = "key"},
       }) {
    EXPECT_FALSE(check_well_formed(command)) << command.index();
  }
}

// Corrupted input must either be rejected, or decode to a well-formed command that survives a round trip.
TEST(Codec, MutatedBytesAreRejectedOrRoundTrip) {
  std::mt19937_64 random(11);
  std::size_t decoded = 0;
  for (const Command& command : sample_commands()) {
    const std::string good = encode(command);
    for (int round = 0; round < 2'000; ++round) {
      std::string bytes = good;
      for (std::uint64_t i = 0; i <= random() % 3 && !bytes.empty(); ++i) {
        const std::size_t at = random() % bytes.size();
        switch (random() % 3) {
          case 0:
            bytes[at] = static_cast<char>(random());
            break;
          case 1:
            bytes.erase(at, 1 + random() % 4);
            break;
          default:
            bytes.insert(at, 1, static_cast<char>(random()));
        }
      }
      if (const auto again = decode_command(bytes)) {
        ++decoded;
        EXPECT_EQ(*decode_command(encode(*again)), *again);
      }
    }
  }
  EXPECT_GT(decoded, 500U) << "some mutated commands still decode";
}

TEST(Digests, DependOnlyOnTheRequestContent) {
  auto commands = sample_commands();
  std::vector<std::uint64_t> digests;
  for (const Command& command : commands) {
    digests.push_back(content_digest(command));
    EXPECT_EQ(digests.back() == 0, request_key(command) == nullptr);
  }
  auto send = std::get<SendMessage>(commands[5]);
  send.request.id.bytes.fill(9);
  send.principal = {.account = AccountId(77), .session = {}};
  EXPECT_EQ(content_digest(send), digests[5]) << "the digest ignores the request id and the principal";
  send.recipient_id = {};
  EXPECT_NE(content_digest(send), digests[5]);
  auto change = std::get<ChangePassword>(commands[3]);
  change.new_password_hash = "another";
  change.checked_version = {};
  EXPECT_EQ(content_digest(change), digests[3]) << "the digest ignores passwords";
  auto create = std::get<CreateAccount>(commands[0]);
  create.password_hash = "another";
  create.session = {};
  EXPECT_EQ(content_digest(create), digests[0]);
  auto mark = std::get<MarkRead>(commands[6]);
  auto erase = std::get<DeleteMessages>(commands[7]);
  erase.message_ids = mark.message_ids;
  EXPECT_NE(content_digest(erase), digests[6]) << "a different command type has a different digest";
  // Moving a character from one field to the next changes the digest, because field lengths are included.
  SendMessage a{.recipient = "ab", .body = "c"};
  SendMessage b{.recipient = "a", .body = "bc"};
  EXPECT_NE(content_digest(a), content_digest(b));
  // The digest is part of the state format, because a retry must have the same digest in every release.
  EXPECT_EQ(content_digest(SendMessage{.recipient = "bob", .body = "hello"}), 17804294475531145047U);
}

}  // namespace
}  // namespace parley::chat

// The API test case for team features: rooms, profiles, edits, search and files. Each write that has a
// request id is sent twice, as after a lost reply, and must return the same result both times.
#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <map>
#include <memory>

#include "client/request_id_generator.h"
#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"

namespace parley::testing {
namespace {

class TeamScenario {
 public:
  TeamScenario(const CaseContext& context, const std::string& prefix)
      : context_(context),
        ann_(context, prefix + "team.ann"),
        bob_(context, prefix + "team.bob"),
        placeholders_{{"$prefix", prefix}} {}

  void set_up_room() {
    PARLEY_ASSERT_OK(ann_.sign_up());
    PARLEY_ASSERT_OK(bob_.sign_up());
    placeholders_["$bob"] = std::to_string(bob_.id());
    call_and_expect(bob_, "SetProfile", R"(display_name: "Björn $prefix" about: "Sales")");
    placeholders_["$room"] =
        call_and_expect(ann_, "CreateRoom", R"(name: "Küche $prefix" by_invitation: true)");
    call_and_expect(bob_, "CreateRoom", R"(name: "#KÜCHE $prefix")", "ROOM_NAME_TAKEN");
    call_and_expect(bob_, "JoinRoom", "room_id: $room", "ROOM_NOT_FOUND");
    call_and_expect(bob_, "ListMembers", "room_id: $room", "ROOM_NOT_FOUND");
    call_and_expect(ann_, "ChangeMembers", "room_id: $room change: MEMBER_CHANGE_ADD account_ids: $bob");
    placeholders_["$first"] =
        call_and_expect(ann_, "SendMessage", R"(room_id: $room body: "lunch at one, @$prefixteam.bob?")");
    placeholders_["$reply"] =
        call_and_expect(bob_, "SendMessage", R"(room_id: $room body: "gladly" reply_to: $first)");
  }
  void use_room() {
    call_and_expect(ann_, "FindPeople", R"(query: "BJORN$prefix")", "account_id: $bob .*Sales");
    call_and_expect(ann_, "GetProfiles", "account_ids: $bob", "Björn");
    call_and_expect(bob_, "ListRooms", "joined_only: true",
                    "member_count: 2 .* unread_count: 1 mention_count: 1 .*gladly");
    call_and_expect(bob_, "EditMessage", R"(message_id: $first body: "no")", "NOT_AUTHOR");
    call_and_expect(ann_, "EditMessage", R"(message_id: $first body: "lunch at two")");
    call_and_expect(bob_, "React", R"(message_id: $first emoji: "👍")");
    call_and_expect(bob_, "PinMessage", "message_id: $first");
    call_and_expect(bob_, "MarkRoomRead", "room_id: $room");
    call_and_expect(bob_, "MuteRoom", "room_id: $room muted: true");
  }
  void check_history_and_archive() {
    call_and_expect(bob_, "GetMessage", "message_id: $first",
                    "at two.* edited_at .*👍. count: 1 .* mine: true .*at one.* read_by_count: 1");
    call_and_expect(bob_, "GetRoom", R"(name: "küche $prefix")",
                    "muted: true read_up_to: $reply last_message");
    call_and_expect(bob_, "ListMessages", "conversation_id: $room pinned_only: true newest_first: true",
                    "^messages . id: $first ");
    call_and_expect(bob_, "ListMessages", "conversation_id: $room beyond_id: $first",
                    "^messages . id: $reply .* reply_to .*at two");
    call_and_expect(bob_, "SearchMessages", R"(query: "two lunch")",
                    "^hits . message . id: $first .* after .*gladly");
    call_and_expect(bob_, "ListMessages", "", "^as_of");
    call_and_expect(bob_, "RetractMessage", "message_id: $reply");
    call_and_expect(bob_, "UpdateRoom", "room_id: $room archived: true", "NOT_OWNER");
    call_and_expect(ann_, "ChangeMembers",
                    "room_id: $room change: MEMBER_CHANGE_MAKE_OWNER account_ids: $bob");
    call_and_expect(bob_, "UpdateRoom",
                    R"(room_id: $room name: "Old $prefix" by_invitation: false archived: true)");
    call_and_expect(ann_, "LeaveRoom", "room_id: $room");
  }
  void upload() {
    call_and_expect(ann_, "CreateFile", R"(name: "a" size_bytes: 25000001)", "FILE_TOO_LARGE");
    placeholders_["$file"] =
        call_and_expect(ann_, "CreateFile", R"(name: "plans/Küche.PNG" size_bytes: 5 preview_bytes: 2)");
    call_and_expect(bob_, "WriteFile", R"(file_id: $file data: "whole")", "FILE_NOT_FOUND");
    call_and_expect(ann_, "WriteFile", R"(file_id: $file data: "hole" offset_bytes: 1)", "INVALID_CHUNK");
    call_and_expect(ann_, "WriteFile", R"(file_id: $file data: "whole")");
    call_and_expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)",
                    "FILE_INCOMPLETE");
  }
  void share() {
    call_and_expect(ann_, "GetFile", "file_id: $file", "name: .Küche.PNG.*image/png.* 2 . written_bytes: 5");
    call_and_expect(ann_, "WriteFile", R"(file_id: $file data: "pv" preview: true)");
    call_and_expect(bob_, "ReadFile", "file_id: $file", "FILE_NOT_FOUND");
    call_and_expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: [$file, $file])",
                    "INVALID_VALUE");
    call_and_expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)");
    call_and_expect(bob_, "ReadFile", "file_id: $file offset_bytes: 1", "data: .hole. ");
    call_and_expect(bob_, "ReadFile", "file_id: $file preview: true", "data: .pv. ");
    call_and_expect(bob_, "ReadFile", "file_id: $file offset_bytes: 18446744073709551615", "^as_of");
    call_and_expect(bob_, "SearchMessages", R"(query: "kuche.png")", "files . id: $file ");
    call_and_expect(ann_, "SetPicture", "file_id: $file");
    call_and_expect(bob_, "FindPeople", R"(query: "$prefixteam.ann")", "picture_id: $file");
    call_and_expect(ann_, "ListUploads", "", "^files . id: $file ");
    call_and_expect(ann_, "GetFileLimits", "", "account_used_bytes: 4096 ");
    call_and_expect(bob_, "SetFileLimits", "file_bytes: 1", "NOT_ADMIN");
    call_and_expect(ann_, "DeleteFile", "file_id: $file");
    call_and_expect(bob_, "ListFiles", R"(peer: "$prefixteam.ann")", "files . id: $file gone: true");
  }
  void check_archived_room() {
    call_and_expect(bob_, "SendMessage", R"(room_id: $room body: "anybody?")", "ROOM_ARCHIVED");
    call_and_expect(ann_, "ListMessages", "conversation_id: $room", "NOT_IN_ROOM");
    call_and_expect(ann_, "ListMembers", "room_id: $room",
                    "^members . profile . account_id: $bob .* owner: true . as_of");
    call_and_expect(ann_, "JoinRoom", "room_id: $room");
    call_and_expect(ann_, "GetMessage", "message_id: $reply",
                    "message deleted.*Old $prefix.* retracted: true");
  }

 private:
  using Message = google::protobuf::Message;

  static std::unique_ptr<Message> new_message(const std::string& name) {
    const auto* const type = v1::Room::descriptor()->file()->FindMessageTypeByName(name);
    return std::unique_ptr<Message>(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  }
  // Replaces each placeholder in `text`, such as "$room", with its value.
  [[nodiscard]] std::string substitute(std::string text) const {
    for (const auto& [placeholder, value] : placeholders_) {
      while (text.contains(placeholder)) {
        text.replace(text.find(placeholder), placeholder.size(), value);
      }
    }
    return text;
  }
  // Calls `method` as `user`. `fields` is the request in protobuf's text format. The regular expression
  // `expected` must match the response in text format, or the error's reason if the call fails. Returns the
  // position of a write, or an empty string for a read and for WriteFile.
  std::string call_and_expect(const TestUser& user, const std::string& method, const std::string& fields,
                              const std::string& expected = "position: ") {
    const auto request = new_message(method + "Request");
    const auto response = new_message(method + "Response");
    const auto* const position =
        method == "WriteFile" ? nullptr : response->GetDescriptor()->FindFieldByName("position");
    const std::string id = position != nullptr ? fmt::format(R"( request_id: "{}")", ids_.generate()) : "";
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(substitute(fields) + id, request.get()))
        << fields;
    const auto call_once = [&] {
      google::protobuf::TextFormat::Printer printer;
      printer.SetSingleLineMode(true);
      printer.SetUseUtf8StringEscaping(true);
      std::string text;
      const auto done = context_.api->call(method, user.token(), *request, *response);
      printer.PrintToString(*response, &text);
      return done ? text : done.error().reason;
    };
    const std::string first = call_once();
    EXPECT_THAT(first, ::testing::ContainsRegex(substitute(expected))) << method;
    if (position == nullptr) {
      return {};
    }
    EXPECT_EQ(call_once(), first) << method;
    return std::to_string(response->GetReflection()->GetUInt64(*response, position));
  }

  const CaseContext& context_;
  TestUser ann_;
  TestUser bob_;
  std::map<std::string, std::string> placeholders_;
  client::RequestIdGenerator ids_{client::RequestIdGenerator::Clock()};
};

}  // namespace

Case team_case(const CaseContext& context, const std::string& prefix) {
  const auto team = std::make_shared<TeamScenario>(context, prefix);
  return {"Team",
          {{"move in", [team] { team->set_up_room(); }},
           {"talk", [team] { team->use_room(); }},
           {"look back and upload",
            [team] {
              team->check_history_and_archive();
              team->upload();
            }},
           {"share and move out", [team] {
              team->share();
              team->check_archived_room();
            }}}};
}

}  // namespace parley::testing

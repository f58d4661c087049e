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

class Team {
 public:
  Team(const World& world, const std::string& prefix)
      : world_(world),
        ann_(world, prefix + "team.ann"),
        bob_(world, prefix + "team.bob"),
        words_{{"$prefix", prefix}} {}

  void move_in() {
    PARLEY_ASSERT_OK(ann_.sign_up());
    PARLEY_ASSERT_OK(bob_.sign_up());
    words_["$bob"] = std::to_string(bob_.id());
    ask(bob_, "SetProfile", R"(display_name: "Björn $prefix" about: "Sales")");
    words_["$room"] = ask(ann_, "CreateRoom", R"(name: "Küche $prefix" by_invitation: true)");
    ask(bob_, "CreateRoom", R"(name: "#KÜCHE $prefix")", "ROOM_NAME_TAKEN");
    ask(bob_, "JoinRoom", "room_id: $room", "ROOM_NOT_FOUND");
    ask(bob_, "ListMembers", "room_id: $room", "ROOM_NOT_FOUND");
    ask(ann_, "ChangeMembers", "room_id: $room change: MEMBER_CHANGE_ADD account_ids: $bob");
    words_["$first"] = ask(ann_, "SendMessage", R"(room_id: $room body: "lunch at one, @$prefixteam.bob?")");
    words_["$reply"] = ask(bob_, "SendMessage", R"(room_id: $room body: "gladly" reply_to: $first)");
  }
  void talk() {
    ask(ann_, "FindPeople", R"(query: "BJORN$prefix")", "account_id: $bob .*Sales");
    ask(ann_, "GetProfiles", "account_ids: $bob", "Björn");
    ask(bob_, "ListRooms", "joined_only: true",
        "member_count: 2 .* unread_count: 1 mention_count: 1 .*gladly");
    ask(bob_, "EditMessage", R"(message_id: $first body: "no")", "NOT_AUTHOR");
    ask(ann_, "EditMessage", R"(message_id: $first body: "lunch at two")");
    ask(bob_, "React", R"(message_id: $first emoji: "👍")");
    ask(bob_, "PinMessage", "message_id: $first");
    ask(bob_, "MarkRoomRead", "room_id: $room");
    ask(bob_, "MuteRoom", "room_id: $room muted: true");
  }
  void look_back() {
    ask(bob_, "GetMessage", "message_id: $first",
        "at two.* edited_at .*👍. count: 1 .* mine: true .*at one.* read_by_count: 1");
    ask(bob_, "GetRoom", R"(name: "küche $prefix")", "muted: true read_up_to: $reply last_message");
    ask(bob_, "ListMessages", "conversation_id: $room pinned_only: true newest_first: true",
        "^messages . id: $first ");
    ask(bob_, "ListMessages", "conversation_id: $room beyond_id: $first",
        "^messages . id: $reply .* reply_to .*at two");
    ask(bob_, "SearchMessages", R"(query: "two lunch")", "^hits . message . id: $first .* after .*gladly");
    ask(bob_, "ListMessages", "", "^as_of");
    ask(bob_, "RetractMessage", "message_id: $reply");
    ask(bob_, "UpdateRoom", "room_id: $room archived: true", "NOT_OWNER");
    ask(ann_, "ChangeMembers", "room_id: $room change: MEMBER_CHANGE_MAKE_OWNER account_ids: $bob");
    ask(bob_, "UpdateRoom", R"(room_id: $room name: "Old $prefix" by_invitation: false archived: true)");
    ask(ann_, "LeaveRoom", "room_id: $room");
  }
  void upload() {
    ask(ann_, "CreateFile", R"(name: "a" size_bytes: 25000001)", "FILE_TOO_LARGE");
    words_["$file"] = ask(ann_, "CreateFile", R"(name: "plans/Küche.PNG" size_bytes: 5 preview_bytes: 2)");
    ask(bob_, "WriteFile", R"(file_id: $file data: "whole")", "FILE_NOT_FOUND");
    ask(ann_, "WriteFile", R"(file_id: $file data: "hole" offset_bytes: 1)", "INVALID_CHUNK");
    ask(ann_, "WriteFile", R"(file_id: $file data: "whole")");
    ask(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)", "FILE_INCOMPLETE");
  }
  void share() {
    ask(ann_, "GetFile", "file_id: $file", "name: .Küche.PNG.*image/png.* 2 . written_bytes: 5");
    ask(ann_, "WriteFile", R"(file_id: $file data: "pv" preview: true)");
    ask(bob_, "ReadFile", "file_id: $file", "FILE_NOT_FOUND");
    ask(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: [$file, $file])", "INVALID_VALUE");
    ask(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)");
    ask(bob_, "ReadFile", "file_id: $file offset_bytes: 1", "data: .hole. ");
    ask(bob_, "ReadFile", "file_id: $file preview: true", "data: .pv. ");
    ask(bob_, "ReadFile", "file_id: $file offset_bytes: 18446744073709551615", "^as_of");
    ask(bob_, "SearchMessages", R"(query: "kuche.png")", "files . id: $file ");
    ask(ann_, "SetPicture", "file_id: $file");
    ask(bob_, "FindPeople", R"(query: "$prefixteam.ann")", "picture_id: $file");
    ask(ann_, "ListUploads", "", "^files . id: $file ");
    ask(ann_, "GetFileLimits", "", "account_used_bytes: 4096 ");
    ask(bob_, "SetFileLimits", "file_bytes: 1", "NOT_ADMIN");
    ask(ann_, "DeleteFile", "file_id: $file");
    ask(bob_, "ListFiles", R"(peer: "$prefixteam.ann")", "files . id: $file gone: true");
  }
  void move_out() {
    ask(bob_, "SendMessage", R"(room_id: $room body: "anybody?")", "ROOM_ARCHIVED");
    ask(ann_, "ListMessages", "conversation_id: $room", "NOT_IN_ROOM");
    ask(ann_, "ListMembers", "room_id: $room",
        "^members . profile . account_id: $bob .* owner: true . as_of");
    ask(ann_, "JoinRoom", "room_id: $room");
    ask(ann_, "GetMessage", "message_id: $reply", "message deleted.*Old $prefix.* retracted: true");
  }

 private:
  using Message = google::protobuf::Message;

  static std::unique_ptr<Message> make(const std::string& name) {
    const auto* const type = v1::Room::descriptor()->file()->FindMessageTypeByName(name);
    return std::unique_ptr<Message>(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  }
  // Replaces each placeholder in `text`, such as "$room", with its value.
  [[nodiscard]] std::string filled(std::string text) const {
    for (const auto& [word, value] : words_) {
      while (text.contains(word)) {
        text.replace(text.find(word), word.size(), value);
      }
    }
    return text;
  }
  // Calls `method` as `user`. `fields` is the request in protobuf's text format. The regular expression
  // `expected` must match the response in text format, or the error's reason if the call fails. Returns the
  // position of a write, or an empty string for a read and for WriteFile.
  std::string ask(const Person& who, const std::string& method, const std::string& fields,
                  const std::string& expected = "position: ") {
    const auto request = make(method + "Request");
    const auto response = make(method + "Response");
    const auto* const position =
        method == "WriteFile" ? nullptr : response->GetDescriptor()->FindFieldByName("position");
    const std::string id = position != nullptr ? fmt::format(R"( request_id: "{}")", ids_.make()) : "";
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(filled(fields) + id, request.get())) << fields;
    const auto answer = [&] {
      google::protobuf::TextFormat::Printer printer;
      printer.SetSingleLineMode(true);
      printer.SetUseUtf8StringEscaping(true);
      std::string text;
      const auto done = world_.api->call(method, who.token(), *request, *response);
      printer.PrintToString(*response, &text);
      return done ? text : done.error().reason;
    };
    const std::string first = answer();
    EXPECT_THAT(first, ::testing::ContainsRegex(filled(expected))) << method;
    if (position == nullptr) {
      return {};
    }
    EXPECT_EQ(answer(), first) << method;
    return std::to_string(response->GetReflection()->GetUInt64(*response, position));
  }

  const World& world_;
  Person ann_;
  Person bob_;
  std::map<std::string, std::string> words_;
  client::RequestIds ids_{client::RequestIds::Clock()};
};

}  // namespace

Case team_case(const World& world, const std::string& prefix) {
  const auto team = std::make_shared<Team>(world, prefix);
  return {"Team",
          {{"move in", [team] { team->move_in(); }},
           {"talk", [team] { team->talk(); }},
           {"look back and upload",
            [team] {
              team->look_back();
              team->upload();
            }},
           {"share and move out", [team] {
              team->share();
              team->move_out();
            }}}};
}

}  // namespace parley::testing

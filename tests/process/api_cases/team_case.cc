// The API test case for team features: rooms, profiles, edits, search and files.
#include <memory>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"
#include "tests/process/api_cases/scripted_calls.h"

namespace parley::testing {
namespace {

class TeamScenario {
 public:
  TeamScenario(const CaseContext& context, const std::string& prefix)
      : ann_(context, prefix + "team.ann"), bob_(context, prefix + "team.bob"), calls_(context, prefix) {}

  void set_up_room() {
    PARLEY_ASSERT_OK(ann_.sign_up());
    PARLEY_ASSERT_OK(bob_.sign_up());
    calls_.define("$bob", std::to_string(bob_.id()));
    calls_.expect(bob_, "SetProfile", R"(display_name: "Björn $prefix" about: "Sales")");
    calls_.define("$room", calls_.expect(ann_, "CreateRoom", R"(name: "Küche $prefix" by_invitation: true)"));
    calls_.expect(bob_, "CreateRoom", R"(name: "#KÜCHE $prefix")", "ROOM_NAME_TAKEN");
    calls_.expect(bob_, "JoinRoom", "room_id: $room", "ROOM_NOT_FOUND");
    calls_.expect(bob_, "ListMembers", "room_id: $room", "ROOM_NOT_FOUND");
    calls_.expect(ann_, "ChangeMembers", "room_id: $room change: MEMBER_CHANGE_ADD account_ids: $bob");
    calls_.define("$first", calls_.expect(ann_, "SendMessage",
                                          R"(room_id: $room body: "lunch at one, @$prefixteam.bob?")"));
    calls_.define("$reply",
                  calls_.expect(bob_, "SendMessage", R"(room_id: $room body: "gladly" reply_to: $first)"));
  }
  void use_room() {
    calls_.expect(ann_, "FindPeople", R"(query: "BJORN$prefix")", "account_id: $bob .*Sales");
    calls_.expect(ann_, "GetProfiles", "account_ids: $bob", "Björn");
    calls_.expect(bob_, "ListRooms", "joined_only: true",
                  "member_count: 2 .* unread_count: 1 mention_count: 1 .*gladly");
    calls_.expect(bob_, "EditMessage", R"(message_id: $first body: "no")", "NOT_AUTHOR");
    calls_.expect(ann_, "EditMessage", R"(message_id: $first body: "lunch at two")");
    calls_.expect(bob_, "React", R"(message_id: $first emoji: "👍")");
    calls_.expect(bob_, "PinMessage", "message_id: $first");
    calls_.expect(bob_, "MarkRoomRead", "room_id: $room");
    calls_.expect(bob_, "MuteRoom", "room_id: $room muted: true");
  }
  void check_history_and_archive() {
    calls_.expect(bob_, "GetMessage", "message_id: $first",
                  "at two.* edited_at .*👍. count: 1 .* mine: true .*at one.* read_by_count: 1");
    calls_.expect(bob_, "GetRoom", R"(name: "küche $prefix")", "muted: true read_up_to: $reply last_message");
    calls_.expect(bob_, "ListMessages", "conversation_id: $room pinned_only: true newest_first: true",
                  "^messages . id: $first ");
    calls_.expect(bob_, "ListMessages", "conversation_id: $room beyond_id: $first",
                  "^messages . id: $reply .* reply_to .*at two");
    calls_.expect(bob_, "SearchMessages", R"(query: "two lunch")",
                  "^hits . message . id: $first .* after .*gladly");
    calls_.expect(bob_, "ListMessages", "", "^as_of");
    calls_.expect(bob_, "RetractMessage", "message_id: $reply");
    calls_.expect(bob_, "UpdateRoom", "room_id: $room archived: true", "NOT_OWNER");
    calls_.expect(ann_, "ChangeMembers", "room_id: $room change: MEMBER_CHANGE_MAKE_OWNER account_ids: $bob");
    calls_.expect(bob_, "UpdateRoom",
                  R"(room_id: $room name: "Old $prefix" by_invitation: false archived: true)");
    calls_.expect(ann_, "LeaveRoom", "room_id: $room");
  }
  void upload() {
    calls_.expect(ann_, "CreateFile", R"(name: "a" size_bytes: 25000001)", "FILE_TOO_LARGE");
    calls_.define("$file", calls_.expect(ann_, "CreateFile",
                                         R"(name: "plans/Küche.PNG" size_bytes: 5 preview_bytes: 2)"));
    calls_.expect(bob_, "WriteFile", R"(file_id: $file data: "whole")", "FILE_NOT_FOUND");
    calls_.expect(ann_, "WriteFile", R"(file_id: $file data: "hole" offset_bytes: 1)", "INVALID_CHUNK");
    calls_.expect(ann_, "WriteFile", R"(file_id: $file data: "whole")");
    calls_.expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)", "FILE_INCOMPLETE");
  }
  void share() {
    calls_.expect(ann_, "GetFile", "file_id: $file", "name: .Küche.PNG.*image/png.* 2 . written_bytes: 5");
    calls_.expect(ann_, "WriteFile", R"(file_id: $file data: "pv" preview: true)");
    calls_.expect(bob_, "ReadFile", "file_id: $file", "FILE_NOT_FOUND");
    calls_.expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: [$file, $file])",
                  "INVALID_VALUE");
    calls_.expect(ann_, "SendMessage", R"(recipient: "$prefixteam.bob" file_ids: $file)");
    calls_.expect(bob_, "ReadFile", "file_id: $file offset_bytes: 1", "data: .hole. ");
    calls_.expect(bob_, "ReadFile", "file_id: $file preview: true", "data: .pv. ");
    calls_.expect(bob_, "ReadFile", "file_id: $file offset_bytes: 18446744073709551615", "^as_of");
    calls_.expect(bob_, "SearchMessages", R"(query: "kuche.png")", "files . id: $file ");
    calls_.expect(ann_, "SetPicture", "file_id: $file");
    calls_.expect(bob_, "FindPeople", R"(query: "$prefixteam.ann")", "picture_id: $file");
    calls_.expect(ann_, "ListUploads", "", "^files . id: $file ");
    calls_.expect(ann_, "GetFileLimits", "", "account_used_bytes: 4096 ");
    calls_.expect(bob_, "SetFileLimits", "file_bytes: 1", "NOT_ADMIN");
    calls_.expect(ann_, "DeleteFile", "file_id: $file");
    calls_.expect(bob_, "ListFiles", R"(peer: "$prefixteam.ann")", "files . id: $file gone: true");
  }
  void check_archived_room() {
    calls_.expect(bob_, "SendMessage", R"(room_id: $room body: "anybody?")", "ROOM_ARCHIVED");
    calls_.expect(ann_, "ListMessages", "conversation_id: $room", "NOT_IN_ROOM");
    calls_.expect(ann_, "ListMembers", "room_id: $room",
                  "^members . profile . account_id: $bob .* owner: true . as_of");
    calls_.expect(ann_, "JoinRoom", "room_id: $room");
    calls_.expect(ann_, "GetMessage", "message_id: $reply", "message deleted.*Old $prefix.* retracted: true");
  }

 private:
  TestUser ann_;
  TestUser bob_;
  ScriptedCalls calls_;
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

// The API test cases for activity, threads, saved messages, preferences, groups and room previews.
#include <memory>
#include <utility>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"
#include "tests/process/api_cases/scripted_calls.h"

namespace parley::testing {
namespace {

// Three accounts, of which ann and bob are in a public room. In the text of a request passed to `calls`, the
// placeholders "$ann", "$bob", "$cat" and "$room" stand for the ids of the accounts and of the room. The
// placeholder "$prefix" stands for `prefix`, with which each account name begins, so "@$prefixbob" mentions
// bob.
struct SmallTeam {
  SmallTeam(const CaseContext& context, const std::string& prefix)
      : ann(context, prefix + "ann"),
        bob(context, prefix + "bob"),
        cat(context, prefix + "cat"),
        calls(context, prefix) {}

  void set_up() {
    for (const auto& [placeholder, user] : {std::pair("$ann", &ann), {"$bob", &bob}, {"$cat", &cat}}) {
      PARLEY_ASSERT_OK(user->sign_up());
      calls.define(placeholder, std::to_string(user->id()));
    }
    calls.define("$room", calls.expect(ann, "CreateRoom", R"(name: "$prefixroom")"));
    calls.define("$joined", calls.expect(bob, "JoinRoom", "room_id: $room"));
  }

  // Sends a message to the room, and defines `placeholder` as its id.
  void post(const std::string& placeholder, const TestUser& sender, const std::string& fields) {
    calls.define(placeholder, calls.expect(sender, "SendMessage", "room_id: $room " + fields));
  }

  TestUser ann;
  TestUser bob;
  TestUser cat;
  ScriptedCalls calls;
};

void create_activity_items(SmallTeam& team) {
  team.set_up();
  team.post("$question", team.bob, R"(body: "who has the key?")");
  team.post("$answer", team.ann, R"(body: "I do" reply_to: $question)");
  team.post("$mention", team.ann, R"(body: "@$prefixcat/@$prefixbob: lunch?")");
  team.post("$code", team.ann, R"(body: "``@$prefixbob`` is code")");
  team.post("$all", team.ann, R"(body: "@all the door is open")");
}

void read_and_change_activity_items(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(bob, "ListActivity", "",
               "^items . kind: ACTIVITY_KIND_ALL message . id: $all .*KIND_MENTION message . id: $mention "
               ".*KIND_REPLY message . id: $answer .* unread_count: 3 as_of");
  calls.expect(cat, "ListActivity", "", "^as_of");
  calls.expect(bob, "MarkRoomRead", "room_id: $room");
  calls.expect(bob, "MarkActivityRead", "message_ids: $mention");
  calls.expect(bob, "GetRoom", "room_id: $room", "read_up_to: $all last_message .* activity_count: 2 ");
  calls.define("$edit", calls.expect(ann, "EditMessage", R"(message_id: $code body: "@$prefixbob is back")"));
  calls.expect(ann, "RetractMessage", "message_id: $all");
}

void mark_activity_read_and_unread(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(bob, "ListActivity", "unread_only: true",
               "^items . kind: ACTIVITY_KIND_MENTION message . id: $code .* order_id: $edit .* id: $answer "
               ".* unread_count: 2 as_of");
  calls.expect(bob, "MarkActivityRead", "up_to: $edit");
  calls.expect(bob, "ListActivity", "unread_only: true", "^as_of");
  calls.expect(cat, "MarkUnread", "message_id: $mention", "MESSAGE_NOT_FOUND");
  calls.expect(bob, "MarkUnread", "message_id: $mention");
  calls.expect(bob, "GetRoom", "room_id: $room", "unread_count: 3 mention_count: 2 .* activity_count: 1 ");
}

void start_thread(SmallTeam& team) {
  team.set_up();
  team.post("$root", team.ann, R"(body: "release notes")");
  team.post("$shared", team.bob, R"(body: "done" thread_id: $root also_to_room: true)");
  team.post("$inner", team.bob, R"(body: "one typo" thread_id: $shared)");
  team.calls.expect(team.bob, "SendMessage", R"(room_id: $room body: "lost" thread_id: $joined)",
                    "MESSAGE_NOT_FOUND");
}

void read_thread(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(ann, "GetThread", "thread_id: $root",
               "thread . reply_count: 2 participant_ids: $bob last_reply_id: $inner .* following: true");
  calls.expect(ann, "ListMessages", "thread_id: $root",
               "^messages . id: $shared .* id: $inner .* thread_id: $root thread_only: true");
  // A client without support for threads sees the reply "$inner" as a quote of the thread's first message.
  calls.expect(ann, "ListMessages", "conversation_id: $room newest_first: true",
               "^messages . id: $inner [^}]*}[^}]* reply_to . message_id: $root ");
  calls.expect(ann, "ListMessages", "conversation_id: $room newest_first: true hide_thread_replies: true",
               "^messages . id: $shared ");
  calls.expect(ann, "GetRoom", "room_id: $room", "unread_count: 2 ");
  calls.expect(ann, "GetRoom", "room_id: $room hide_thread_replies: true", "unread_count: 1 ");
  calls.expect(ann, "ListActivity", "",
               "KIND_THREAD message . id: $root .* unread: true .* unread_replies: 2 ");
  calls.expect(cat, "FollowThread", "thread_id: $root", "MESSAGE_NOT_FOUND");
  calls.expect(ann, "MarkThreadRead", "thread_id: $root up_to: $inner");
  calls.expect(bob, "FollowThread", "thread_id: $root remove: true");
}

void reply_after_unfollowing(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(ann, "ListActivity", "unread_only: true", "^as_of");
  team.post("$thanks", ann, R"(body: "thanks" thread_id: $root)");
  calls.expect(bob, "ListActivity", "", "^as_of");
  calls.expect(bob, "FollowThread", "thread_id: $root");
  calls.expect(bob, "GetThread", "thread_id: $root",
               "reply_count: 3 .* following: true read_up_to: $thanks ");
  calls.expect(bob, "ListActivity", "", "^items . kind: ACTIVITY_KIND_THREAD message . id: $root ");
  calls.expect(bob, "ListActivity", "unread_only: true", "^as_of");
}

void reply_in_direct_thread(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.define("$direct", calls.expect(ann, "SendMessage", R"(recipient: "$prefixbob" body: "a question")"));
  calls.define("$aside", calls.expect(bob, "SendMessage",
                                      R"(recipient: "$prefixann" body: "an answer" thread_id: $direct)"));
  calls.expect(ann, "ListMessages", R"(peer: "$prefixbob" newest_first: true hide_thread_replies: true)",
               "^messages . id: $direct ");
  calls.expect(ann, "ListMessages", "unread_only: true only_thread_replies: true",
               "^messages . id: $aside .* thread_only: true");
  calls.expect(ann, "ListMessages", "only_thread_replies: true hide_thread_replies: true", "INVALID_VALUE");
  calls.expect(ann, "GetUnreadCounts", "", "total: 1 ");
}

void set_preferences(SmallTeam& team) {
  team.set_up();
  team.post("$first", team.ann, R"(body: "the address")");
  auto& [ann, bob, cat, calls] = team;
  calls.expect(bob, "SaveMessage", "message_id: $first");
  calls.expect(cat, "SaveMessage", "message_id: $first", "MESSAGE_NOT_FOUND");
  calls.expect(bob, "SetConversationPreference", "conversation_id: $room level: NOTIFICATION_LEVEL_NOTHING");
  calls.expect(bob, "SetConversationPreference", "conversation_id: $room favorite: true");
  calls.expect(cat, "SetConversationPreference", "conversation_id: $room favorite: true",
               "CONVERSATION_NOT_FOUND");
  calls.expect(bob, "SetQuietHours",
               R"(quiet_hours { start_minute: 1320 end_minute: 420 time_zone: "UTC" })");
  calls.expect(ann, "UpdateRoom", R"(room_id: $room name: "$prefixrenamed")");
  calls.define("$group", calls.expect(ann, "OpenGroup", "account_ids: [$cat, $bob]"));
}

void read_preferences_and_use_group(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(
      bob, "GetPreferences", "",
      "start_minute: 1320 .* conversation_id: $room level: NOTIFICATION_LEVEL_NOTHING favorite: true "
      ". saved_message_ids: $first ");
  calls.expect(bob, "ListSavedMessages", "", "^messages . id: $first ");
  calls.expect(cat, "OpenGroup", "account_ids: [$ann, $bob]", "room_id: $group ");
  calls.expect(cat, "GetRoom", "room_id: $group", "member_count: 3 .* group: true group_account_ids: $ann ");
  calls.expect(ann, "UpdateRoom", R"(room_id: $group name: "ours")", "NOT_OWNER");
  calls.expect(cat, "SendMessage", R"(room_id: $group body: "hello, both")");
}

void look_into_renamed_room(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.expect(cat, "GetRoom", R"(name: "$prefixroom")", "ROOM_NOT_FOUND");
  calls.expect(cat, "GetRoom", R"(name: "$prefixroom" match_former_name: true)", "^room . id: $room ");
  calls.expect(cat, "GetRoom", R"(name: "$prefixroom" allow_missing: true)", "^as_of");
  calls.expect(cat, "GetRoom", R"(name: "" allow_missing: true)", "^as_of");
  calls.expect(cat, "ListMessages", "conversation_id: $room", "NOT_IN_ROOM");
  calls.expect(cat, "ListMessages", "conversation_id: $room preview: true include_joins: true",
               "^messages . id: $first .* joins . position: $joined .* account_ids: $bob count: 1 ");
  calls.expect(cat, "GetMessage", "message_id: $first preview: true", "the address");
  calls.expect(bob, "ListMessages", "conversation_id: $room start_at { seconds: 1 }",
               "^messages . id: $first ");
  calls.expect(bob, "ListMessages", "conversation_id: $room start_at { seconds: 9999999999 }", "^as_of");
  calls.expect(bob, "SetChatName", R"(name: "Ours")", "NOT_ADMIN");
  calls.expect(bob, "SetDefaultRoom", "room_id: $room", "NOT_ADMIN");
}

void read_file_in_preview(SmallTeam& team) {
  auto& [ann, bob, cat, calls] = team;
  calls.define("$file", calls.expect(ann, "CreateFile", R"(name: "map.png" size_bytes: 3)"));
  calls.expect(ann, "WriteFile", R"(file_id: $file data: "map")");
  calls.expect(cat, "ReadFile", "file_id: $file room_preview: true", "FILE_NOT_FOUND");
  team.post("$map", ann, "file_ids: $file");
  calls.expect(cat, "ReadFile", "file_id: $file", "FILE_NOT_FOUND");
  calls.expect(cat, "ReadFile", "file_id: $file room_preview: true", "data: .map. ");
  calls.expect(cat, "GetFile", "file_id: $file room_preview: true", "complete: true");
  calls.expect(ann, "UpdateRoom", "room_id: $room by_invitation: true");
  calls.expect(cat, "ReadFile", "file_id: $file room_preview: true", "FILE_NOT_FOUND");
}

// Creates a SmallTeam for one test case, and returns a factory for the case's steps. The factory takes a
// step's name and body, and every body runs with that same team.
auto step_maker(const CaseContext& context, const std::string& prefix) {
  return [team = std::make_shared<SmallTeam>(context, prefix)](std::string name, void (*run)(SmallTeam&)) {
    return Step{std::move(name), [team, run] { run(*team); }};
  };
}

}  // namespace

std::vector<Case> activity_cases(const CaseContext& context, const std::string& prefix) {
  const auto activity = step_maker(context, prefix + "activity.");
  const auto threads = step_maker(context, prefix + "threads.");
  const auto preferences = step_maker(context, prefix + "groups.");
  return {
      {"Activity",
       {activity("mention and reply", create_activity_items),
        activity("read, edit and retract", read_and_change_activity_items),
        activity("mark read and unread", mark_activity_read_and_unread)}},
      {"Threads",
       {threads("reply", start_thread), threads("read and unfollow", read_thread),
        threads("reply again", reply_after_unfollowing), threads("reply directly", reply_in_direct_thread)}},
      {"PreferencesAndGroups",
       {preferences("save and set", set_preferences),
        preferences("read back and use the group", read_preferences_and_use_group),
        preferences("preview", look_into_renamed_room),
        preferences("preview a file", read_file_in_preview)}}};
}

}  // namespace parley::testing

// The room commands: rooms, join, leave and all subcommands of `room`.
#include <fmt/format.h>

#include <memory>

#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

struct RoomWords {
  std::optional<std::string> room;
  std::optional<std::string> text;  // A topic or a new name.
  std::vector<std::string> names;
  std::string picture;
  bool by_invitation = false;
  bool hides_past = false;
  bool joined_only = false;
  bool undoes = false;
  bool is_forced = false;
  std::string request_id;
};
using RoomWordsPtr = std::shared_ptr<RoomWords>;

std::string room_line(const v1::Room& room) {
  const v1::Seat& seat = room.seat();
  std::string notes = fmt::format("{} member{}", room.member_count(), room.member_count() == 1 ? "" : "s");
  const auto note = [&notes](bool holds, const std::string& words) { notes += holds ? ", " + words : ""; };
  note(!room.has_seat(), "not joined");
  note(room.by_invitation(), "private");
  note(room.archived(), "archived");
  note(seat.muted(), "muted");
  note(seat.unread_count() != 0, fmt::format("{} unread", seat.unread_count()));
  note(seat.mention_count() != 0, fmt::format("{} for you", seat.mention_count()));
  return terminal_line(
      fmt::format("#{:<20}  {}{}{}", room.name(), notes, room.topic().empty() ? "" : ": ", room.topic()));
}

ExitCode list_rooms(Errand& errand, const RoomWords& typed) {
  v1::ListRoomsRequest request;
  request.set_joined_only(typed.joined_only);
  return errand.list(request, &v1::ListRoomsResponse::rooms, room_line);
}

ExitCode create_room(Errand& errand, const RoomWords& typed) {
  v1::CreateRoomRequest request;
  request.set_name(*typed.room);
  request.set_topic(typed.text.value_or(""));
  request.set_by_invitation(typed.by_invitation);
  request.set_hides_past(typed.hides_past);
  request.set_request_id(typed.request_id);
  return errand.write<v1::CreateRoomResponse>(request, "created; you are its owner");
}

ExitCode list_members(Errand& errand, const RoomWords& typed) {
  const auto room = errand.room(*typed.room);
  if (!room) {
    return room.error();
  }
  v1::ListMembersRequest request;
  request.set_room_id(room->id());
  return errand.list(request, &v1::ListMembersResponse::members, [](const v1::Member& member) {
    return (member.owner() ? "owner   " : "member  ") + profile_line(member.profile());
  });
}

// Looks up the room by its name, sends `request` for that room, and prints `done` and the room's name. The
// last member of a private room may leave it only with --force.
template <class Response>
ExitCode in_room(Errand& errand, const RoomWords& typed, auto request, const std::string& done) {
  const auto room = errand.room(*typed.room);
  if (!room) {
    return room.error();
  }
  if (std::is_same_v<Response, v1::LeaveRoomResponse> && room->by_invitation() && room->member_count() == 1 &&
      !typed.is_forced) {
    return errand.session().fail(base::refused(
        base::Code::failed_precondition, "LAST_MEMBER",
        "you are the last in this private room, and nobody could read it again; archive it, or say --force"));
  }
  request.set_room_id(room->id());
  request.set_request_id(typed.request_id);
  return errand.write<Response>(request, done + " #" + terminal_line(room->name()));
}

using RoomErrand = std::function<ExitCode(Errand&, const RoomWords&)>;

// Returns a command that sends an UpdateRoom request. `fill` sets the request's fields and returns the text
// to print on success.
RoomErrand updating(std::string (*fill)(v1::UpdateRoomRequest&, const RoomWords&)) {
  return [fill](Errand& errand, const RoomWords& typed) {
    v1::UpdateRoomRequest request;
    const std::string done = fill(request, typed);
    return in_room<v1::UpdateRoomResponse>(errand, typed, request, done);
  };
}

RoomErrand changing(v1::MemberChange change, const char* done) {
  return [change, done](Errand& errand, const RoomWords& typed) {
    v1::ChangeMembersRequest request;
    request.set_change(typed.undoes ? v1::MEMBER_CHANGE_MAKE_MEMBER : change);
    for (const std::string& name : typed.names) {
      v1::GetAccountRequest who;
      who.set_name(name);
      const auto found = errand.read<v1::GetAccountResponse>(who, name + ": ");
      if (!found) {
        return found.error();
      }
      request.add_account_ids(found->account().id());
    }
    return in_room<v1::ChangeMembersResponse>(errand, typed, request, done);
  };
}

Command& add_room_command(Command& above, const RoomWordsPtr& typed, const std::string& name,
                          const char* about, const char* more, const RoomErrand& run) {
  Command& command =
      add_command(above, name, about,
                  fmt::format("parley {}{} general{}", above.name == "room" ? "room " : "", name, more));
  command.arguments = {
      {.name = "ROOM", .about = "Its name; with the # it needs quotes", .take = line_into(typed->room)}};
  add_request_id(command, typed->request_id);
  command.run = as_errand(typed, run);
  return command;
}

Option undo_option(const RoomWordsPtr& typed) {
  return {.name = "--undo", .value = {}, .about = "The opposite", .take = flag_into(typed->undoes)};
}

void add_member_commands(Command& room, const RoomWordsPtr& typed) {
  add_room_command(room, typed, "members", "Who is in it", "", list_members).options.clear();
  const Argument names{
      .name = "NAME",
      .arity = Arity::many,
      .about = "Accounts, at most 200",
      .take = [typed](const std::string& value) -> Taken {
        for (const std::string_view name : base::split_list(value)) {
          if (Taken taken = checked_name_into(typed->names.emplace_back())(std::string(name)); !taken) {
            return taken;
          }
        }
        return {};
      }};
  add_room_command(room, typed, "add", "Bring people in", " bob cy",
                   changing(v1::MEMBER_CHANGE_ADD, "added to"))
      .arguments.push_back(names);
  add_room_command(room, typed, "remove", "Take people out", " bob",
                   changing(v1::MEMBER_CHANGE_REMOVE, "removed from"))
      .arguments.push_back(names);
  Command& owning = add_room_command(room, typed, "make-owner", "Let members run it", " bob",
                                     changing(v1::MEMBER_CHANGE_MAKE_OWNER, "changed the owners of"));
  owning.arguments.push_back(names);
  owning.options.push_back(undo_option(typed));
}

void add_update_commands(Command& room, const RoomWordsPtr& typed) {
  const Argument text{
      .name = "TEXT", .arity = Arity::text, .about = "The new one", .take = line_into(typed->text)};
  const auto rename = updating([](v1::UpdateRoomRequest& request, const RoomWords& words) -> std::string {
    request.set_name(*words.text);
    return "renamed";
  });
  const auto topic = updating([](v1::UpdateRoomRequest& request, const RoomWords& words) -> std::string {
    request.set_topic(*words.text);
    return "set the topic of";
  });
  const auto close = updating([](v1::UpdateRoomRequest& request, const RoomWords& words) -> std::string {
    request.set_by_invitation(!words.undoes);
    return words.undoes ? "everybody may join" : "only owners let people into";
  });
  const auto archive = updating([](v1::UpdateRoomRequest& request, const RoomWords& words) -> std::string {
    request.set_archived(!words.undoes);
    return words.undoes ? "brought back" : "archived";
  });
  add_room_command(room, typed, "rename", "Give it another name", " lobby", rename).arguments.push_back(text);
  add_room_command(room, typed, "topic", "Say what it is about", " News for all", topic)
      .arguments.push_back(text);
  add_room_command(room, typed, "picture", "Give it a picture", " logo.png",
                   [](Errand& errand, const RoomWords& words) {
                     const auto found = errand.room(*words.room);
                     return found ? set_picture(errand, found->id(), words.picture, words.request_id)
                                  : found.error();
                   })
      .arguments.push_back(
          {.name = "PATH", .about = "Of up to 262 KB; '' removes it", .take = text_into(typed->picture)});
  add_room_command(room, typed, "make-private", "Hide it from all but its members", "", close)
      .options.push_back(undo_option(typed));
  add_room_command(room, typed, "archive", "Keep it for reading only", "", archive)
      .options.push_back(undo_option(typed));
}

ExitCode join_room(Errand& errand, const RoomWords& typed) {
  return in_room<v1::JoinRoomResponse>(errand, typed, v1::JoinRoomRequest(), "joined");
}
ExitCode leave_room(Errand& errand, const RoomWords& typed) {
  return in_room<v1::LeaveRoomResponse>(errand, typed, v1::LeaveRoomRequest(), "left");
}
ExitCode read_room(Errand& errand, const RoomWords& typed) {
  return in_room<v1::MarkRoomReadResponse>(errand, typed, v1::MarkRoomReadRequest(), "all is read in");
}
ExitCode mute_room(Errand& errand, const RoomWords& typed) {
  v1::MuteRoomRequest request;
  request.set_muted(!typed.undoes);
  return in_room<v1::MuteRoomResponse>(errand, typed, request, typed.undoes ? "unmuted" : "muted");
}

}  // namespace

void add_room_commands(Command& program) {
  const auto typed = std::make_shared<RoomWords>();
  Command& listing =
      add_command(program, "rooms", "List rooms, with what is unread in yours", "parley rooms --joined");
  listing.options = {
      {.name = "--joined", .value = {}, .about = "Only yours", .take = flag_into(typed->joined_only)}};
  listing.run = as_errand(typed, list_rooms);
  add_room_command(program, typed, "join", "Join an open room", "", join_room);
  add_room_command(program, typed, "leave", "Leave a room", "", leave_room)
      .options.push_back({.name = "--force",
                          .value = {},
                          .about = "Also as the last in a private one, which is lost by that",
                          .take = flag_into(typed->is_forced)});

  Command& room = add_command(program, "room", "Make a room and run it; send, history and chat take '#room'",
                              "parley room create general");
  Command& creating =
      add_room_command(room, typed, "create", "Make a room", " --topic 'News for all'", create_room);
  creating.options.insert(
      creating.options.begin(),
      {{.name = "--topic", .value = "TEXT", .about = "What it is about", .take = line_into(typed->text)},
       {.name = "--private",
        .value = {},
        .about = "Only for those whom its owners add",
        .take = flag_into(typed->by_invitation)},
       {.name = "--hide-past",
        .value = {},
        .about = "Members read from their joining on",
        .take = flag_into(typed->hides_past)}});
  add_member_commands(room, typed);
  add_update_commands(room, typed);
  add_room_command(room, typed, "read", "Mark all of it as read", "", read_room);
  add_room_command(room, typed, "mute", "Be notified only where you are named", "", mute_room)
      .options.push_back(undo_option(typed));
}

}  // namespace parley::cli

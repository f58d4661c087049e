// The room commands: rooms, join, leave, group and all subcommands of `room`.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "base/text/count_with_noun.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/conversation_lookup.h"
#include "cli/context/find_refusal.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

struct RoomArgs {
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
using RoomArgsPtr = std::shared_ptr<RoomArgs>;

std::string room_line(CliContext& context, const v1::Room& room) {
  const v1::Seat& membership = room.seat();
  std::string notes = base::count_with_noun(room.member_count(), "member");
  const auto note = [&notes](bool condition, const std::string& text) {
    notes += condition ? ", " + text : "";
  };
  note(!room.has_seat(), "not joined");
  note(room.by_invitation(), room.group() ? "group" : "private");
  note(room.is_default(), "default");
  note(room.archived(), "archived");
  note(membership.muted(), "muted");
  note(membership.unread_count() != 0, fmt::format("{} unread", membership.unread_count()));
  note(membership.mention_count() != 0, fmt::format("{} for you", membership.mention_count()));
  return base::escape_line(fmt::format("{:<21}  {}{}{}", typed_name_of(context, room), notes,
                                       room.topic().empty() ? "" : ": ", room.topic()));
}

ExitCode list_rooms(RpcHelper& rpc, const RoomArgs& args) {
  v1::ListRoomsRequest request;
  request.set_joined_only(args.joined_only);
  return rpc.list(request, &v1::ListRoomsResponse::rooms,
                  [&rpc](const v1::Room& room) { return room_line(rpc.context(), room); });
}

ExitCode create_room(RpcHelper& rpc, const RoomArgs& args) {
  v1::CreateRoomRequest request;
  request.set_name(*args.room);
  request.set_topic(args.text.value_or(""));
  request.set_by_invitation(args.by_invitation);
  request.set_hides_past(args.hides_past);
  request.set_request_id(args.request_id);
  return rpc.write<v1::CreateRoomResponse>(request, "created the room; you are its owner");
}

ExitCode list_members(RpcHelper& rpc, const RoomArgs& args) {
  const auto room = rpc.find_room(*args.room);
  if (!room) {
    return room.error();
  }
  v1::ListMembersRequest request;
  request.set_room_id(room->id());
  return rpc.list(request, &v1::ListMembersResponse::members, [](const v1::Member& member) {
    return (member.owner() ? "owner   " : "member  ") + format_profile(member.profile());
  });
}

// Looks up the room by its name, sends `request` for that room, and prints `success_text` and the room's
// name. If the user is the last member of a private room that is not a group, leaving requires --force,
// because nobody could read the room afterwards.
template <class Response>
ExitCode write_in_room(RpcHelper& rpc, const RoomArgs& args, auto request, const std::string& success_text) {
  const auto room = rpc.find_room(*args.room);
  if (!room) {
    return room.error();
  }
  if (std::is_same_v<Response, v1::LeaveRoomResponse> && room->by_invitation() && !room->group() &&
      room->member_count() == 1 && !args.is_forced) {
    return rpc.context().fail(base::refused(base::Code::failed_precondition, "LAST_MEMBER",
                                            "you are the last member of this private room, so nobody could "
                                            "read it again; archive it instead, or use --force"));
  }
  request.set_room_id(room->id());
  request.set_request_id(args.request_id);
  const std::string name = base::escape_line(typed_name_of(rpc.context(), *room));
  auto outcome = rpc.write_silently<Response>(request);
  if (base::Error* const error = find_refusal(outcome, "NOT_OWNER"); error != nullptr && room->group()) {
    error->message = "a group's members and settings cannot be changed; open another group, or create a room";
  }
  if (base::Error* const error = find_refusal(outcome, "NOT_ADMIN");
      error != nullptr && std::is_same_v<Response, v1::JoinRoomResponse>) {
    error->message =
        "this room is archived and has no active members, so only an admin can join it; ask an admin to join "
        "and unarchive it";
  }
  return rpc.context().finish_write(outcome, [&](const Response&) { print_line(success_text + " " + name); });
}

using RoomCommand = std::function<ExitCode(RpcHelper&, const RoomArgs&)>;

// Returns a command that sends an UpdateRoom request. `fill` sets the request's fields and returns the text
// to print on success.
RoomCommand update_room_command(std::string (*fill)(v1::UpdateRoomRequest&, const RoomArgs&)) {
  return [fill](RpcHelper& rpc, const RoomArgs& args) {
    v1::UpdateRoomRequest request;
    const std::string success_text = fill(request, args);
    return write_in_room<v1::UpdateRoomResponse>(rpc, args, request, success_text);
  };
}

RoomCommand change_members_command(v1::MemberChange change, const char* success_text) {
  return [change, success_text](RpcHelper& rpc, const RoomArgs& args) {
    v1::ChangeMembersRequest request;
    request.set_change(args.undoes ? v1::MEMBER_CHANGE_MAKE_MEMBER : change);
    const auto ids = find_account_ids(rpc.context(), args.names);
    if (!ids) {
      return rpc.context().fail(ids.error());
    }
    request.mutable_account_ids()->Add(ids->begin(), ids->end());
    return write_in_room<v1::ChangeMembersResponse>(rpc, args, request, success_text);
  };
}

Command& add_room_command(Command& parent, const RoomArgsPtr& args, const std::string& name, const char* help,
                          const char* example_suffix, const RoomCommand& run) {
  Command& command = add_command(
      parent, name, help,
      fmt::format("parley {}{} general{}", parent.name == "room" ? "room " : "", name, example_suffix));
  command.arguments = {{.name = "ROOM",
                        .help = "The room's name; quote it if you include the #",
                        .parse = line_into(args->room),
                        .hint_if_missing = kUnquotedRoomHint}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, run));
  return command;
}

Option undo_option(const RoomArgsPtr& args) {
  return {.name = "--undo",
          .value_name = {},
          .help = "Reverse the effect of this command",
          .parse = flag_into(args->undoes)};
}

void add_member_commands(Command& room, const RoomArgsPtr& args) {
  add_room_command(room, args, "members", "List a room's members", "", list_members).options.clear();
  const Argument names{.name = "NAME",
                       .arity = Arity::many,
                       .help = "Up to 200 account names",
                       .parse = checked_names_into(args->names)};
  add_room_command(room, args, "add", "Add users to a room", " bob cy",
                   change_members_command(v1::MEMBER_CHANGE_ADD, "added to"))
      .arguments.push_back(names);
  add_room_command(room, args, "remove", "Remove members from a room", " bob",
                   change_members_command(v1::MEMBER_CHANGE_REMOVE, "removed from"))
      .arguments.push_back(names);
  Command& make_owner_command =
      add_room_command(room, args, "make-owner", "Make members owners of a room", " bob",
                       change_members_command(v1::MEMBER_CHANGE_MAKE_OWNER, "changed the owners of"));
  make_owner_command.arguments.push_back(names);
  make_owner_command.options.push_back(undo_option(args));
}

void add_update_commands(Command& room, const RoomArgsPtr& args) {
  const auto text = [&args](const char* help) {
    return Argument{.name = "TEXT", .arity = Arity::text, .help = help, .parse = line_into(args->text)};
  };
  const auto rename =
      update_room_command([](v1::UpdateRoomRequest& request, const RoomArgs& command_args) -> std::string {
        request.set_name(*command_args.text);
        return "renamed";
      });
  const auto topic =
      update_room_command([](v1::UpdateRoomRequest& request, const RoomArgs& command_args) -> std::string {
        request.set_topic(*command_args.text);
        return "set the topic of";
      });
  const auto make_private =
      update_room_command([](v1::UpdateRoomRequest& request, const RoomArgs& command_args) -> std::string {
        request.set_by_invitation(!command_args.undoes);
        return command_args.undoes ? "anyone can now join" : "only members can now see";
      });
  const auto archive =
      update_room_command([](v1::UpdateRoomRequest& request, const RoomArgs& command_args) -> std::string {
        request.set_archived(!command_args.undoes);
        return command_args.undoes ? "unarchived" : "archived";
      });
  add_room_command(room, args, "rename", "Rename a room", " lobby", rename)
      .arguments.push_back(text("The new name"));
  add_room_command(room, args, "topic", "Set a room's topic", " News for all", topic)
      .arguments.push_back(text("The new topic"));
  add_room_command(room, args, "picture", "Set a room's picture", " logo.png",
                   [](RpcHelper& rpc, const RoomArgs& command_args) {
                     const auto found = rpc.find_room(*command_args.room);
                     return found
                                ? set_picture(rpc, found->id(), command_args.picture, command_args.request_id)
                                : found.error();
                   })
      .arguments.push_back({.name = "PATH",
                            .help = "An image of up to 262 KB; '' removes the picture",
                            .parse = text_into(args->picture)});
  add_room_command(room, args, "make-private", "Hide a room from everyone except its members", "",
                   make_private)
      .options.push_back(undo_option(args));
  add_room_command(room, args, "archive", "Make a room read-only", "", archive)
      .options.push_back(undo_option(args));
}

ExitCode join_room(RpcHelper& rpc, const RoomArgs& args) {
  return write_in_room<v1::JoinRoomResponse>(rpc, args, v1::JoinRoomRequest(), "joined");
}
ExitCode leave_room(RpcHelper& rpc, const RoomArgs& args) {
  return write_in_room<v1::LeaveRoomResponse>(rpc, args, v1::LeaveRoomRequest(), "left");
}
ExitCode read_room(RpcHelper& rpc, const RoomArgs& args) {
  return write_in_room<v1::MarkRoomReadResponse>(rpc, args, v1::MarkRoomReadRequest(),
                                                 "marked all messages as read in");
}
ExitCode mute_room(RpcHelper& rpc, const RoomArgs& args) {
  v1::MuteRoomRequest request;
  request.set_muted(!args.undoes);
  return write_in_room<v1::MuteRoomResponse>(rpc, args, request, args.undoes ? "unmuted" : "muted");
}

ExitCode open_group(RpcHelper& rpc, const RoomArgs& args) {
  constexpr std::size_t kMaxOtherMembers = 8;
  const auto ids = find_account_ids(rpc.context(), args.names);
  if (!ids) {
    return rpc.context().fail(ids.error());
  }
  v1::OpenGroupRequest request;
  std::vector<std::string> others;
  for (std::size_t index = 0; index < ids->size(); ++index) {
    const std::uint64_t id = (*ids)[index];
    if (id != rpc.context().profile().account_id && std::ranges::count(request.account_ids(), id) == 0) {
      request.add_account_ids(id);
      others.push_back(args.names[index]);
    }
  }
  if (others.size() < 2 || others.size() > kMaxOtherMembers) {
    return rpc.context().fail_usage(
        fmt::format("a group needs 2 to {} other users; for one user use send, and for more create a room",
                    kMaxOtherMembers));
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::OpenGroupResponse>(
      request,
      fmt::format("opened the group; to use it, pass {} to send, history or chat", fmt::join(others, ",")));
}

void add_group_command(Command& program, const RoomArgsPtr& args) {
  Command& command = add_command(program, "group", "Open a direct conversation with several users",
                                 "parley group bob cy\n  parley send bob,cy lunch at one?");
  command.arguments = {{.name = "NAME",
                        .arity = Arity::many,
                        .help = "The account names of 2 to 8 other users",
                        .parse = checked_names_into(args->names)}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, open_group));
}

}  // namespace

void add_room_commands(Command& program) {
  const auto args = std::make_shared<RoomArgs>();
  Command& listing =
      add_command(program, "rooms", "List rooms, with unread counts for those that you have joined",
                  "parley rooms --joined");
  listing.options = {{.name = "--joined",
                      .value_name = {},
                      .help = "List only the rooms that you have joined",
                      .parse = flag_into(args->joined_only)}};
  set_handler(listing, with_rpc_helper(args, list_rooms));
  add_room_command(program, args, "join", "Join a public room", "", join_room);
  add_room_command(program, args, "leave", "Leave a room", "", leave_room)
      .options.push_back(
          {.name = "--force",
           .value_name = {},
           .help = "Leave even as the last member of a private room, which nobody can then read again",
           .parse = flag_into(args->is_forced)});

  add_group_command(program, args);

  Command& room = add_command(program, "room",
                              "Create and manage rooms; to use one, pass '#room' to send, history or chat",
                              "parley room create general");
  Command& creating =
      add_room_command(room, args, "create", "Create a room", " --topic 'News for all'", create_room);
  creating.options.insert(
      creating.options.begin(),
      {{.name = "--topic", .value_name = "TEXT", .help = "The room's topic", .parse = line_into(args->text)},
       {.name = "--private",
        .value_name = {},
        .help = "Admit only the users that an owner adds",
        .parse = flag_into(args->by_invitation)},
       {.name = "--hide-past",
        .value_name = {},
        .help = "Hide the messages that were sent before a member joined",
        .parse = flag_into(args->hides_past)}});
  add_member_commands(room, args);
  add_update_commands(room, args);
  add_room_command(room, args, "read", "Mark all messages in a room as read", "", read_room);
  add_room_command(room, args, "mute",
                   "Mute a room, except for mentions of your name, replies to you and followed threads", "",
                   mute_room)
      .options.push_back(undo_option(args));
}

}  // namespace parley::cli

#include "cli/context/conversation_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"

namespace parley::cli {
namespace {

template <class Response>
base::Result<Response> look_up(CliContext& context, const google::protobuf::Message& request) {
  Progress progress("waiting for a response");
  auto response = context.client().read<Response>(request, context.call_options(progress));
  progress.end();
  if (response && context.interrupt_signal() != 0) {
    return std::unexpected(base::refused(base::Code::cancelled, "CANCELLED", "interrupted"));
  }
  return response;
}

base::Result<std::vector<v1::Room>> list_joined_rooms(CliContext& context, bool stale) {
  std::vector<v1::Room> rooms;
  v1::ListRoomsRequest request;
  request.set_joined_only(true);
  request.set_page_size(base::kMaxPageSize);
  request.set_stale(stale);
  do {
    const auto page = look_up<v1::ListRoomsResponse>(context, request);
    if (!page) {
      return std::unexpected(page.error());
    }
    rooms.insert(rooms.end(), page->rooms().begin(), page->rooms().end());
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return rooms;
}

base::Result<std::uint64_t> find_account_id(CliContext& context, const std::string& name, bool stale) {
  v1::GetAccountRequest request;
  request.set_name(name);
  request.set_stale(stale);
  auto response = look_up<v1::GetAccountResponse>(context, request);
  if (!response) {
    response.error().message.insert(0, name + ": ");
    return std::unexpected(response.error());
  }
  return response->account().id();
}

base::Result<std::uint64_t> find_direct_conversation_id(CliContext& context, const std::string& peer) {
  if (const auto valid = check_name(peer); !valid) {
    return std::unexpected(valid.error());
  }
  v1::ListMessagesRequest request;
  request.set_peer(peer);
  request.set_page_size(1);
  const auto page = look_up<v1::ListMessagesResponse>(context, request);
  if (page && !page->messages().empty()) {
    return page->messages(0).conversation_id();
  }
  base::Error error = page ? base::refused(base::Code::not_found, "CONVERSATION_NOT_FOUND",
                                           fmt::format("You have no messages with {} yet.", peer))
                           : page.error();
  if (error.code == base::Code::not_found) {
    error.message += fmt::format(" For a room, write '#{}' with the quotes.", peer);
  }
  return std::unexpected(error);
}

// Returns the names of these accounts in the given order. Skips unknown and deleted accounts. The name of a
// deleted account no longer identifies it, and may already belong to a new account.
base::Result<std::vector<std::string>> find_account_names(CliContext& context,
                                                          const std::vector<std::uint64_t>& ids) {
  v1::GetProfilesRequest request;
  request.mutable_account_ids()->Add(ids.begin(), ids.end());
  const auto response = look_up<v1::GetProfilesResponse>(context, request);
  if (!response) {
    return std::unexpected(response.error());
  }
  std::vector<std::string> names;
  for (const std::uint64_t id : ids) {
    const auto profile = std::ranges::find(response->profiles(), id, &v1::Profile::account_id);
    if (profile != response->profiles().end() && !profile->gone()) {
      names.push_back(profile->name());
    }
  }
  return names;
}

}  // namespace

bool is_group_name(std::string_view name) {
  const std::vector<std::string_view> members = base::split_list(name);
  return members.size() >= 2 &&
         std::ranges::all_of(members, [](std::string_view member) { return check_name(member).has_value(); });
}

base::Result<std::vector<std::uint64_t>> find_account_ids(CliContext& context,
                                                          const std::vector<std::string>& names) {
  std::vector<std::uint64_t> ids;
  for (const std::string& name : names) {
    const auto id = find_account_id(context, name, false);
    if (!id) {
      return std::unexpected(id.error());
    }
    ids.push_back(*id);
  }
  return ids;
}

base::Result<v1::Room> find_group(CliContext& context, std::string_view name, bool stale) {
  const std::vector<std::string_view> members = base::split_list(name);
  std::set<std::uint64_t> ids = {context.profile().account_id};
  for (const std::string_view member : members) {
    const auto id = find_account_id(context, std::string(member), stale);
    if (!id) {
      return std::unexpected(id.error());
    }
    ids.insert(*id);
  }
  const auto rooms = list_joined_rooms(context, stale);
  if (!rooms) {
    return std::unexpected(rooms.error());
  }
  for (const v1::Room& room : *rooms) {
    if (room.group() && std::ranges::equal(room.group_account_ids(), ids)) {
      return room;
    }
  }
  return std::unexpected(
      base::refused(base::Code::not_found, "GROUP_NOT_FOUND",
                    fmt::format("you are not in a group with exactly these users; open one with {} group {}",
                                context.command_prefix(), fmt::join(members, " "))));
}

base::Result<std::uint64_t> find_conversation_id(CliContext& context, const std::string& name) {
  if (is_group_name(name)) {
    const auto group = find_group(context, name);
    return group ? base::Result<std::uint64_t>(group->id()) : std::unexpected(group.error());
  }
  if (!name.starts_with('#')) {
    return find_direct_conversation_id(context, name);
  }
  if (!base::is_utf8(name)) {
    return std::unexpected(usage_error("the room's name is not UTF-8"));
  }
  v1::GetRoomRequest request;
  request.set_name(name);
  const auto response = look_up<v1::GetRoomResponse>(context, request);
  return response ? base::Result<std::uint64_t>(response->room().id()) : std::unexpected(response.error());
}

std::string room_name_hint(CliContext& context, const std::string& name) {
  v1::GetRoomRequest request;
  request.set_name(name);
  const bool is_room =
      context.client().read<v1::GetRoomResponse>(request, {.timeout = std::chrono::seconds(1)}).has_value();
  return is_room ? fmt::format(" For the room, write '#{}' with the quotes.", name) : "";
}

std::string typed_name_of(CliContext& context, const v1::Room& room) {
  if (room.group()) {
    std::vector<std::uint64_t> others(room.group_account_ids().begin(), room.group_account_ids().end());
    std::erase(others, context.profile().account_id);
    if (const auto names = find_account_names(context, others); names && names->size() == others.size()) {
      return fmt::format("{}", fmt::join(*names, ","));
    }
  }
  return "#" + room.name();
}

base::Result<std::map<std::uint64_t, std::string>> list_conversation_names(CliContext& context) {
  std::map<std::uint64_t, std::string> names;
  const auto rooms = list_joined_rooms(context, false);
  if (!rooms) {
    return std::unexpected(rooms.error());
  }
  for (const v1::Room& room : *rooms) {
    names[room.id()] = typed_name_of(context, room);
  }
  v1::ListConversationsRequest request;
  request.set_page_size(base::kMaxPageSize);
  do {
    const auto page = look_up<v1::ListConversationsResponse>(context, request);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const v1::Conversation& conversation : page->conversations()) {
      names[conversation.id()] = conversation.peer() + (conversation.peer_gone() ? " (account deleted)" : "");
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return names;
}

}  // namespace parley::cli

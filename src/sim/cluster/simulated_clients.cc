#include "sim/cluster/simulated_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace parley::sim {
namespace {

constexpr Duration kThinkMax{60'000};
constexpr Duration kAttemptTimeout{1'500'000};  // The deadline that the node gets for one attempt.
constexpr Duration kClientTimeout{2'000'000};
constexpr Duration kPauseMin{2'000};
constexpr Duration kPauseMax{60'000};
constexpr std::uint64_t kReadsPercent = 30;
constexpr std::uint64_t kExtraCommandsPercent = 30;
constexpr std::uint64_t kLostResponsesPercent = 3;
constexpr std::uint64_t kLongestPadding = 1'500;

}  // namespace

SimulatedClients::SimulatedClients(NodeContext& context, const Nodes& nodes, std::size_t count, Rng rng)
    : context_(context), rng_(rng), clients_(count) {
  for (const auto& node : nodes) {
    nodes_.push_back(node.get());
  }
  for (std::size_t i = 0; i < count; ++i) {
    clients_[i].number = i;
    clients_[i].session.bytes.fill(static_cast<std::uint8_t>(i + 1));
  }
}

void SimulatedClients::start() {
  for (Client& client : clients_) {
    begin_after_pause(client);
  }
}

bool SimulatedClients::are_idle() const {
  return std::ranges::none_of(clients_, [](const Client& client) { return client.is_busy; });
}

bool SimulatedClients::have_all_progressed() {
  const bool all = std::ranges::all_of(clients_, [](const Client& client) { return client.has_progressed; });
  if (all) {
    for (Client& client : clients_) {
      client.has_progressed = false;
    }
  }
  return all;
}

void SimulatedClients::begin_after_pause(Client& client) {
  context_.scheduler.after(rng_.between(Duration(0), kThinkMax), [this, &client] {
    if (!is_stopping_) {
      begin(client);
    }
  });
}

chat::RequestKey SimulatedClients::new_request() {
  const std::uint64_t number = ++requests_;
  std::array<std::uint8_t, 10> random{};
  std::memcpy(random.data() + 2, &number, sizeof number);
  return {.id = base::make_request_id(context_.wall_clock().count(), random), .content_digest = number};
}

void SimulatedClients::begin(Client& client) {
  client.is_busy = true;
  client.observed_at_start = context_.history.highest_observed();
  client.body.clear();
  client.is_extra_command =
      extra_commands_enabled_ && !client.account.is_none() && rng_.chance(kExtraCommandsPercent);
  if (client.is_extra_command) {
    client.previous_result.reset();
    client.command = draw_extra_command(client);
  } else if (client.account.is_none()) {
    client.command = chat::CreateAccount{.request = new_request(),
                                         .name = name_of(client.number),
                                         .password_hash = "$argon2id$fake",
                                         .session = client.session};
  } else if (!rng_.chance(kReadsPercent)) {
    client.body = fmt::format("{}:{} {}", client.number, ++client.messages,
                              std::string(rng_.chance(10) ? rng_.below(kLongestPadding) : 0, '.'));
    const Client& drawn = clients_[rng_.below(clients_.size())];
    client.recipient = drawn.account.is_none() ? client.number : drawn.number;
    client.command = chat::SendMessage{.request = new_request(),
                                       .principal = {client.account, client.session},
                                       .recipient = name_of(client.recipient),
                                       .recipient_id = {},
                                       .body = client.body};
  }
  attempt(client);
}

// Returns a random command that creates or changes a room, a message, a profile or a file, creates an
// invitation link, or records a failed login. The state machine refuses many of these commands. That is fine:
// comparing events and state hashes shows whether all nodes decide alike.
chat::Command SimulatedClients::draw_extra_command(Client& client) {
  const chat::RequestKey request = new_request();
  const chat::Principal self{client.account, client.session};
  const Client& other = clients_[rng_.below(clients_.size())];
  const std::string text = fmt::format("@{} chore {}", name_of(other.number), requests_);
  const auto change = static_cast<chat::MessageChange>(1 + rng_.below(6));
  const bool has_text = change != chat::MessageChange::retract && change < chat::MessageChange::pin;
  switch (rng_.below(room_.is_none() ? 4 : 20)) {
    case 0:
      return chat::MakeLink{request, self, {}, chat::hash_link_code(text)};
    case 1:
      return chat::WrongPassword{request, self, {}, chat::login_name_key(text), client.account};
    case 2:
      return chat::CreateRoom{request, self, {"room", "room"}, text, false, rng_.chance(50)};
    case 3:
      return chat::SetProfile{request, self, chat::NormalizedName{text, text}};
    case 4:
      return chat::UpdateRoom{.request = request, .principal = self, .room = room_, .topic = text};
    case 5:
      return chat::JoinOrLeave{request, self, room_, rng_.chance(80)};
    case 6:
      return chat::ChangeMembers{request,
                                 self,
                                 room_,
                                 static_cast<chat::MemberChange>(1 + rng_.below(4)),
                                 {other.account.is_none() ? client.account : other.account}};
    case 7:
      return chat::SetMemberState{request, self, room_, newest_room_message_, rng_.chance(50)};
    case 8:
    case 9:
    case 10:
      return chat::ChangeMessage{request, self, newest_room_message_, change, has_text ? text : ""};
    case 11:
    case 12:
    case 13:
      return chat::SendMessage{request, self, {}, {}, text, room_, newest_room_message_};
    default:
      return draw_file_command(client, request);
  }
}

// Returns the next command for the client's file, which has one chunk. First comes CreateFile, then one
// NoteChunk that announces the chunk and one that marks it as stored, and then commands that use or delete
// the file. The chunk's bytes are never written to any disk, so the nodes consider the chunk lost. Only the
// class Uploader stores real chunks.
chat::Command SimulatedClients::draw_file_command(Client& client, const chat::RequestKey& request) {
  const chat::Principal self{client.account, client.session};
  if (client.file.is_none()) {
    client.chunk_notes = 0;
    return chat::CreateFile{request, self, {"chore.png", "image/png", 1}};
  }
  if (client.chunk_notes < 2) {
    return chat::NoteChunk{self, client.file, chat::ChunkNumber(1), 1, {}, ++client.chunk_notes == 2};
  }
  switch (rng_.below(4)) {
    case 0:
      return chat::DeleteFile{request, self, std::exchange(client.file, {})};
    case 1:
      return chat::SetPicture{request, self, rng_.coin() ? room_ : chat::RoomId(), client.file};
    default:
      return chat::SendMessage{.request = request,
                               .principal = self,
                               .body = fmt::format("file {}", requests_),
                               .room = room_,
                               .files = {client.file}};
  }
}

void SimulatedClients::on_extra_result(Client& client, const chat::CommandResult& result) {
  const std::pair answer(result.verdict, result.position);
  if (chat::is_final(result.verdict) && chat::request_key(client.command) != nullptr &&
      std::exchange(client.previous_result, answer).value_or(answer) != answer) {
    context_.history.report_violation(
        fmt::format("a background command of {} was executed twice", name_of(client.number)));
  }
  if (rng_.chance(kExtraCommandsPercent)) {
    retry(client);
    return;
  }
  if (result.verdict == chat::Verdict::done && std::holds_alternative<chat::CreateRoom>(client.command)) {
    room_ = chat::RoomId(result.position.value());
  }
  if (result.verdict == chat::Verdict::done && std::holds_alternative<chat::CreateFile>(client.command)) {
    client.file = chat::FileId(result.position.value());
  }
  newest_room_message_ = std::max(newest_room_message_, result.message.id);
  finish(client);
}

void SimulatedClients::attempt(Client& client) {
  const std::uint64_t attempt = ++client.attempt;
  context_.scheduler.after(kClientTimeout, [this, &client, attempt] {
    if (attempt == client.attempt) {
      retry(client);
    }
  });
  SimulatedNode& node = *nodes_[rng_.below(nodes_.size())];
  if (client.body.empty() && !client.is_extra_command && !client.account.is_none()) {
    read(client, node);
  } else {
    write(client, node);
  }
}

void SimulatedClients::retry(Client& client) {
  const std::uint64_t attempt_now = ++client.attempt;
  if (auto* message = std::get_if<chat::SendMessage>(&client.command);
      message != nullptr && context_.planted_bug == PlantedBug::retry_as_new) {
    message->request = new_request();
  }
  context_.scheduler.after(rng_.between(kPauseMin, kPauseMax), [this, &client, attempt_now] {
    if (attempt_now == client.attempt) {
      attempt(client);
    }
  });
}

void SimulatedClients::finish(Client& client) {
  ++client.attempt;
  client.is_busy = false;
  client.has_progressed = true;
  begin_after_pause(client);
}

void SimulatedClients::write(Client& client, SimulatedNode& node) {
  node.write(client.command, kAttemptTimeout,
             [this, &client, attempt = client.attempt](const base::Result<chat::CommandResult>& result) {
               if (attempt != client.attempt) {
                 return;
               }
               if (result && client.is_extra_command) {
                 on_extra_result(client, *result);
               } else if (result && !rng_.chance(kLostResponsesPercent)) {
                 on_result(client, *result);
               } else {
                 retry(client);
               }
             });
}

void SimulatedClients::on_result(Client& client, const chat::CommandResult& result) {
  const bool is_new_account = client.account.is_none();
  const bool already_exists = is_new_account && result.verdict == chat::Verdict::created_by_earlier_attempt;
  if (result.verdict != chat::Verdict::done && !already_exists) {
    context_.history.report_violation(fmt::format("a request of client {} was refused with verdict {}",
                                                  client.number, static_cast<int>(result.verdict)));
    return;
  }
  if (is_new_account) {
    client.account = result.account;
    context_.trace.record("{} created an account", name_of(client.number));
  } else {
    context_.trace.record("{}'s message {} is acknowledged at position {}", name_of(client.number),
                          client.messages, result.position.value());
    client.newest_sent = result.position;
    context_.history.on_message_acknowledged(client.observed_at_start, client.body, result.position);
    ++writes_;
  }
  finish(client);
}

void SimulatedClients::read(Client& client, SimulatedNode& node) {
  node.read(kAttemptTimeout, [this, &client, &node, attempt = client.attempt](
                                 base::Result<chat::Reader*> reader, const node::AsOf&) {
    if (attempt != client.attempt) {
      return;
    }
    if (!reader) {
      retry(client);
      return;
    }
    if (!room_.is_none()) {
      search(client, indexes_.try_emplace(&node, "").first->second, **reader);
    }
    on_read(client, **reader);
  });
}

// Checks that searching for the current text of each of the room's newest messages finds that message, unless
// it is retracted.
void SimulatedClients::search(const Client& client, chat::SearchIndex& index, chat::Reader& reader) {
  auto progress = index.advance(reader);
  while (progress == chat::SearchIndex::Progress::behind) {
    progress = index.advance(reader);
  }
  const auto page = reader.messages(client.account,
                                    {.conversation = room_, .newest_first = true, .page = {.page_size = 3}});
  if (!progress || !page) {
    return;
  }
  for (const chat::Message& message : page->items) {
    const auto hits = index.find(reader, client.account, *chat::parse_search(message.body, 0), {});
    const bool is_retracted = message.details && message.details->is_retracted;
    if (hits &&
        std::ranges::count(hits->items, message, &chat::SearchHit::message) != (is_retracted ? 0 : 1)) {
      context_.history.report_violation(fmt::format("{}'s search returned a wrong result for message {}",
                                                    name_of(client.number), message.id.value()));
    }
  }
}

// Checks that the read includes this client's last acknowledged direct message, or a newer one.
void SimulatedClients::on_read(Client& client, chat::Reader& reader) {
  context_.history.on_read(client.observed_at_start, reader.applied());
  if (!client.newest_sent.is_none()) {
    const auto page = reader.messages(
        client.account, {.peer = name_of(client.recipient), .newest_first = true, .page = {.page_size = 1}});
    if (page && (page->items.empty() || page->items.front().id.value() < client.newest_sent.value())) {
      context_.history.report_violation(fmt::format("{}'s read at position {} did not return message {}",
                                                    name_of(client.number), reader.applied().value(),
                                                    client.newest_sent.value()));
    }
  }
  context_.trace.record("{} reads at position {}", name_of(client.number), reader.applied().value());
  ++reads_;
  finish(client);
}

}  // namespace parley::sim

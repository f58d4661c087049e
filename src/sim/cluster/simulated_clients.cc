#include "sim/cluster/simulated_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace parley::sim {
namespace {

constexpr Duration kThinkMax{60'000};
constexpr Duration kLimit{1'500'000};  // The deadline that the node gets for one attempt.
constexpr Duration kPatience{2'000'000};
constexpr Duration kPauseMin{2'000};
constexpr Duration kPauseMax{60'000};
constexpr std::uint64_t kReadsPercent = 30;
constexpr std::uint64_t kChoresPercent = 30;
constexpr std::uint64_t kLostAnswersPercent = 3;
constexpr std::uint64_t kLongestPadding = 1'500;

}  // namespace

People::People(ShippedWorld& world, const Nodes& nodes, std::size_t count, Rng rng)
    : world_(world), rng_(rng), people_(count) {
  for (const auto& node : nodes) {
    asked_.push_back(node.get());
  }
  for (std::size_t i = 0; i < count; ++i) {
    people_[i].number = i;
    people_[i].session.bytes.fill(static_cast<std::uint8_t>(i + 1));
  }
}

void People::start() {
  for (Person& person : people_) {
    think(person);
  }
}

bool People::are_done() const {
  return std::ranges::none_of(people_, [](const Person& person) { return person.is_busy; });
}

bool People::have_all_gone_on() {
  const bool all = std::ranges::all_of(people_, [](const Person& person) { return person.has_gone_on; });
  if (all) {
    for (Person& person : people_) {
      person.has_gone_on = false;
    }
  }
  return all;
}

void People::think(Person& person) {
  world_.scheduler.after(rng_.between(Duration(0), kThinkMax), [this, &person] {
    if (!is_stopping_) {
      begin(person);
    }
  });
}

chat::RequestKey People::new_request() {
  const std::uint64_t number = ++requests_;
  std::array<std::uint8_t, 10> random{};
  std::memcpy(random.data() + 2, &number, sizeof number);
  return {.id = base::make_request_id(world_.wall_clock().count(), random), .content_digest = number};
}

void People::begin(Person& person) {
  person.is_busy = true;
  person.begun = world_.history.begins();
  person.body.clear();
  person.has_chore = have_chores_ && !person.account.is_none() && rng_.chance(kChoresPercent);
  if (person.has_chore) {
    person.lost_answer.reset();
    person.command = draw_chore(person);
  } else if (person.account.is_none()) {
    person.command = chat::CreateAccount{.request = new_request(),
                                         .name = name_of(person.number),
                                         .password_hash = "$argon2id$fake",
                                         .session = person.session};
  } else if (!rng_.chance(kReadsPercent)) {
    person.body = fmt::format("{}:{} {}", person.number, ++person.messages,
                              std::string(rng_.chance(10) ? rng_.below(kLongestPadding) : 0, '.'));
    const Person& drawn = people_[rng_.below(people_.size())];
    person.recipient = drawn.account.is_none() ? person.number : drawn.number;
    person.command = chat::SendMessage{.request = new_request(),
                                       .authority = {person.account, person.session},
                                       .recipient = name_of(person.recipient),
                                       .recipient_id = {},
                                       .body = person.body};
  }
  attempt(person);
}

// The state machine refuses many of these commands. That is fine: comparing events and state hashes shows
// whether all nodes decide alike.
chat::Command People::draw_chore(Person& person) {
  const chat::RequestKey request = new_request();
  const chat::Authority self{person.account, person.session};
  const Person& other = people_[rng_.below(people_.size())];
  const std::string text = fmt::format("@{} chore {}", name_of(other.number), requests_);
  const auto change = static_cast<chat::MessageChange>(1 + rng_.below(6));
  const bool has_text = change != chat::MessageChange::retract && change < chat::MessageChange::pin;
  switch (rng_.below(room_.is_none() ? 4 : 20)) {
    case 0:
      return chat::MakeLink{request, self, {}, chat::hash_of_code(text)};
    case 1:
      return chat::WrongPassword{request, self, {}, chat::key_of_name(text), person.account};
    case 2:
      return chat::CreateRoom{request, self, {"room", "room"}, text, false, rng_.chance(50)};
    case 3:
      return chat::SetProfile{request, self, chat::FoldedName{text, text}};
    case 4:
      return chat::UpdateRoom{.request = request, .authority = self, .room = room_, .topic = text};
    case 5:
      return chat::JoinOrLeave{request, self, room_, rng_.chance(80)};
    case 6:
      return chat::ChangeMembers{request,
                                 self,
                                 room_,
                                 static_cast<chat::MemberChange>(1 + rng_.below(4)),
                                 {other.account.is_none() ? person.account : other.account}};
    case 7:
      return chat::SetSeat{request, self, room_, said_in_room_, rng_.chance(50)};
    case 8:
    case 9:
    case 10:
      return chat::ChangeMessage{request, self, said_in_room_, change, has_text ? text : ""};
    case 11:
    case 12:
    case 13:
      return chat::SendMessage{request, self, {}, {}, text, room_, said_in_room_};
    default:
      return draw_file_chore(person, request);
  }
}

// The chunk of these files is never written to any disk, so the nodes see it as lost everywhere. Uploader
// stores real chunks.
chat::Command People::draw_file_chore(Person& person, const chat::RequestKey& request) {
  const chat::Authority self{person.account, person.session};
  if (person.file.is_none()) {
    person.chunk_notes = 0;
    return chat::CreateFile{request, self, {"chore.png", "image/png", 1}};
  }
  if (person.chunk_notes < 2) {
    return chat::NoteChunk{self, person.file, chat::ChunkNumber(1), 1, {}, ++person.chunk_notes == 2};
  }
  switch (rng_.below(4)) {
    case 0:
      return chat::DeleteFile{request, self, std::exchange(person.file, {})};
    case 1:
      return chat::SetPicture{request, self, rng_.coin() ? room_ : chat::RoomId(), person.file};
    default:
      return chat::SendMessage{.request = request,
                               .authority = self,
                               .body = fmt::format("file {}", requests_),
                               .room = room_,
                               .files = {person.file}};
  }
}

void People::on_chore(Person& person, const chat::CommandResult& result) {
  const std::pair answer(result.verdict, result.position);
  if (chat::is_final(result.verdict) && chat::request_key(person.command) != nullptr &&
      std::exchange(person.lost_answer, answer).value_or(answer) != answer) {
    world_.history.report(fmt::format("a chore of {} is decided twice", name_of(person.number)));
  }
  if (rng_.chance(kChoresPercent)) {
    retry(person);
    return;
  }
  if (result.verdict == chat::Verdict::done && std::holds_alternative<chat::CreateRoom>(person.command)) {
    room_ = chat::RoomId(result.position.value());
  }
  if (result.verdict == chat::Verdict::done && std::holds_alternative<chat::CreateFile>(person.command)) {
    person.file = chat::FileId(result.position.value());
  }
  said_in_room_ = std::max(said_in_room_, result.message.id);
  done(person);
}

void People::attempt(Person& person) {
  const std::uint64_t attempt = ++person.attempt;
  world_.scheduler.after(kPatience, [this, &person, attempt] {
    if (attempt == person.attempt) {
      retry(person);
    }
  });
  ShippedNode& node = *asked_[rng_.below(asked_.size())];
  if (person.body.empty() && !person.has_chore && !person.account.is_none()) {
    read(person, node);
  } else {
    write(person, node);
  }
}

void People::retry(Person& person) {
  const std::uint64_t attempt_now = ++person.attempt;
  if (auto* message = std::get_if<chat::SendMessage>(&person.command);
      message != nullptr && world_.plant == ShippedPlant::retry_as_new) {
    message->request = new_request();
  }
  world_.scheduler.after(rng_.between(kPauseMin, kPauseMax), [this, &person, attempt_now] {
    if (attempt_now == person.attempt) {
      attempt(person);
    }
  });
}

void People::done(Person& person) {
  ++person.attempt;
  person.is_busy = false;
  person.has_gone_on = true;
  think(person);
}

void People::write(Person& person, ShippedNode& node) {
  node.write(person.command, kLimit,
             [this, &person, attempt = person.attempt](const base::Result<chat::CommandResult>& result) {
               if (attempt != person.attempt) {
                 return;
               }
               if (result && person.has_chore) {
                 on_chore(person, *result);
               } else if (result && !rng_.chance(kLostAnswersPercent)) {
                 on_result(person, *result);
               } else {
                 retry(person);
               }
             });
}

void People::on_result(Person& person, const chat::CommandResult& result) {
  const bool is_new_account = person.account.is_none();
  const bool is_there = is_new_account && result.verdict == chat::Verdict::created_before;
  if (result.verdict != chat::Verdict::done && !is_there) {
    world_.history.report(
        fmt::format("person {} is refused with verdict {}", person.number, static_cast<int>(result.verdict)));
    return;
  }
  if (is_new_account) {
    person.account = result.account;
    world_.story.tell("{} has an account", name_of(person.number));
  } else {
    world_.story.tell("{}'s message {} is acknowledged at {}", name_of(person.number), person.messages,
                      result.position.value());
    person.newest_sent = result.position;
    world_.history.sent(person.begun, person.body, result.position);
    ++writes_;
  }
  done(person);
}

void People::read(Person& person, ShippedNode& node) {
  node.read(kLimit, [this, &person, &node, attempt = person.attempt](base::Result<chat::Reader*> reader,
                                                                     const node::AsOf&) {
    if (attempt != person.attempt) {
      return;
    }
    if (!reader) {
      retry(person);
      return;
    }
    if (!room_.is_none()) {
      search(person, indexes_.try_emplace(&node, "").first->second, **reader);
    }
    on_read(person, **reader);
  });
}

// Checks that searching for the current text of each of the room's newest messages finds that message, unless
// it is retracted.
void People::search(const Person& person, chat::SearchIndex& index, chat::Reader& reader) {
  auto progress = index.follow(reader);
  while (progress == chat::SearchIndex::Progress::behind) {
    progress = index.follow(reader);
  }
  const auto page = reader.messages(person.account,
                                    {.conversation = room_, .newest_first = true, .page = {.page_size = 3}});
  if (!progress || !page) {
    return;
  }
  for (const chat::Message& message : page->items) {
    const auto hits = index.find(reader, person.account, *chat::parse_search(message.body, 0), {});
    const bool is_retracted = message.details && message.details->is_retracted;
    if (hits && std::ranges::count(hits->items, message, &chat::Hit::message) != (is_retracted ? 0 : 1)) {
      world_.history.report(fmt::format("{}'s search is wrong about the message {}", name_of(person.number),
                                        message.id.value()));
    }
  }
}

// Checks that the read includes this client's last acknowledged message, or a newer one.
void People::on_read(Person& person, chat::Reader& reader) {
  world_.history.has_read(person.begun, reader.applied());
  if (!person.newest_sent.is_none()) {
    const auto page = reader.messages(
        person.account, {.peer = name_of(person.recipient), .newest_first = true, .page = {.page_size = 1}});
    if (page && (page->items.empty() || page->items.front().id.value() < person.newest_sent.value())) {
      world_.history.report(fmt::format("{} reads at {} and does not find the message {}",
                                        name_of(person.number), reader.applied().value(),
                                        person.newest_sent.value()));
    }
  }
  world_.story.tell("{} reads what is there up to {}", name_of(person.number), reader.applied().value());
  ++reads_;
  done(person);
}

}  // namespace parley::sim

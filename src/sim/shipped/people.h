// People: each does one thing at a time, sends a message, reads, or does a chore in a room, through any node,
// and asks again with the same bytes until the outcome is known, as every client of ours does. Owned by: the
// run. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/command.h"
#include "chat/search_index.h"
#include "sim/shipped/node.h"

namespace parley::sim {

class People {
 public:
  using Nodes = std::vector<std::unique_ptr<ShippedNode>>;

  People(ShippedWorld& world, const Nodes& nodes, std::size_t count, Rng rng);

  void start();
  // From now on nobody else is asked. Not empty.
  void ask_only(std::vector<ShippedNode*> nodes) { asked_ = std::move(nodes); }
  void ask_also(ShippedNode& node) { asked_.push_back(&node); }
  // The first of them raises the format of the state.
  void give_chores() { have_chores_ = true; }
  // They finish what they do, and begin nothing new.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool are_done() const;

  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  // Each has done something since this was called last.
  [[nodiscard]] bool have_all_gone_on();

 private:
  struct Person {
    std::size_t number = 0;
    chat::SessionHash session;
    chat::AccountId account;    // none: to be made
    std::uint64_t attempt = 0;  // an answer to an earlier one comes too late
    std::uint64_t messages = 0;
    bool is_busy = false;
    bool has_gone_on = false;
    chat::Command command;
    std::size_t recipient = 0;
    base::Position newest_sent;  // to the last recipient
    std::string body;            // of the message that it sends; empty: it reads, or makes its account
    base::Position begun;
    bool has_chore = false;
    chat::FileId file;                                                    // its last
    int chunk_notes = 0;                                                  // of that
    std::optional<std::pair<chat::Verdict, base::Position>> lost_answer;  // to the chore
  };

  void think(Person& person);
  void begin(Person& person);
  void attempt(Person& person);
  void retry(Person& person);
  void done(Person& person);
  void write(Person& person, ShippedNode& node);
  void read(Person& person, ShippedNode& node);
  void on_read(Person& person, chat::Reader& reader);
  void search(const Person& person, chat::SearchIndex& index, chat::Reader& reader);
  void on_result(Person& person, const chat::CommandResult& result);
  [[nodiscard]] chat::Command draw_chore(Person& person);
  [[nodiscard]] chat::Command draw_file_chore(Person& person, const chat::RequestKey& request);
  void on_chore(Person& person, const chat::CommandResult& result);
  [[nodiscard]] chat::RequestKey new_request();
  [[nodiscard]] static std::string name_of(std::size_t number) { return "person-" + std::to_string(number); }

  ShippedWorld& world_;
  std::vector<ShippedNode*> asked_;
  Rng rng_;
  std::vector<Person> people_;
  std::map<const ShippedNode*, chat::SearchIndex> indexes_;  // each outlives its node's crashes and states
  chat::RoomId room_;
  chat::MessageId said_in_room_;  // last
  std::uint64_t requests_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t reads_ = 0;
  bool have_chores_ = false;
  bool is_stopping_ = false;
};

}  // namespace parley::sim

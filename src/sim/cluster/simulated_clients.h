// SimulatedClients generates the simulator's workload. Each client does one operation at a time, through a
// random node: it sends a message, reads, or sends an "extra command", which is a random change to a room,
// profile or file. Like Parley's real clients, it retries a write with the same bytes until it knows the
// outcome. Results go to the HistoryChecker. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/commands/command.h"
#include "chat/search/search_index.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

class People {
 public:
  using Nodes = std::vector<std::unique_ptr<ShippedNode>>;

  People(ShippedWorld& world, const Nodes& nodes, std::size_t count, Rng rng);

  void start();
  // Sends all further requests to these nodes. `nodes` must not be empty.
  void ask_only(std::vector<ShippedNode*> nodes) { asked_ = std::move(nodes); }
  void ask_also(ShippedNode& node) { asked_.push_back(&node); }
  // Adds extra commands to the workload. The first of them raises the state format.
  void give_chores() { have_chores_ = true; }
  // Lets the clients finish their current operations without starting new ones.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool are_done() const;

  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  // Returns true if every client has completed an operation since this method last returned true.
  [[nodiscard]] bool have_all_gone_on();

 private:
  struct Person {
    std::size_t number = 0;
    chat::SessionHash session;
    chat::AccountId account;    // None until the account has been created.
    std::uint64_t attempt = 0;  // Responses to earlier attempts are ignored.
    std::uint64_t messages = 0;
    bool is_busy = false;
    bool has_gone_on = false;
    chat::Command command;
    std::size_t recipient = 0;
    base::Position newest_sent;  // The position of its last acknowledged message, sent to `recipient`.
    std::string body;            // The text of the message being sent. Empty for any other operation.
    base::Position begun;        // HistoryChecker::highest_observed() when the operation began.
    bool has_chore = false;
    chat::FileId file;    // The file that it created last.
    int chunk_notes = 0;  // How many NoteChunk commands it has sent for `file`.
    // An earlier result of the current extra command, which each retry must repeat.
    std::optional<std::pair<chat::Verdict, base::Position>> lost_answer;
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
  // One search index per node. It outlives the node's crashes and snapshot installs.
  std::map<const ShippedNode*, chat::SearchIndex> indexes_;
  chat::RoomId room_;
  chat::MessageId said_in_room_;
  std::uint64_t requests_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t reads_ = 0;
  bool have_chores_ = false;
  bool is_stopping_ = false;
};

}  // namespace parley::sim

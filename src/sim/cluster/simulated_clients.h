// SimulatedClients generates the simulator's workload. Each client does one operation at a time, through a
// random node: it sends a message, reads, or sends an "extra command", which is another random change, for
// example to a room, profile or file. Like Parley's real clients, it retries a write with the same bytes
// until it knows the outcome. Results go to the HistoryChecker. Not thread-safe.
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

class SimulatedClients {
 public:
  using Nodes = std::vector<std::unique_ptr<SimulatedNode>>;

  SimulatedClients(NodeContext& context, const Nodes& nodes, std::size_t count, Rng rng);

  void start();
  // Sends all further requests to these nodes. `nodes` must not be empty.
  void use_only(std::vector<SimulatedNode*> nodes) { nodes_ = std::move(nodes); }
  void also_use(SimulatedNode& node) { nodes_.push_back(&node); }
  // Adds "extra commands" to the workload, such as room messages and random changes to rooms, profiles and
  // files. They need a newer state format than the rest of the workload.
  void enable_extra_commands() { extra_commands_enabled_ = true; }
  // Lets the clients finish their current operations without starting new ones.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool are_idle() const;

  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  // Returns true if every client has completed an operation since this method last returned true.
  [[nodiscard]] bool have_all_progressed();

 private:
  struct Client {
    std::size_t number = 0;
    chat::SessionHash session;
    chat::AccountId account;  // None until the account has been created.
    // The number of the current attempt. Responses to earlier attempts are ignored.
    std::uint64_t attempt = 0;
    std::uint64_t messages = 0;
    bool is_busy = false;
    bool has_progressed = false;
    chat::Command command;
    std::size_t recipient = 0;
    base::Position newest_sent;        // The position of the client's last acknowledged direct message.
    std::string body;                  // The text of the direct message being sent. Otherwise empty.
    base::Position observed_at_start;  // HistoryChecker::highest_observed() when the operation began.
    bool is_extra_command = false;
    chat::FileId file;    // The client's current file, or none if it must create one.
    int chunk_notes = 0;  // How many NoteChunk commands this client has sent for `file`.
    // The final verdict (see chat::is_final()) and the position from an earlier attempt at `command`. Set
    // only for an extra command (see enable_extra_commands()) with a request id. A retry that gets a final
    // verdict must return the same pair.
    std::optional<std::pair<chat::Verdict, base::Position>> previous_result;
  };

  void begin_after_pause(Client& client);
  void begin(Client& client);
  void attempt(Client& client);
  void retry(Client& client);
  void finish(Client& client);
  void write(Client& client, SimulatedNode& node);
  void read(Client& client, SimulatedNode& node);
  void on_read(Client& client, chat::Reader& reader);
  void search(const Client& client, chat::SearchIndex& index, chat::Reader& reader);
  void on_result(Client& client, const chat::CommandResult& result);
  [[nodiscard]] chat::Command draw_extra_command(Client& client);
  [[nodiscard]] chat::Command draw_file_command(Client& client, const chat::RequestKey& request);
  void on_extra_result(Client& client, const chat::CommandResult& result);
  [[nodiscard]] chat::RequestKey new_request();
  [[nodiscard]] static std::string name_of(std::size_t number) { return "person-" + std::to_string(number); }

  NodeContext& context_;
  std::vector<SimulatedNode*> nodes_;
  Rng rng_;
  std::vector<Client> clients_;
  // One search index per node. It outlives the node's crashes and snapshot installs.
  std::map<const SimulatedNode*, chat::SearchIndex> indexes_;
  chat::RoomId room_;
  chat::MessageId newest_room_message_;
  std::uint64_t requests_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t reads_ = 0;
  bool extra_commands_enabled_ = false;
  bool is_stopping_ = false;
};

}  // namespace parley::sim

// Recorder collects the events of a simulated run. Until start() is called, it records nothing and costs
// almost nothing. The simulator calls start() only for a run with Detail::all_events (see simulator.h). Not
// thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "lab/simulation/event_queue.h"
#include "lab/simulation/run_record.h"

namespace parley::lab {

class SimulatedServer;

class Recorder {
 public:
  explicit Recorder(const EventQueue& queue) : queue_(queue) {}

  // Begins to record, with the current time as time 0. The servers must outlive all further calls.
  void start(const std::vector<const SimulatedServer*>& servers);
  [[nodiscard]] bool is_recording() const { return is_recording_; }
  void begin_step(std::size_t step) { step_ = step; }

  // Records an event and returns its index, or returns nullopt before start(). Pass a transmission's
  // `arrives_at` as a time on the EventQueue's clock, not relative to the start of the recording.
  std::optional<std::size_t> add(decltype(Event::what) what);
  void mark_lost(std::optional<std::size_t> transmission);
  // Adds a StoreChange for each server whose stored chat messages have changed. add() calls this before it
  // records an event, so that a server's write precedes the transmissions about that write.
  void add_store_changes();

  [[nodiscard]] std::vector<Event> take_events() { return std::move(events_); }

 private:
  struct WatchedStore {
    const SimulatedServer* server = nullptr;
    int changed_rows = 0;
    std::vector<std::string> texts;
  };

  const EventQueue& queue_;
  bool is_recording_ = false;
  Duration started_at_{};
  std::size_t step_ = 0;
  std::vector<WatchedStore> stores_;
  std::vector<Event> events_;
};

}  // namespace parley::lab

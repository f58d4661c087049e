// IntegrationSettingTable holds the rate limits, whether push is on, and the receivers version. These values
// are rows of the SQL table `setting`, and are cached because every send needs the rate limits.
//
// The rows exist from state format 7 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/model/integration_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class IntegrationSettingTable {
 public:
  IntegrationSettingTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v7_integrations) {}
  void clear_cache() { cached_.reset(); }

  [[nodiscard]] IntegrationSettings get() { return values().settings; }
  void set_push_enabled(bool is_enabled);
  void set_rate_limits(const RateLimit& bots, const RateLimit& people);

  // The receivers version is the last position that created, changed or deleted a subscription, an outgoing
  // hook or a slash command, or none if there has never been one. The code that delivers messages keeps a
  // list of these receivers, and reads the list again only when the version has changed.
  [[nodiscard]] Position receivers_version() { return values().receivers_version; }
  void set_receivers_version(Position position);

 private:
  struct Values {
    IntegrationSettings settings;
    Position receivers_version;
  };
  [[nodiscard]] const Values& values();
  void put(int id, std::uint64_t value);

  Statements sql_;
  std::optional<Values> cached_;
};

}  // namespace parley::chat

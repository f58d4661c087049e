#include "chat/tables/integrations/integration_setting_table.h"

#include <algorithm>

namespace parley::chat {
namespace {

// The ids of the rows in table `setting`. Ids 1 to 4 are the registration setting and the file limits.
constexpr int kPushIsOffSetting = 5;
constexpr int kBotRateSetting = 6;
constexpr int kBotBurstSetting = 7;
constexpr int kPersonRateSetting = 8;
constexpr int kPersonBurstSetting = 9;
constexpr int kReceiversVersionSetting = 10;

struct IntegrationSettingRow {
  int id = 0;
  std::uint64_t value = 0;
};

}  // namespace

const IntegrationSettingTable::Values& IntegrationSettingTable::values() {
  if (cached_) {
    return *cached_;
  }
  const auto rows = sql_.all<IntegrationSettingRow>("SELECT id, value FROM setting WHERE id BETWEEN ? AND ?",
                                                    kPushIsOffSetting, kReceiversVersionSetting);
  // Leaves `value` at its default if the setting has no row.
  const auto load = [&rows]<class T>(int id, T& value) {
    if (const auto row = std::ranges::find(rows, id, &IntegrationSettingRow::id); row != rows.end()) {
      value = static_cast<T>(row->value);
    }
  };
  Values loaded;
  bool is_push_off = false;
  load(kPushIsOffSetting, is_push_off);
  loaded.settings.is_push_enabled = !is_push_off;
  load(kBotRateSetting, loaded.settings.bots.per_minute);
  load(kBotBurstSetting, loaded.settings.bots.burst);
  load(kPersonRateSetting, loaded.settings.people.per_minute);
  load(kPersonBurstSetting, loaded.settings.people.burst);
  load(kReceiversVersionSetting, loaded.receivers_version);
  cached_ = loaded;
  return *cached_;
}

void IntegrationSettingTable::set_push_enabled(bool is_enabled) {
  put(kPushIsOffSetting, is_enabled ? 0U : 1U);
}

void IntegrationSettingTable::set_rate_limits(const RateLimit& bots, const RateLimit& people) {
  put(kBotRateSetting, bots.per_minute);
  put(kBotBurstSetting, bots.burst);
  put(kPersonRateSetting, people.per_minute);
  put(kPersonBurstSetting, people.burst);
}

void IntegrationSettingTable::set_receivers_version(Position position) {
  put(kReceiversVersionSetting, position.value());
}

void IntegrationSettingTable::put(int id, std::uint64_t value) {
  clear_cache();
  sql_.execute("INSERT OR REPLACE INTO setting VALUES (?, ?)", id, value);
}

}  // namespace parley::chat

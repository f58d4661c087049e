#include "lab/experiment/message_texts.h"

#include <array>
#include <string>
#include <string_view>

namespace parley::lab {

void assign_message_texts(Schedule& schedule) {
  constexpr std::array<std::string_view, 6> kTexts{"Lunch at noon?",    "Pizza today?", "I'll book a table.",
                                                   "Bring your notes.", "On my way.",   "See you there."};
  std::size_t count = 0;
  for (Step& step : schedule.steps) {
    if (auto* const send = std::get_if<SendStep>(&step.action)) {
      send->text =
          count < kTexts.size() ? std::string(kTexts[count]) : "Message " + std::to_string(count + 1);
      ++count;
    }
  }
}

}  // namespace parley::lab

// ImportScene imports small Slack exports into a real state machine, and shows the resulting chat from a
// user's point of view. The chat starts with the accounts ann and bob, to which the export's users U1 and U2
// are linked.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "importer/writer/write_history.h"
#include "tests/importer/importer_fixture.h"
#include "tests/importer/state_destination.h"

namespace parley::importer {

// Returns the JSON of a Slack message that U2 sent at the Unix time `second`. Its text is "m" followed by
// that number. `more` holds further JSON members, each with a leading comma. They may override the sender,
// the time or the text.
inline std::string slack_post(int second, const std::string& more = "") {
  return fmt::format(R"({{"user": "U2", "ts": "{0}", "text": "m{0}"{1}}})", second, more);
}

struct FakeSlack final : outbound::Sender {
  outbound::Result send(const outbound::Request& request, const std::stop_token&) override {
    requests.push_back(request);
    return response;
  }
  outbound::Result response;
  std::vector<outbound::Request> requests;
};

struct ImportScene {
  explicit ImportScene(const chat::FormatLimits& limits = {}) : harness(limits) {}

  void set_posts(const std::string& folder, const Texts& posts) {
    files[folder + "/1970-01-01.json"] = fmt::format("[{}]", fmt::join(posts, ","));
  }

  // Returns the error, or an empty string after filling `counts` and `report`.
  std::string run() {
    const Archive archive = memory_archive(files);
    History history;
    Accounts accounts(destination, "test", links);
    EXPECT_TRUE(accounts.attach_to(history.directory()));
    if (const auto format = read_export(archive, history); !format) {
      return format.error();
    }
    FileCopier copier(archive, slack, destination, file_options);
    const auto written =
        write_history(history, accounts, copier, destination, [](const auto&, const auto&) {});
    counts = written.value_or(Counts());
    report = history.report();
    return written ? "" : written.error();
  }

  // Runs the import, and interrupts it before the first proposal that begins with a command of type `Kind`.
  template <class Kind>
  void run_until() {
    destination.before_proposal = [](const chat::Command& command) {
      return !std::holds_alternative<Kind>(command);
    };
    EXPECT_THAT(run(), ::testing::EndsWith("interrupted"));
    destination.before_proposal = {};
  }

  // Returns the room as ann sees it, or an empty view if she cannot see it.
  chat::RoomView room(const std::string& name) {
    return harness.read().room(ann.id, {}, name).value_or(chat::RoomView());
  }
  // `place` is the name of a room, or "@bob" for ann's direct conversation with bob.
  std::vector<chat::Message> messages(const std::string& place) {
    chat::MessageQuery query = place.starts_with('@') ? chat::MessageQuery{.peer = place.substr(1)}
                                                      : chat::MessageQuery{.conversation = room(place).id};
    std::vector<chat::Message> found;
    do {
      const auto page = harness.read().messages(ann.id, query).value();
      found.insert(found.end(), page.items.begin(), page.items.end());
      query.page.page_token = page.next_page_token;
    } while (!query.page.page_token.empty());
    return found;
  }
  Texts texts(const std::string& place) {
    Texts bodies;
    for (const chat::Message& message : messages(place)) {
      bodies.push_back(message.body);
    }
    return bodies;
  }
  [[nodiscard]] Subjects reported(Reason reason) const {
    return report.findings().contains(reason) ? report.findings().at(reason).subjects : Subjects();
  }
  chat::RoomId create_room(const chat::testing::User& owner, const std::string& name) {
    return chat::RoomId(
        harness.apply_as<chat::CreateRoom>(owner, chat::NormalizedName{name, name}).position.value());
  }

  chat::testing::ChatHarness harness;
  chat::testing::User ann = harness.create_account("ann");
  chat::testing::User bob = harness.create_account("bob");
  StateDestination destination{harness};
  FakeSlack slack;
  FileOptions file_options;
  AccountLinks links = {{"ann", "ann"}, {"bob", "bob"}};
  FileContents files = {
      {"users.json",
       R"([{"id": "U1", "name": "ann"}, {"id": "U2", "name": "bob"}, {"id": "U3", "name": "cy"}])"},
      {"channels.json",
       R"([{"id": "C1", "name": "general", "creator": "U2", "members": ["U1", "U2", "U3"]}])"},
      {"dms.json", R"([{"id": "D1", "members": ["U1", "U2"]}])"}};
  Counts counts;
  Report report;
};

}  // namespace parley::importer

// Tests `parley chat` in a real terminal against a scripted server: line editing, redrawing around incoming
// messages, and how the outcome of each send is shown.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/tmux.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;

// Matches text that reports a send as failed. It does not match the notice "not sent yet, retrying".
::testing::Matcher<std::string> reports_failure() {
  return ::testing::AnyOf(HasSubstr("NOT SENT"), HasSubstr("failed"), HasSubstr("refused"));
}

// Provides the fake server's script for a conversation between ann (account 1) and bob (account 2). The
// script records which messages ann has sent, and which she has marked as read. It also delivers the messages
// that the test sends as bob.
class FakeConversation {
 public:
  [[nodiscard]] Script script() {
    Script script;
    script.log_in = [](grpc::ServerContext&, const v1::LogInRequest& request, v1::LogInResponse& response) {
      response.mutable_account()->set_name(request.name());
      response.mutable_account()->set_id(1);
      response.set_token("t");
      return grpc::Status::OK;
    };
    script.get_account = [](grpc::ServerContext&, const v1::GetAccountRequest&,
                            v1::GetAccountResponse& response) {
      response.mutable_account()->set_name("bob");
      response.mutable_account()->set_id(2);
      return grpc::Status::OK;
    };
    script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&,
                              v1::ListMessagesResponse& response) {
      *response.add_messages() = message(5, 2, "from yesterday");
      return grpc::Status::OK;
    };
    script.mark_read = [this](grpc::ServerContext&, const v1::MarkReadRequest& request,
                              v1::MarkReadResponse&) {
      const std::scoped_lock lock(mutex_);
      marked_read_.insert(marked_read_.end(), request.message_ids().begin(), request.message_ids().end());
      return grpc::Status::OK;
    };
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse& response) {
      if (request.recipient_id() != 2 || request.body() == "refuse me") {
        return refused_status(grpc::StatusCode::NOT_FOUND, "Recipient does not exist.", 9);
      }
      if (request.body().starts_with("lose ")) {
        if (grpc::Status lost = simulate_lost_reply(request.request_id(), request.body()); !lost.ok()) {
          return lost;
        }
      }
      const std::scoped_lock lock(mutex_);
      sent_.push_back(request.body());
      *response.mutable_message() = message(100 + sent_.size(), 1, request.body());
      return grpc::Status::OK;
    };
    script.watch = [this](grpc::ServerContext& context, const v1::WatchRequest&,
                          grpc::ServerWriter<v1::WatchResponse>& writer) {
      v1::WatchResponse start;
      start.set_position(10);
      start.mutable_heartbeat();
      writer.Write(start);
      const bool ended = wait_until([&] {
        if (const auto incoming = take_incoming()) {
          v1::WatchResponse event;
          event.set_position(incoming->id());
          *event.mutable_message() = *incoming;
          writer.Write(event);
        }
        if (is_resync_due_.exchange(false)) {
          v1::WatchResponse resync;
          resync.mutable_resync();
          writer.Write(resync);
        }
        return context.IsCancelled();
      });
      EXPECT_TRUE(ended);
      return grpc::Status::CANCELLED;
    };
    return script;
  }

  void send_as_bob(const std::string& body) {
    const std::scoped_lock lock(mutex_);
    incoming_ = message(++next_id_, 2, body);
  }
  // Makes the open watch report that the node cannot replay the events that the client has missed.
  void send_resync() { is_resync_due_ = true; }
  [[nodiscard]] std::vector<std::string> sent() {
    const std::scoped_lock lock(mutex_);
    return sent_;
  }
  [[nodiscard]] std::vector<std::uint64_t> marked_read() {
    const std::scoped_lock lock(mutex_);
    return marked_read_;
  }
  // Returns the request id of every attempt to send a message that starts with "lose ".
  [[nodiscard]] std::vector<std::string> request_ids() {
    const std::scoped_lock lock(mutex_);
    return request_ids_;
  }
  // Unblocks the retries that follow a lost reply. The test calls this once the screen has reported the
  // failed attempt, so that a retry cannot finish first.
  void allow_retries() { are_retries_allowed_ = true; }

 private:
  // Handles one attempt to send a message that starts with "lose ". The attempts end as follows:
  // 1. The first fails as if its reply was lost.
  // 2. The second waits for allow_retries(), and is then refused for overload.
  // 3. The third succeeds, except for the text "lose for good", which keeps being refused for overload.
  // The text "lose late" gets one refusal for lack of a leader before this sequence begins.
  grpc::Status simulate_lost_reply(const std::string& request_id, const std::string& body) {
    std::size_t attempt = 0;
    {
      const std::scoped_lock lock(mutex_);
      request_ids_.push_back(request_id);
      attempt = request_ids_.size();
    }
    const std::size_t late = body == "lose late" ? 1 : 0;
    if (attempt == late) {
      return refused_status(grpc::StatusCode::UNAVAILABLE, "no leader yet");
    }
    if (attempt == late + 1) {
      return {grpc::StatusCode::UNAVAILABLE, "the reply was lost"};
    }
    EXPECT_TRUE(wait_until([this] { return are_retries_allowed_.load(); }));
    if (attempt == late + 2 || body == "lose for good") {
      return refused_status(grpc::StatusCode::RESOURCE_EXHAUSTED, "too much to do");
    }
    return grpc::Status::OK;
  }
  static v1::Message message(std::uint64_t id, std::uint64_t sender, const std::string& body) {
    v1::Message message;
    message.set_id(id);
    message.set_sender_id(sender);
    message.set_sender(sender == 1 ? "ann" : "bob");
    message.set_recipient_id(3 - sender);
    message.set_body(body);
    return message;
  }
  std::optional<v1::Message> take_incoming() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(incoming_, std::nullopt);
  }
  std::mutex mutex_;
  std::uint64_t next_id_ = 20;
  std::optional<v1::Message> incoming_;
  std::vector<std::string> sent_;
  std::vector<std::uint64_t> marked_read_;
  std::vector<std::string> request_ids_;
  std::atomic<bool> are_retries_allowed_ = false;
  std::atomic<bool> is_resync_due_ = false;
};

class ChatScreen : public ::testing::Test {
 protected:
  ChatScreen() : server_(conversation_.script()), cli_(to_string(server_.address())) {
    EXPECT_EQ(cli_.run({"login", "ann", "--password-stdin"}, "password\n").exit_code, 0);
  }
  [[nodiscard]] std::string command(const std::string& locale = "C.UTF-8") const {
    return fmt::format("XDG_CONFIG_HOME={} LC_ALL={} TZ=UTC {} chat bob; echo left with $?",
                       cli_.config_home().string(), locale, program("parley").string());
  }
  FakeConversation conversation_;
  ScriptedServer server_;
  CliRunner cli_;
};

TEST_F(ChatScreen, IncomingMessageAppearsAboveHalfTypedLine) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("bob: from yesterday")) << terminal.screen();
  terminal.type("half a line, über");
  terminal.press("Left");
  ASSERT_TRUE(terminal.wait_for("half a line, über"));
  conversation_.send_as_bob("hello, hear \x1b[2Jme");
  ASSERT_TRUE(terminal.wait_for("bob: hello, hear \\x1b[2Jme")) << terminal.screen();
  ASSERT_TRUE(terminal.wait_until([](const std::string& screen) {
    const auto line = screen.find("\nann> half a line, über");
    return line != std::string::npos && line > screen.find("bob: hello") &&
           line == screen.rfind("\nann> half");
  })) << terminal.screen();
  terminal.type("e");  // The cursor must still be before the last letter.
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("you: half a line, übeer")) << terminal.screen();
  EXPECT_THAT(conversation_.sent(), ElementsAre("half a line, übeer"));
  EXPECT_THAT(conversation_.marked_read(), ElementsAre(5, 21)) << "what was shown is marked as read";
  terminal.type("/quit");
  terminal.press("Enter");
  EXPECT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
}

TEST_F(ChatScreen, ResyncWarnsThatMessagesMayBeMissing) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  EXPECT_THAT(terminal.screen(), Not(HasSubstr("may be missing")));
  conversation_.send_resync();
  EXPECT_TRUE(terminal.wait_for("-- messages may be missing")) << terminal.screen();
}

TEST_F(ChatScreen, BlankLineIsNotSent) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  for (const char* const line : {"   ", "and then"}) {
    terminal.type(line);
    terminal.press("Enter");
  }
  ASSERT_TRUE(terminal.wait_for("you: and then")) << terminal.screen();
  EXPECT_THAT(conversation_.sent(), ElementsAre("and then"));
  EXPECT_THAT(terminal.screen(), Not(reports_failure()));
}

TEST_F(ChatScreen, WrappedLineSurvivesIncomingMessage) {
  const Tmux terminal(command(), 40, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  const std::string line = "one two three four five six seven eight nine ten eleven twelve";
  terminal.type(line);
  ASSERT_TRUE(terminal.wait_for("twelve"));
  conversation_.send_as_bob("in between");
  ASSERT_TRUE(terminal.wait_for("bob: in between")) << terminal.screen();
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([this](const std::string&) { return !conversation_.sent().empty(); }));
  EXPECT_THAT(conversation_.sent(), ElementsAre(line));
}

std::size_t count_occurrences(const std::string& screen, std::string_view text) {
  std::size_t found = 0;
  for (auto at = screen.find(text); at != std::string::npos; at = screen.find(text, at + 1)) {
    ++found;
  }
  return found;
}

TEST_F(ChatScreen, ResizingDoesNotDuplicateInputLine) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("begin " + std::string(100, 'x') + " end");
  ASSERT_TRUE(terminal.wait_for(" end")) << terminal.screen();
  for (const int columns : {40, 30, 90}) {
    terminal.resize(columns, 24);
    // The CLI redraws its input line after a resize before it handles the next key. So once this "!" is on
    // the screen, the redraw is complete.
    terminal.type("!");
    ASSERT_TRUE(terminal.wait_until([&](const std::string& screen) {
      return screen.contains('!') && count_occurrences(screen, "begin") == 1;
    })) << terminal.screen();
    terminal.press("BSpace");
    ASSERT_TRUE(terminal.wait_until([&](const std::string& screen) { return !screen.contains('!'); }))
        << terminal.screen();
  }
  EXPECT_EQ(count_occurrences(terminal.screen(), "from yesterday"), 1U) << terminal.screen();
}

TEST_F(ChatScreen, WrappedLineAppearsOnceAfterSending) {
  const Tmux terminal(command(), 40, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  // The first line spans several rows, the second ends exactly in the last column, and the third has
  // double-width characters.
  std::string wide = "begin ";
  for (int i = 0; i < 20; ++i) {
    wide += "\u4e16\u754c";
  }
  const std::vector<std::string> lines = {"begin " + std::string(100, 'x'), "begin " + std::string(69, 'x'),
                                          wide};
  for (const std::string& line : lines) {
    terminal.type(line);
    terminal.press("Enter");
    ASSERT_TRUE(terminal.wait_until([this, &line](const std::string&) {
      const auto sent = conversation_.sent();
      return !sent.empty() && sent.back() == line;
    })) << terminal.screen();
  }
  ASSERT_TRUE(terminal.wait_until([&](const std::string& screen) {
    return count_occurrences(screen, "you: begin") == lines.size();
  })) << terminal.screen();
  EXPECT_EQ(count_occurrences(terminal.screen(), "begin"), lines.size()) << terminal.screen();
}

TEST_F(ChatScreen, InputTallerThanScreenIsShownInPart) {
  const Tmux terminal(command(), 40, 8);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  std::string line = "begin\n";
  for (int i = 10; i < 30; ++i) {
    line += "row " + std::to_string(i) + "\n";
  }
  line += "end";
  terminal.type("\x1b[200~" + line + "\x1b[201~");
  ASSERT_TRUE(terminal.wait_until([&](const std::string&) { return terminal.last_line() == "end"; }))
      << terminal.screen();
  const int above = terminal.scrollback_rows();
  terminal.type(" of it");
  ASSERT_TRUE(terminal.wait_for("end of it")) << terminal.screen();
  EXPECT_EQ(terminal.scrollback_rows(), above) << "typing does not scroll the screen";
  terminal.press("Home");
  ASSERT_TRUE(terminal.wait_until([](const std::string& screen) {
    return screen.starts_with("ann> begin\n") && screen.contains("row 16") && !screen.contains("row 17");
  })) << terminal.screen();
  terminal.type("x");
  ASSERT_TRUE(terminal.wait_for("ann> xbegin")) << terminal.screen();
  EXPECT_EQ(terminal.scrollback_rows(), above);
  terminal.press("End");
  ASSERT_TRUE(terminal.wait_for("end of it")) << terminal.screen();
  terminal.resize(40, 16);
  terminal.type(".");
  ASSERT_TRUE(terminal.wait_for("end of it.")) << terminal.screen();
  EXPECT_EQ(count_occurrences(terminal.transcript(), "from yesterday"), 1U) << terminal.transcript();
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([this](const std::string&) { return !conversation_.sent().empty(); }));
  EXPECT_THAT(conversation_.sent(), ElementsAre("x" + line + " of it."));
}

TEST_F(ChatScreen, EnterErasesWrappedPrompt) {
  EXPECT_EQ(cli_.run({"login", "a-rather-long-name", "--password-stdin"}, "password\n").exit_code, 0);
  const Tmux terminal(command(), 17, 24);
  ASSERT_TRUE(terminal.wait_for("a-rather-long-nam\ne>")) << terminal.screen();
  terminal.type("hello");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([&](const std::string& screen) {
    return screen.contains("you: hello") && terminal.last_line() == "e>";
  })) << terminal.screen();
  EXPECT_EQ(terminal.screen().find("a-rather"), terminal.screen().rfind("a-rather")) << terminal.screen();
}

TEST_F(ChatScreen, PastedTextIsOneMessage) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("\x1b[200~milk\t2\nbread\t1\n\x1b[201~");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("you: milk    2")) << terminal.screen();
  EXPECT_THAT(conversation_.sent(), ElementsAre("milk\t2\nbread\t1"));
}

TEST_F(ChatScreen, EveryAcceptLineKeySendsTheLine) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  for (const char* const key : {"C-o", "C-j", "C-m"}) {
    terminal.type(key);
    terminal.press(key);
    ASSERT_TRUE(terminal.wait_for(fmt::format("you: {}", key))) << terminal.screen();
  }
  EXPECT_THAT(conversation_.sent(), ElementsAre("C-o", "C-j", "C-m"));
}

TEST_F(ChatScreen, PathIsNotParsedAsSlashCommand) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  const char* const lines[] = {"/srv/data is full", "//Help",    "/nosuch thing",
                               "//nas/share/file",  "// a note", "/ 2"};
  for (const char* const line : lines) {
    terminal.type(line);
    terminal.press("Enter");
  }
  ASSERT_TRUE(terminal.wait_for("you: / 2")) << terminal.screen();
  terminal.type("/QUIT ");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), HasSubstr("unknown command /nosuch thing; type /help for a list, or "
                                           "//nosuch thing to send"));
  EXPECT_THAT(conversation_.sent(),
              ElementsAre("/srv/data is full", "/Help", "//nas/share/file", "// a note", "/ 2"));
}

// readline overestimates the width of joined emoji, so its own redraw would erase lines above the input.
TEST_F(ChatScreen, JoinedEmojiDoNotEraseLinesAbove) {
  const Tmux terminal(command(), 60, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  std::string text = "begin ";
  for (int i = 0; i < 10; ++i) {
    text += "\U0001f469\u200d\U0001f680";
  }
  terminal.type(text + "b");
  terminal.press("Left");
  terminal.type("a");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("you: begin")) << terminal.screen();
  EXPECT_THAT(conversation_.sent(), ElementsAre(text + "ab"));
  EXPECT_THAT(terminal.screen(), HasSubstr("from yesterday"));
  EXPECT_EQ(count_occurrences(terminal.screen(), "begin"), 1U) << terminal.screen();
}

TEST_F(ChatScreen, AcceptsUnicodeInputInAnyLocale) {
  for (const char* const locale : {"C", "", "xx_XX.UTF-8", "de_DE.ISO-8859-1"}) {
    SCOPED_TRACE(locale);
    const Tmux terminal(command(locale), 80, 24);
    ASSERT_TRUE(terminal.wait_for("from yesterday"));
    const std::string text = "Gr\u00fc\u00dfe \u4e16\u754c \u05e9\u05dc\u05d5\u05dd \U0001f600";
    terminal.type(text + "\u00fc");
    terminal.press("BSpace");
    terminal.type(".");
    terminal.press("Enter");
    ASSERT_TRUE(terminal.wait_for("you: " + text + ".")) << terminal.screen();
    EXPECT_EQ(conversation_.sent().back(), text + ".");
  }
}

TEST_F(ChatScreen, LineEditingResumesAfterCtrlZ) {
  const Tmux terminal("PS1='$ ' bash --norc --noprofile -i", 100, 24);
  terminal.type(command());
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("from yesterday")) << terminal.screen();
  terminal.type("one");
  ASSERT_TRUE(terminal.wait_for("ann> one"));
  terminal.press("C-z");
  ASSERT_TRUE(terminal.wait_for("Stopped")) << terminal.screen();
  terminal.type("fg");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([&](const std::string&) { return terminal.last_line() == "ann> one"; }))
      << terminal.screen();
  terminal.type(" tw");
  terminal.press("Left");
  terminal.type("x");
  ASSERT_TRUE(terminal.wait_until([&](const std::string&) { return terminal.last_line() == "ann> one txw"; }))
      << terminal.screen();
  terminal.press("Enter");
  EXPECT_TRUE(terminal.wait_for("you: one txw")) << terminal.screen();
}

TEST_F(ChatScreen, ShowsPromptAfterStartingInBackground) {
  const Tmux terminal("PS1='$ ' bash --norc --noprofile -i", 100, 24);
  terminal.type("(" + command() + ") &");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([&](const std::string& screen) {
    terminal.press("Enter");  // The shell reports a stopped job at its next prompt.
    return screen.contains("Stopped");
  })) << terminal.screen();
  terminal.type("fg");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([&](const std::string&) { return terminal.last_line() == "ann>"; }))
      << terminal.screen();
}

TEST_F(ChatScreen, EditingHistoryEntryLeavesOriginalUnchanged) {
  const Tmux terminal(command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("one");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("you: one")) << terminal.screen();
  terminal.press("Up");
  terminal.type(" more");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("you: one more")) << terminal.screen();
  terminal.press("Up");
  terminal.press("Up");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_until([this](const std::string&) { return conversation_.sent().size() == 3; }))
      << terminal.screen();
  EXPECT_THAT(conversation_.sent(), ElementsAre("one", "one more", "one"));
}

TEST_F(ChatScreen, RefusedMessageIsMarkedNotSent) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("refuse me");
  terminal.press("Enter");
  EXPECT_TRUE(terminal.wait_for("!! NOT SENT: \"refuse me\": Recipient does not exist."))
      << terminal.screen();
  terminal.type("/help");
  terminal.press("Enter");
  EXPECT_TRUE(terminal.wait_for("/quit   leave"));
  terminal.press("C-c");
  EXPECT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
}

TEST_F(ChatScreen, J22_LostReplyIsShownAsUnknownAndRetriedUntilSent) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("lose my reply");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("-- unknown whether it was sent, retrying: \"lose my reply\""))
      << terminal.screen();
  EXPECT_THAT(terminal.screen(), AllOf(Not(reports_failure()), Not(HasSubstr("you: lose my reply"))));
  conversation_.allow_retries();
  ASSERT_TRUE(terminal.wait_for("you: lose my reply")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), Not(reports_failure()));
  EXPECT_THAT(conversation_.request_ids(), AllOf(SizeIs(3), Each(conversation_.request_ids().front())));
  terminal.type("/quit");
  terminal.press("Enter");
  EXPECT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
}

// The first attempt is refused, so the screen says "not sent yet". The second attempt loses its reply, so the
// screen must then say that the outcome is unknown.
TEST_F(ChatScreen, J22_ReportsOutcomeThatBecomesUnknownOnLaterAttempt) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("lose late");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("-- not sent yet, retrying: \"lose late\"")) << terminal.screen();
  ASSERT_TRUE(terminal.wait_for("-- unknown whether it was sent, retrying: \"lose late\""))
      << terminal.screen();
  conversation_.allow_retries();
  EXPECT_TRUE(terminal.wait_for("you: lose late")) << terminal.screen();
}

TEST_F(ChatScreen, J22_QuittingDuringRetryReportsUnknownOutcomeAndRetryCommand) {
  const Tmux terminal(command(), 100, 24);
  ASSERT_TRUE(terminal.wait_for("from yesterday"));
  terminal.type("lose for good");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("-- unknown whether it was sent, retrying")) << terminal.screen();
  conversation_.allow_retries();
  terminal.type("/quit");
  terminal.press("Enter");
  ASSERT_TRUE(terminal.wait_for("left with 4")) << terminal.screen();
  EXPECT_THAT(terminal.screen(),
              AllOf(HasSubstr("!! UNKNOWN whether it was sent: \"lose for good\""), Not(reports_failure()),
                    HasSubstr("parley send bob --recipient-id 2 --request-id " +
                              conversation_.request_ids().front())));
}

}  // namespace
}  // namespace parley::testing

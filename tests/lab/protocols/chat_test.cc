// Tests the lab's chat on its own: the store, the limits and the JSON encoding.
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "lab/chat/chat_store.h"
#include "lab/chat/request_json.h"

namespace parley::lab {
namespace {

using Names = std::vector<std::string>;

class ChatStoreTest : public testing::Test {
 protected:
  ChatStoreTest() {
    for (const Credentials& account : {alice_, bob_, carol_}) {
      store_.execute(CreateAccount{account});
    }
  }

  Response send(const Credentials& from, const Credentials& to, const std::string& id,
                std::int64_t order = 0) {
    return store_.execute(SendMessage{from, to.user, "text of " + id}, {.id = {id}, .order = order});
  }

  Names listed_ids(const Credentials& account) {
    Names ids;
    for (const ChatMessage& message : store_.execute(ListMessages{account}).messages) {
      ids.push_back(message.id.text);
    }
    return ids;
  }

  const Credentials alice_{"alice", "a"};
  const Credentials bob_{"bob", "b"};
  const Credentials carol_{"carol", "c"};
  SQLite::Database database_{":memory:", SQLite::OPEN_READWRITE};
  ChatStore store_{database_};
};

TEST_F(ChatStoreTest, RefusedRequestsNameTheirReasonAndChangeNothing) {
  send(alice_, bob_, "1");
  const Credentials impostor{"bob", "guess"};
  const std::vector<std::pair<Request, Refusal>> cases{
      {CreateAccount{impostor}, Refusal::account_exists},
      {LogIn{{"dave", "d"}}, Refusal::no_such_account},
      {LogIn{impostor}, Refusal::wrong_password},
      {DeleteAccount{impostor}, Refusal::wrong_password},
      {SendMessage{impostor, "alice", "hi"}, Refusal::wrong_password},
      {ListMessages{impostor}, Refusal::wrong_password},
      {MarkRead{impostor, {"1"}}, Refusal::wrong_password},
      {DeleteMessage{impostor, {"1"}}, Refusal::wrong_password},
      {SendMessage{alice_, "dave", "hi"}, Refusal::no_such_recipient},
      {MarkRead{alice_, {"1"}}, Refusal::no_such_message},
      {MarkRead{bob_, {"2"}}, Refusal::no_such_message},
      {DeleteMessage{carol_, {"1"}}, Refusal::no_such_message}};
  const ChatSnapshot before = store_.snapshot();
  for (const auto& [request, refusal] : cases) {
    EXPECT_EQ(store_.execute(request, {.id = {"9"}}), Response{.refusal = refusal})
        << format_request(request);
  }
  EXPECT_EQ(send(bob_, alice_, "1").refusal, Refusal::invalid_argument);
  EXPECT_EQ(store_.snapshot(), before);
}

TEST_F(ChatStoreTest, AcceptsFieldsUpToTheirLimitsAndNoFurther) {
  for (const std::size_t excess : {0U, 1U}) {
    const auto filled = [&](std::size_t limit) { return std::string(limit + excess, 'x'); };
    for (const Request& request : std::vector<Request>{
             LogIn{{filled(kMaxUserNameLength), "p"}}, LogIn{{"alice", filled(kMaxPassword_bytes)}},
             ListAccounts{filled(kMaxGlob_bytes)}, SendMessage{alice_, "bob", filled(kMaxText_bytes)},
             MarkRead{bob_, {filled(kMaxMessageId_bytes)}}}) {
      EXPECT_EQ(store_.execute(request, {.id = {"1"}}).refusal == Refusal::invalid_argument, excess == 1)
          << format_request(request);
    }
  }
  for (const std::string& text : Names{"", "\xff", "cut \xe2\x82", std::string("a\0b", 3)}) {
    EXPECT_FALSE(is_valid(SendMessage{alice_, "bob", text})) << text;
  }
  for (const char* name : {"", "two words", "a*"}) {
    EXPECT_FALSE(is_valid(CreateAccount{{name, "p"}})) << name;
  }
}

TEST_F(ChatStoreTest, ListsAccountsByGlob) {
  EXPECT_EQ(store_.execute(ListAccounts{}).accounts, (Names{"alice", "bob", "carol"}));
  EXPECT_EQ(store_.execute(ListAccounts{"*l*"}).accounts, (Names{"alice", "carol"}));
  EXPECT_EQ(store_.execute(ListAccounts{"[ab]?b"}).accounts, Names{"bob"});
  EXPECT_EQ(store_.execute(ListAccounts{"' OR 1 --"}), Response{});
}

TEST_F(ChatStoreTest, ListsAnAccountsMessagesByOrderAndThenById) {
  send(alice_, bob_, "c", 10);
  send(bob_, alice_, "b", 10);
  send(carol_, bob_, "a", 11);
  send(alice_, alice_, "d", 9);
  EXPECT_EQ(listed_ids(alice_), (Names{"d", "b", "c"}));
  EXPECT_EQ(listed_ids(bob_), (Names{"b", "c", "a"}));
}

TEST_F(ChatStoreTest, DeletingAnAccountDeletesOnlyItsMessages) {
  send(alice_, bob_, "1");
  send(bob_, alice_, "2");
  send(carol_, bob_, "3");
  EXPECT_EQ(store_.execute(DeleteAccount{alice_}), Response{});
  EXPECT_EQ(store_.all_accounts(), (Names{"bob", "carol"}));
  EXPECT_EQ(listed_ids(bob_), Names{"3"});
}

TEST_F(ChatStoreTest, ASnapshotReplacesTheWholeChat) {
  send(alice_, bob_, "1");
  store_.execute(MarkRead{bob_, {"1"}});
  const ChatSnapshot snapshot = store_.snapshot();
  send(carol_, bob_, "2");
  store_.execute(DeleteAccount{alice_});
  store_.execute(CreateAccount{{"dave", "d"}});

  store_.replace_with(snapshot);
  EXPECT_EQ(ChatStore(database_).snapshot(), snapshot);
  EXPECT_EQ(store_.execute(ListMessages{alice_}).messages,
            (std::vector<ChatMessage>{{{"1"}, "alice", "bob", "text of 1", true}}));
}

TEST_F(ChatStoreTest, StoresTheSameHashOnEveryMachine) {
  // The output of: printf alice:a | sha256sum
  EXPECT_EQ(store_.snapshot().accounts.front().password_hash,
            "0c48b2c1e15e822c274f29fa461f02636f6efebf8412b58c41d59a52f3ace159");
}

TEST_F(ChatStoreTest, ATransactionThatThrowsIsRolledBack) {
  StatementCache sql(database_);
  const auto fail_after_write = [&] {
    send(alice_, bob_, "1");
    throw std::runtime_error("failed");
  };
  EXPECT_THROW(sql.in_transaction(fail_after_write), std::runtime_error);
  sql.in_transaction([&] { send(alice_, bob_, "2"); });
  EXPECT_EQ(listed_ids(bob_), Names{"2"});
}

TEST(RequestJson, EveryRequestHasAFixedEncoding) {
  const Credentials account{"a", "p"};
  const std::string fields = R"(","account":{"user":"a","password":"p"})";
  const std::vector<std::pair<Request, std::string>> cases{
      {CreateAccount{account}, "CreateAccount" + fields},
      {DeleteAccount{account}, "DeleteAccount" + fields},
      {LogIn{account}, "LogIn" + fields},
      {ListAccounts{"a*"}, R"(ListAccounts","glob":"a*")"},
      {SendMessage{account, "b", "\"é\\\n"}, "SendMessage" + fields + R"(,"recipient":"b","text":"\"é\\\n")"},
      {ListMessages{account}, "ListMessages" + fields},
      {MarkRead{account, {"7"}}, "MarkRead" + fields + R"(,"id":"7")"},
      {DeleteMessage{account, {"7"}}, "DeleteMessage" + fields + R"(,"id":"7")"}};
  for (const auto& [request, content] : cases) {
    const std::string json = R"({"type":")" + content + "}";
    EXPECT_EQ(format_request(request), json);
    EXPECT_EQ(format_request(parse_request(json).value()), json);
  }
}

TEST(RequestJson, ResponsesSurviveARoundTrip) {
  for (const Response& response :
       {Response{}, Response{.refusal = Refusal::no_such_message},
        Response{.accounts = {"a", "b"},
                 .messages = {{{"1"}, "a", "b", "{", true}, {{"2"}, "b", "a", "😀"}}}}) {
    EXPECT_EQ(parse_response(format_response(response)).value(), response);
  }
}

TEST(RequestJson, ErrorsNameTheCause) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "The text is not valid JSON."},
      {std::string(100'000, '['), "The text is not valid JSON."},
      {"[]", "The JSON text must be an object."},
      {"{}", R"(The field "type" is missing.)"},
      {R"({"type":"Shout"})", R"(The field "type" has an unknown value.)"},
      {R"({"type":"ListAccounts","glob":7})", R"(The field "glob" must be a string.)"},
      {R"({"type":"LogIn","account":null})", R"(The field "account" must be an object.)"}};
  for (const auto& [json, error] : cases) {
    EXPECT_EQ(parse_request(json).error(), error);
  }
  EXPECT_EQ(parse_response(R"({"refusal":"tired"})").error(), R"(The field "refusal" has an unknown value.)");
  EXPECT_EQ(parse_response(R"({"refusal":null,"accounts":"a"})").error(),
            R"(The field "accounts" must be an array.)");
}

}  // namespace
}  // namespace parley::lab

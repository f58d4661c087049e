// TestUser is one account with its current session. It wraps the API calls that the test cases need. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"
#include "parley/v1/api.pb.h"
#include "tests/process/api_cases/api_under_test.h"

namespace parley::testing {

// Points to the API through which each TestUser makes its calls. A suite may replace `api` between two steps
// of a test case, to send the calls of the next step to other nodes.
struct CaseContext {
  ApiUnderTest* api = nullptr;
};

// The parameters of a ListMessages call.
struct MessageQuery {
  std::string peer;  // Empty to list the inbox.
  bool unread_only = false;
  bool newest_first = false;
  std::int32_t size = 0;
  std::string token;
};

class TestUser {
 public:
  TestUser(const CaseContext& context, std::string name) : context_(&context), name_(std::move(name)) {}

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::string& password() const { return password_; }
  [[nodiscard]] const std::string& token() const { return token_; }
  [[nodiscard]] std::uint64_t id() const { return id_; }
  void set_password(std::string password) { password_ = std::move(password); }

  // On success, sign_up() and log_in() store the new token and the account id.
  base::Result<v1::CreateAccountResponse> sign_up();
  base::Result<v1::LogInResponse> log_in();
  base::Result<v1::LogOutResponse> log_out();
  base::Result<v1::ChangePasswordResponse> change_password(const std::string& new_password);
  base::Result<v1::DeleteAccountResponse> delete_account();

  [[nodiscard]] base::Result<v1::Account> look_up(const std::string& name);
  [[nodiscard]] base::Result<std::vector<std::string>> list_account_names(const std::string& pattern,
                                                                          std::int32_t page_size = 0);

  base::Result<v1::Message> send(const std::string& to, const std::string& body, std::uint64_t to_id = 0);
  [[nodiscard]] base::Result<v1::ListMessagesResponse> list_messages(const MessageQuery& query);
  // Fetches all pages of the list and returns the message bodies.
  [[nodiscard]] base::Result<std::vector<std::string>> bodies(MessageQuery query);
  [[nodiscard]] base::Result<v1::ListConversationsResponse> conversations();
  [[nodiscard]] base::Result<v1::GetUnreadCountsResponse> unread_counts();
  base::Result<v1::MarkReadResponse> mark_read(const std::vector<std::uint64_t>& ids);
  base::Result<v1::DeleteMessagesResponse> delete_messages(const std::vector<std::uint64_t>& ids);

 private:
  template <class Response, class Request>
  base::Result<Response> call(const std::string& method, const Request& request);

  const CaseContext* context_;
  std::string name_;
  std::string password_ = "correct horse";
  std::string token_;
  std::uint64_t id_ = 0;
};

}  // namespace parley::testing

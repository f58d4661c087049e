#include "tests/process/api_cases/test_user.h"

#include <utility>

namespace parley::testing {

template <class Response, class Request>
base::Result<Response> TestUser::call(const std::string& method, const Request& request) {
  Response response;
  if (auto done = context_->api->call(method, token_, request, response); !done) {
    return std::unexpected(std::move(done).error());
  }
  return response;
}

base::Result<v1::CreateAccountResponse> TestUser::sign_up() {
  v1::CreateAccountRequest request;
  request.set_name(name_);
  request.set_password(password_);
  auto response = call<v1::CreateAccountResponse>("CreateAccount", request);
  if (response) {
    token_ = response->token();
    id_ = response->account().id();
  }
  return response;
}

base::Result<v1::LogInResponse> TestUser::log_in() {
  v1::LogInRequest request;
  request.set_name(name_);
  request.set_password(password_);
  auto response = call<v1::LogInResponse>("LogIn", request);
  if (response) {
    token_ = response->token();
    id_ = response->account().id();
  }
  return response;
}

base::Result<v1::LogOutResponse> TestUser::log_out() {
  return call<v1::LogOutResponse>("LogOut", v1::LogOutRequest());
}

base::Result<v1::ChangePasswordResponse> TestUser::change_password(const std::string& new_password) {
  v1::ChangePasswordRequest request;
  request.set_password(password_);
  request.set_new_password(new_password);
  return call<v1::ChangePasswordResponse>("ChangePassword", request);
}

base::Result<v1::DeleteAccountResponse> TestUser::delete_account() {
  v1::DeleteAccountRequest request;
  request.set_password(password_);
  return call<v1::DeleteAccountResponse>("DeleteAccount", request);
}

base::Result<v1::Account> TestUser::look_up(const std::string& name) {
  v1::GetAccountRequest request;
  request.set_name(name);
  const auto response = call<v1::GetAccountResponse>("GetAccount", request);
  if (!response) {
    return std::unexpected(response.error());
  }
  return response->account();
}

base::Result<std::vector<std::string>> TestUser::list_account_names(const std::string& pattern,
                                                                    std::int32_t page_size) {
  v1::ListAccountsRequest request;
  request.set_pattern(pattern);
  request.set_page_size(page_size);
  std::vector<std::string> names;
  do {
    const auto page = call<v1::ListAccountsResponse>("ListAccounts", request);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const v1::Account& account : page->accounts()) {
      names.push_back(account.name());
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return names;
}

base::Result<v1::Message> TestUser::send(const std::string& to, const std::string& body,
                                         std::uint64_t to_id) {
  v1::SendMessageRequest request;
  request.set_recipient(to);
  request.set_recipient_id(to_id);
  request.set_body(body);
  const auto response = call<v1::SendMessageResponse>("SendMessage", request);
  if (!response) {
    return std::unexpected(response.error());
  }
  return response->message();
}

base::Result<v1::ListMessagesResponse> TestUser::list_messages(const MessageQuery& query) {
  v1::ListMessagesRequest request;
  request.set_peer(query.peer);
  request.set_unread_only(query.unread_only);
  request.set_newest_first(query.newest_first);
  request.set_page_size(query.size);
  request.set_page_token(query.token);
  return call<v1::ListMessagesResponse>("ListMessages", request);
}

base::Result<std::vector<std::string>> TestUser::bodies(MessageQuery query) {
  std::vector<std::string> bodies;
  do {
    const auto response = list_messages(query);
    if (!response) {
      return std::unexpected(response.error());
    }
    for (const v1::Message& message : response->messages()) {
      bodies.push_back(message.body());
    }
    query.token = response->next_page_token();
  } while (!query.token.empty());
  return bodies;
}

base::Result<v1::ListConversationsResponse> TestUser::conversations() {
  return call<v1::ListConversationsResponse>("ListConversations", v1::ListConversationsRequest());
}

base::Result<v1::GetUnreadCountsResponse> TestUser::unread_counts() {
  return call<v1::GetUnreadCountsResponse>("GetUnreadCounts", v1::GetUnreadCountsRequest());
}

base::Result<v1::MarkReadResponse> TestUser::mark_read(const std::vector<std::uint64_t>& ids) {
  v1::MarkReadRequest request;
  request.mutable_message_ids()->Add(ids.begin(), ids.end());
  return call<v1::MarkReadResponse>("MarkRead", request);
}

base::Result<v1::DeleteMessagesResponse> TestUser::delete_messages(const std::vector<std::uint64_t>& ids) {
  v1::DeleteMessagesRequest request;
  request.mutable_message_ids()->Add(ids.begin(), ids.end());
  return call<v1::DeleteMessagesResponse>("DeleteMessages", request);
}

}  // namespace parley::testing

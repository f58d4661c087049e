#include "load/temporary_accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <string_view>
#include <utility>
#include <variant>

namespace parley::load {
namespace {

using std::chrono::steady_clock;

constexpr std::size_t kTagLength = 4;
constexpr std::size_t kPasswordLength = 32;

std::string random_text(std::size_t length) {
  constexpr std::string_view kLetters = "abcdefghijkmnpqrstuvwxyz23456789";  // No look-alike characters.
  std::random_device random;
  std::string text;
  while (text.size() < length) {
    text += kLetters[random() % kLetters.size()];
  }
  return text;
}

}  // namespace

TemporaryAccounts::TemporaryAccounts(client::Client& client, const std::string& prefix)
    : client_(client), prefix_(fmt::format("{}-{}", prefix, random_text(kTagLength))) {}

std::vector<Account> TemporaryAccounts::all() const {
  std::vector<Account> accounts;
  for (const Entry& entry : entries_) {
    accounts.push_back(entry.account);
  }
  return accounts;
}

std::optional<base::Error> TemporaryAccounts::create(std::size_t count, const client::CallOptions& call) {
  for (std::size_t i = 0; i < count; ++i) {
    v1::CreateAccountRequest request;
    request.set_name(fmt::format("{}-{}", prefix_, entries_.size() + 1));
    request.set_password(random_text(kPasswordLength));
    const auto outcome = client_.create_account(request, call);
    if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      return refused->error;
    }
    Entry& entry = entries_.emplace_back(Entry{
        .account = {.name = request.name(), .token = {}}, .password = request.password(), .request_id = {}});
    if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
      entry.request_id = unknown->request_id;
      return unknown->error;
    }
    entry.account.token = std::get<client::Done<v1::CreateAccountResponse>>(outcome).response.token();
  }
  return std::nullopt;
}

bool TemporaryAccounts::remove(Entry& entry, const client::CallOptions& call) {
  // If the outcome of CreateAccount is unknown, retry it to learn whether the account exists and get a token.
  if (entry.account.token.empty()) {
    v1::CreateAccountRequest request;
    request.set_name(entry.account.name);
    request.set_password(entry.password);
    request.set_request_id(entry.request_id);
    client::CallOptions retry_options = call;
    retry_options.previously_unknown = true;
    const auto outcome = client_.create_account(request, retry_options);
    const auto* const done = std::get_if<client::Done<v1::CreateAccountResponse>>(&outcome);
    if (done == nullptr) {
      // A refusal means that the account was never created, so there is nothing to delete.
      return std::holds_alternative<client::Refused>(outcome);
    }
    entry.account.token = done->response.token();
  }
  client_.set_token(entry.account.token);
  v1::DeleteAccountRequest request;
  request.set_password(entry.password);
  return std::holds_alternative<client::Done<v1::DeleteAccountResponse>>(
      client_.delete_account(request, call));
}

std::vector<LeftoverAccount> TemporaryAccounts::remove(client::CallOptions call) {
  const auto deadline = steady_clock::now() + call.timeout.value_or(std::chrono::seconds(10));
  std::vector<LeftoverAccount> leftovers;
  // Delete the newest account first. In an empty chat the first account became the admin, and the last admin
  // can only be deleted after all other accounts.
  for (auto newest = entries_.rbegin(); newest != entries_.rend(); ++newest) {
    Entry& entry = *newest;
    call.timeout = std::max(std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now()),
                            std::chrono::milliseconds(0));
    if (call.stop.stop_requested() || call.timeout->count() == 0 || !remove(entry, call)) {
      leftovers.push_back({.name = entry.account.name, .password = entry.password});
    }
  }
  entries_.clear();
  std::ranges::reverse(leftovers);
  return leftovers;
}

}  // namespace parley::load

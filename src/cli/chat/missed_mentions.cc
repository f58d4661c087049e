#include "cli/chat/missed_mentions.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/limits.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"

namespace parley::cli {
namespace {

constexpr std::chrono::seconds kMentionCheckTimeout{2};
constexpr std::string_view kNamePunctuation = "._-";

std::string without_final_punctuation(const std::string& name) {
  return name.substr(0, name.find_last_not_of(kNamePunctuation) + 1);
}

// Returns the id of the account called `name`, or 0 if there is none. Punctuation at the end of `name` may
// belong to the sentence, so a failed lookup is retried with one punctuation mark less.
base::Result<std::uint64_t> find_mentioned_account(client::Client& client, const client::CallOptions& call,
                                                   std::string name) {
  while (true) {
    v1::GetAccountRequest request;
    request.set_name(name);
    const auto response = client.get_account(request, call);
    if (response) {
      return response->account().id();
    }
    if (response.error().code != base::Code::not_found) {
      return std::unexpected(response.error());
    }
    if (!kNamePunctuation.contains(name.back())) {
      return 0;
    }
    name.pop_back();
  }
}

// Returns a warning that explains why the mention `typed` notified nobody, or an empty string if no warning
// is needed.
base::Result<std::string> describe_if_missed(client::Client& client, const client::CallOptions& call,
                                             const v1::Message& message, const std::string& typed) {
  const v1::MessageDetails& details = message.details();
  const std::string name = without_final_punctuation(typed);
  if (name == "here" && details.mentions_here()) {
    return details.mentioned_ids().empty() ? "@here notified nobody, because no other member is online" : "";
  }
  const auto account = find_mentioned_account(client, call, typed);
  if (!account) {
    return std::unexpected(account.error());
  }
  if (*account == message.sender_id() || std::ranges::count(details.mentioned_ids(), *account) != 0) {
    return "";
  }
  if (*account != 0) {
    return fmt::format("@{} was not notified; if that user is not in the room, use parley room add", name);
  }
  if (name == "all") {
    return "@all notified nobody, because only the room's owners can use it";
  }
  return name == "here" ? "@here notified nobody"
                        : fmt::format("@{} notified nobody, because no account has that name", name);
}

}  // namespace

std::vector<std::string> intended_mentions(std::string_view body) {
  std::vector<std::string> names;
  for (std::size_t at = body.find_first_of("@`"); at < body.size() && names.size() < base::kMaxMentions;
       at = body.find_first_of("@`", at)) {
    if (body[at] == '`') {
      const std::string_view fence = body.substr(at, body.find_first_not_of('`', at) - at);
      const std::size_t end = body.find(fence, at + fence.size());
      at = (end == std::string_view::npos ? at : end) + fence.size();
      continue;
    }
    // An "@" counts only at the start of a word, which excludes email addresses, URLs and an escaped "@".
    const bool begins_word = at == 0 || (!base::is_account_name_character(body[at - 1]) &&
                                         !std::string_view("/\\=").contains(body[at - 1]));
    const std::string_view rest = body.substr(++at);
    const std::string name = base::to_lower_ascii(
        std::string_view(rest.begin(), std::ranges::find_if_not(rest, base::is_account_name_character)));
    if (begins_word && !without_final_punctuation(name).empty() && name.size() <= base::kMaxNameBytes &&
        std::ranges::count(names, name) == 0) {
      names.push_back(name);
    }
  }
  return names;
}

std::vector<std::string> describe_missed_mentions(client::Client& client, const v1::Message& sent,
                                                  const std::stop_token& stop) {
  const std::vector<std::string> names = intended_mentions(sent.body());
  if (sent.room_id() == 0 || names.empty()) {
    return {};
  }
  const client::CallOptions call{.timeout = kMentionCheckTimeout, .stop = stop};
  v1::GetMessageRequest request;
  request.set_message_id(sent.id());
  const auto stored = client.read<v1::GetMessageResponse>(request, call);
  // Skip the check if the stored mentions cannot be compared with the sent text. A message with @all does not
  // list the mentioned members, and an edited message may have other mentions.
  if (!stored || stored->message().details().mentions_all() || stored->message().body() != sent.body()) {
    return {};
  }
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    const auto warning = describe_if_missed(client, call, stored->message(), name);
    if (!warning) {
      break;
    }
    if (!warning->empty()) {
      warnings.push_back(*warning);
    }
  }
  return warnings;
}

}  // namespace parley::cli

// The `admin claim-links` command: creates password reset links for the unclaimed accounts that are enabled
// and have no valid link yet.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <vector>

#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"

namespace parley::cli {
namespace {

// A chat can have at most base::kMaxLinks links. The command leaves this many of them unused, so that admins
// can still create invitation links and other password reset links.
constexpr std::size_t kSpareLinks = 10;

std::expected<std::vector<v1::Account>, ExitCode> list_unclaimed_accounts(RpcHelper& rpc) {
  std::vector<v1::Account> accounts;
  v1::ListPeopleRequest request;
  request.set_page_size(base::kMaxPageSize);
  for (bool has_more = true; has_more; has_more = !request.page_token().empty()) {
    const auto page = rpc.read<v1::ListPeopleResponse>(request);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const v1::Person& person : page->people()) {
      if (person.unclaimed() && person.standing() != v1::STANDING_DISABLED) {
        accounts.push_back(person.account());
      }
    }
    request.set_page_token(page->next_page_token());
  }
  return accounts;
}

ExitCode print_claim_link(RpcHelper& rpc, const v1::Account& account, std::uint32_t days,
                          const std::string& web_app_url) {
  v1::CreateResetLinkRequest request;
  request.set_name(account.name());
  request.set_account_id(account.id());
  request.set_days(days);
  const std::string advice =
      fmt::format("run `parley admin reset {}`, and then this command again", account.name());
  const auto response = rpc.write_step<v1::CreateResetLinkResponse>(request, advice);
  if (!response) {
    return response.error();
  }
  const std::string url = fmt::format("{}#/reset/{}", web_app_url, response->code());
  print_line(rpc.context().json()
                 ? fmt::format(R"({{"name":{},"url":{},"code":{}}})", json_string(account.name()),
                               json_string(url), json_string(response->code()))
                 : base::escape_line(fmt::format("{:<16} {}", account.name(), url)));
  rpc.context().record_printed_secret(advice);
  // Stop at the first link that cannot be printed. Otherwise the command would create more links that nobody
  // sees. Running the command again would not show those links, because it skips every account that has a
  // link.
  return std::ferror(stdout) == 0 ? ExitCode::done : ExitCode::usage;
}

ExitCode create_claim_links(RpcHelper& rpc, std::uint32_t days) {
  const auto web_app_url = rpc.find_web_app_url();
  if (!web_app_url) {
    return web_app_url.error();
  }
  const auto links = rpc.read<v1::ListLinksResponse>(v1::ListLinksRequest());
  if (!links) {
    return links.error();
  }
  auto accounts = list_unclaimed_accounts(rpc);
  if (!accounts) {
    return accounts.error();
  }
  const std::size_t with_link = std::erase_if(*accounts, [&](const v1::Account& account) {
    return std::ranges::any_of(links->links(),
                               [&](const v1::Link& link) { return link.resets() == account.name(); });
  });
  const std::size_t used =
      std::min(base::kMaxLinks, kSpareLinks + static_cast<std::size_t>(links->links_size()));
  const std::size_t count = std::min(accounts->size(), base::kMaxLinks - used);
  for (std::size_t index = 0; index < count; ++index) {
    if (const ExitCode code = print_claim_link(rpc, accounts->at(index), days, *web_app_url);
        code != ExitCode::done) {
      return code;
    }
  }
  if (rpc.context().json()) {
    print_stderr(fmt::format(R"({{"created":{},"withLink":{},"remaining":{}}})", count, with_link,
                             accounts->size() - count));
    return ExitCode::done;
  }
  print_stderr(count > 0 ? "send each link privately to its owner; it works once, and will not be shown again"
                         : "no link was created");
  if (with_link > 0) {
    print_stderr(
        fmt::format("unclaimed accounts that already have a valid link: {}; if a link is lost, repeat this "
                    "command with `reset NAME` in place of `claim-links`; the lost link stays valid, so find "
                    "its id with `links` and cancel it with `revoke ID`",
                    with_link));
  }
  if (count < accounts->size()) {
    print_stderr(
        fmt::format("accounts that still need a link: {}; a chat can have only {} links, so run this command "
                    "again when some have been used",
                    accounts->size() - count, base::kMaxLinks));
  }
  return ExitCode::done;
}

}  // namespace

void add_claim_links_command(Command& admin, const std::string& data) {
  const auto days = std::make_shared<std::uint32_t>(14);
  Command& command =
      add_command(admin, "claim-links", "Create links with which imported people choose their passwords",
                  "parley admin claim-links > links.txt");
  command.options = {{.name = "--days",
                      .value_name = "N",
                      .help = "Expire the links after N days (default 14)",
                      .parse = integer_into(*days, 1, base::kMaxLinkDays)}};
  set_handler(command, [days, &data](CliContext& context) {
    return RpcHelper::run(context, data, [&](RpcHelper& rpc) { return create_claim_links(rpc, *days); });
  });
}

}  // namespace parley::cli

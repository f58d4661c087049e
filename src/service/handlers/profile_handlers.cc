// The handlers of SetProfile, GetProfiles and FindPeople.
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {

void set_profile(const CallPtr<v1::SetProfileRequest, v1::SetProfileResponse>& call) {
  const auto& request = call->request();
  const auto name = chat::check_display_name(request.display_name());
  const auto about = chat::check_line(request.about(), "about", base::kMaxLineChars);
  if (!fail_if_error(*call, name, about)) {
    write_session_command(call,
                          chat::SetProfile{.display_name = optional_if(request.has_display_name(), *name),
                                           .about = optional_if(request.has_about(), *about)});
  }
}

void get_profiles(const CallPtr<v1::GetProfilesRequest, v1::GetProfilesResponse>& call) {
  std::vector<chat::AccountId> accounts(call->request().account_ids().begin(),
                                        call->request().account_ids().end());
  if (fail_if_error(*call, check_field(accounts.size() <= base::kMaxIdsPerRequest, "account_ids",
                                       "at most 1000 ids"))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call, accounts = std::move(accounts)](chat::Reader& reader, const chat::SessionInfo&,
                                                         const node::AsOf& as_of) {
                    if (const auto profiles = reader.profiles(accounts); !fail_if_error(*call, profiles)) {
                      for (const chat::Profile& profile : *profiles) {
                        convert(profile, call->node().is_online(profile.account),
                                *call->response().add_profiles());
                      }
                      call->succeed(as_of);
                    }
                  });
}

void find_people(const CallPtr<v1::FindPeopleRequest, v1::FindPeopleResponse>& call) {
  if (fail_if_error(*call, chat::check_line(call->request().query(), "query", base::kMaxLineChars),
                    check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(
      call, call->request().stale(),
      [call](chat::Reader& reader, const chat::SessionInfo&, const node::AsOf& as_of) {
        const auto& request = call->request();
        if (const auto page =
                reader.search_profiles(request.query(), {request.page_size(), request.page_token()});
            !fail_if_error(*call, page)) {
          for (const chat::Profile& profile : page->items) {
            convert(profile, call->node().is_online(profile.account), *call->response().add_profiles());
          }
          call->response().set_next_page_token(page->next_page_token);
          call->succeed(as_of);
        }
      });
}

}  // namespace parley::service

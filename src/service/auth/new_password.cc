#include "service/auth/new_password.h"

#include <zxcvbn.h>

#include <utility>

#include "chat/model/request_validation.h"
#include "service/auth/authorized_reads.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// Longer passwords are assumed not to be common. Checking them would also stall the network thread.
constexpr std::size_t kMaxCommonPasswordBytes = 20;
constexpr double kMinEntropyBits = 14;  // Corresponds to about 16,000 guesses.
// The minimum entropy for a phrase, which is lower than for other passwords. A phrase is a password that the
// strength estimator zxcvbn splits into three or more parts, such as words or digit sequences. Lists of
// common passwords rarely contain such phrases.
constexpr double kMinPhraseEntropyBits = 8;

bool is_common_password(const std::string& password) {
  if (password.size() > kMaxCommonPasswordBytes || password.contains('\0')) {
    return false;
  }
  ZxcMatch_t* parts = nullptr;
  const double bits = ZxcvbnMatch(password.c_str(), nullptr, &parts);
  const bool is_phrase = parts != nullptr && parts->Next != nullptr && parts->Next->Next != nullptr;
  ZxcvbnFreeInfo(parts);
  return bits < (is_phrase ? kMinPhraseEntropyBits : kMinEntropyBits);
}

}  // namespace

base::Result<void> check_new_password(const std::string& password, std::string_view field) {
  if (auto checked = chat::check_password(password, field); !checked || !is_common_password(password)) {
    return checked;
  }
  auto error = base::refused(base::Code::invalid_argument, "COMMON_PASSWORD",
                             "This password is too common and easy to guess. Try a few unrelated words.");
  error.field = field;
  return std::unexpected(std::move(error));
}

void hash_password(const CallBasePtr& call, const std::string& password, PasswordHashCallback then) {
  call->service().password_pool.hash(password, {.network = call->origin().network}, call->deadline(),
                                     [call, then = std::move(then)](base::Result<std::string> hash) mutable {
                                       if (!fail_if_error(*call, hash)) {
                                         then(*std::move(hash));
                                       }
                                     });
}

void precheck_command(const CallBasePtr& call, chat::Command command, bool stale,
                      std::move_only_function<void()> then) {
  read_unauthenticated(call, stale,
                       [call, stale, command = std::move(command), then = std::move(then)](
                           chat::Reader& reader, const node::AsOf&) mutable {
                         const auto verdict = reader.precheck_access(command);
                         if (verdict == chat::Verdict::done) {
                           then();
                         } else if (stale) {
                           precheck_command(call, std::move(command), false, std::move(then));
                         } else {
                           call->fail(verdict ? chat::error_of(*verdict) : verdict.error());
                         }
                       });
}

}  // namespace parley::service

#include "gateway/server/join_token_redeemer.h"

#include <cstddef>
#include <ctime>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kMaxWaitingJoinRequests = 256;

}  // namespace

JoinTokenRedeemer::JoinTokenRedeemer(EventLoop& loop,
                                     std::shared_ptr<const tls::CertificateManager> certificate_manager)
    : loop_(loop),
      certificate_manager_(std::move(certificate_manager)),
      queue_("join-tokens", kMaxWaitingJoinRequests),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

JoinTokenRedeemer::~JoinTokenRedeemer() {
  thread_.request_stop();
  queue_.close();
}

bool JoinTokenRedeemer::try_submit(Job job) { return queue_.try_push(std::move(job)); }

void JoinTokenRedeemer::run(const std::stop_token& stop) {
  node::set_thread_name(queue_.name().c_str());
  for (auto jobs = queue_.pop_some(1); !jobs.empty() && !stop.stop_requested(); jobs = queue_.pop_some(1)) {
    Job& job = jobs.front();
    if (job.cancellation.stop_requested()) {
      continue;
    }
    auto result = certificate_manager_->redeem_join_token(job.request, std::time(nullptr));
    loop_.post([on_result = std::move(job.on_result), result = std::move(result)]() mutable {
      on_result(std::move(result));
    });
  }
}

}  // namespace parley::gateway

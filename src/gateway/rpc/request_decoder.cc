#include "gateway/rpc/request_decoder.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "gateway/http/gzip.h"
#include "gateway/http/request_errors.h"
#include "service/common_errors.h"

namespace parley::gateway {
namespace {

// Estimates the cost of parsing `json` in "work bytes", WorkerPool's unit: the time to parse one byte of
// protobuf. The parser's time depends on the number of values far more than on their size, so the values are
// counted by their punctuation. Punctuation inside strings is counted too, which only overestimates the work.
std::size_t json_work_bytes(std::string_view json) {
  constexpr std::size_t kWorkBytesPerValue = 32;
  const auto values = std::ranges::count_if(json, [](char c) { return c == ',' || c == '[' || c == '{'; });
  return json.size() + kWorkBytesPerValue * static_cast<std::size_t>(values);
}

// Queues a job that decodes the message. WorkerPool has a separate queue for each class of job sizes. The
// class is chosen by the message's size, or by `min_work_bytes` if that is larger. The real cost is known
// only once the message is inflated and scanned. If that cost is too high for the class, the job is submitted
// again to the next larger class.
void submit_decode_job(WorkerPool& workers, std::size_t min_work_bytes,
                       const std::shared_ptr<DecodeJob>& job) {
  const std::size_t work_bytes = std::max(min_work_bytes, job->message.bytes.size());
  const auto decode = [&workers, job, limit = WorkerPool::class_limit(work_bytes)] {
    if (job->deadline <= std::chrono::steady_clock::now()) {
      job->done(std::unexpected(base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                                              "The request's deadline passed before it could be parsed.")));
    } else if (auto decoded = try_decode(job->method, job->message, limit)) {
      job->done(*std::move(decoded));
    } else {
      submit_decode_job(workers, limit + 1, job);
    }
  };
  if (!workers.try_submit(job->client, work_bytes, work_bytes + job->header_bytes, decode)) {
    job->done(std::unexpected(service::overloaded()));
  }
}

}  // namespace

std::optional<base::Result<std::string>> try_decode(const RpcMethod& method, RequestMessage& message,
                                                    std::size_t max_work_bytes) {
  if (message.bytes.size() > max_work_bytes) {
    return std::nullopt;
  }
  if (message.is_gzip) {
    auto inflated = gunzip(message.bytes, std::min(max_work_bytes, base::kMaxRequestBytes));
    if (!inflated) {
      if (inflated.error() == GunzipError::corrupt) {
        return std::unexpected(corrupt_gzip());
      }
      if (max_work_bytes < base::kMaxRequestBytes) {
        return std::nullopt;
      }
      return std::unexpected(inflated_too_large());
    }
    message.bytes = *std::move(inflated);
    message.is_gzip = false;
  }
  if (message.codec == Codec::json && json_work_bytes(message.bytes) > max_work_bytes) {
    return std::nullopt;
  }
  return to_proto(method, message.codec, std::move(message.bytes));
}

void decode_on_worker(WorkerPool& workers, DecodeJob job) {
  submit_decode_job(workers, kMaxInlineWorkBytes + 1, std::make_shared<DecodeJob>(std::move(job)));
}

}  // namespace parley::gateway

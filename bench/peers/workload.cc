#include "peers/workload.h"

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "peers/lean_grpc_target.h"
#include "peers/stock_grpc_target.h"

namespace parley::bench {

TargetOrError make_grpc_target(const TargetOptions& options, std::unique_ptr<Workload> workload) {
  return options.grpc_client == GrpcClient::lean ? make_lean_grpc_target(options, std::move(workload))
                                                 : make_stock_grpc_target(options, std::move(workload));
}

std::optional<std::string> write_values_to_read(const TargetOptions& options,
                                                std::unique_ptr<Workload> writes) {
  const auto target = make_grpc_target(options, std::move(writes));
  if (!target) {
    return target.error();
  }
  for (std::size_t client = 0; client < options.clients; ++client) {
    (*target)->start_operation(client);
  }
  std::vector<std::size_t> written(options.clients);
  for (std::size_t left = options.clients * kValuesPerRead; left > 0; --left) {
    const auto result = (*target)->wait_for_result(std::chrono::steady_clock::now() + kCallTimeout);
    if (!result || !result->error.empty()) {
      return "cannot write the values to read: " + (result ? result->error : "a write timed out");
    }
    if (++written[result->client] < kValuesPerRead) {
      (*target)->start_operation(result->client);
    }
  }
  return std::nullopt;
}

std::string check_value_count(std::string_view response, int field_number) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(response.data()),
                                               static_cast<int>(response.size()));
  std::size_t count = 0;
  for (auto tag = input.ReadTag(); tag != 0 && WireFormatLite::SkipField(&input, tag);
       tag = input.ReadTag()) {
    count += WireFormatLite::GetTagFieldNumber(tag) == field_number ? 1U : 0U;
  }
  return count == kValuesPerRead ? "" : fmt::format("a read returned {} of {} values", count, kValuesPerRead);
}

}  // namespace parley::bench

#include "acme/times.h"

#include <google/protobuf/util/time_util.h>

namespace parley::acme {

std::optional<std::int64_t> parse_timestamp(const std::string& text) {
  google::protobuf::Timestamp timestamp;
  return google::protobuf::util::TimeUtil::FromString(text, &timestamp) ? std::optional(timestamp.seconds())
                                                                        : std::nullopt;
}

}  // namespace parley::acme

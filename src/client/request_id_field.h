// RequestIdField manages the field `request_id` in the request of one write. It fills an empty field with a
// generated id, and keeps an id that the caller has set. Not thread-safe. Internal to src/client.
#pragma once

#include <google/protobuf/message.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"
#include "client/request_id_generator.h"

namespace parley::client {

class RequestIdField {
 public:
  // `request` and `generator` must outlive this object. A request without the field is left unchanged.
  RequestIdField(google::protobuf::Message& request, RequestIdGenerator& generator);

  // Returns the id, or an empty string if the method has no request id.
  [[nodiscard]] std::string value() const;
  // Returns the time in the id if this object generated the id, and nullopt otherwise.
  [[nodiscard]] std::optional<std::int64_t> generated_unix_ms() const { return generated_unix_ms_; }
  // Writes a new id into the request, which must have the field.
  void generate();
  // Returns true if `error` proves that a different request has already used this request id. In that case,
  // the request that this object manages was never executed.
  [[nodiscard]] bool is_taken_by_another_request(const base::Error& error) const;

 private:
  google::protobuf::Message& request_;
  RequestIdGenerator& generator_;
  const google::protobuf::FieldDescriptor* field_;  // Null if the method has no request id.
  std::optional<std::int64_t> generated_unix_ms_;
};

}  // namespace parley::client

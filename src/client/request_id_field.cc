#include "client/request_id_field.h"

#include <utility>

#include "base/ensure.h"
#include "base/request_id.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

RequestIdField::RequestIdField(google::protobuf::Message& request, RequestIdGenerator& generator)
    : request_(request),
      generator_(generator),
      field_(request.GetDescriptor()->FindFieldByName("request_id")) {
  if (field_ != nullptr && value().empty()) {
    generate();
  }
}

std::string RequestIdField::value() const {
  return field_ != nullptr ? request_.GetReflection()->GetString(request_, field_) : "";
}

void RequestIdField::generate() {
  base::ensure(field_ != nullptr, "only a request with the field request_id can get an id");
  std::string id = generator_.generate();
  generated_unix_ms_ = base::parse_request_id(id)->unix_ms();
  request_.GetReflection()->SetString(&request_, field_, std::move(id));
}

bool RequestIdField::is_taken_by_another_request(const base::Error& error) const {
  // REQUEST_ID_REUSED normally proves that the id belongs to another write, and so that this write was never
  // executed. CreateAccount is an exception. If an earlier attempt has created the account, a retry whose
  // password is not the account's password also gets this error. The error then does not prove that the
  // account was not created.
  return error.reason == "REQUEST_ID_REUSED" &&
         request_.GetDescriptor() != v1::CreateAccountRequest::descriptor();
}

}  // namespace parley::client

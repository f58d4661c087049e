#include "service/call.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/limits.h"
#include "base/request_too_large.h"
#include "chat/model/request_validation.h"
#include "service/common_errors.h"

namespace parley::service {
namespace {

google::protobuf::ArenaOptions arena_options(std::array<char, 2048>& first_block) {
  google::protobuf::ArenaOptions options;
  options.initial_block = first_block.data();
  options.initial_block_size = first_block.size();
  return options;
}

// Returns the name of a top-level string field that contains invalid UTF-8, or an empty string if there is
// none.
std::string find_invalid_utf8_field(std::string_view bytes, const google::protobuf::Descriptor& type) {
  google::protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return {};
  }
  for (int i = 0; i < fields.field_count(); ++i) {
    const auto& field = fields.field(i);
    const auto* declared = type.FindFieldByNumber(field.number());
    if (declared == nullptr || declared->type() != google::protobuf::FieldDescriptor::TYPE_STRING ||
        field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) {
      continue;
    }
    if (!chat::is_utf8(field.length_delimited())) {
      return declared->name();
    }
  }
  return {};
}

}  // namespace

node::Deadline bounded_deadline(const std::optional<node::Deadline>& requested,
                                std::chrono::steady_clock::time_point now) {
  if (!requested) {
    return now + std::chrono::milliseconds(base::kDefaultDeadline_ms);
  }
  return std::min(*requested, now + std::chrono::milliseconds(base::kMaxDeadline_ms));
}

node::Deadline bounded_deadline(const std::optional<node::Deadline>& requested) {
  return bounded_deadline(requested, std::chrono::steady_clock::now());
}

base::Result<void> parse_request(std::string_view bytes, google::protobuf::Message& parsed_request) {
  if (bytes.size() > base::kMaxRequestBytes) {
    return std::unexpected(base::request_too_large(bytes.size()));
  }
  if (parsed_request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    // Discard a large request's unknown fields now, instead of when the call is destroyed. Freeing very many
    // of them takes milliseconds, and the call may be destroyed on the network thread, which must not stall.
    constexpr std::size_t kLargeRequestBytes = 4'096;
    if (bytes.size() > kLargeRequestBytes) {
      parsed_request.DiscardUnknownFields();
    }
    return {};
  }
  const auto& type = *parsed_request.GetDescriptor();
  const std::string field = find_invalid_utf8_field(bytes, type);
  auto error = field.empty() ? base::refused(base::Code::invalid_argument, "MALFORMED_REQUEST",
                                             "The request cannot be parsed as " + type.full_name() + ".")
                             : base::refused(base::Code::invalid_argument, "INVALID_UTF8",
                                             "The field " + field + " is not valid UTF-8.");
  error.field = field;
  return std::unexpected(std::move(error));
}

// first_block_ is left uninitialized on purpose, because the arena does not need zeroed memory.
// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init)
CallBase::CallBase(std::shared_ptr<Service::State> state, const MethodInfo& method, CallContext context,
                   ReplyCallback done, std::size_t request_size_bytes)
    : state_(std::move(state)),
      method_(method),
      context_(std::move(context)),
      done_(std::move(done)),
      deadline_(bounded_deadline(context_.deadline)),
      request_size_bytes_(request_size_bytes),
      arena_(arena_options(first_block_)) {
  state_->calls_in_flight += 1;
  state_->request_bytes_in_flight += request_size_bytes_;
}

CallBase::~CallBase() {
  if (!done_) {
    return;
  }
  const std::string message =
      "This node abandoned the " + std::string(method_.name) + " call before it had a response.";
  complete(std::unexpected(method_.is_write
                               ? base::outcome_unknown(base::Code::unavailable, "GIVEN_UP", message)
                               : base::refused(base::Code::unavailable, "GIVEN_UP", message)));
}

base::Result<EncodedResponse> CallBase::charge_response(base::Result<std::string> result) const {
  if (!result) {
    return std::unexpected(std::move(result).error());
  }
  ResponseBudget& budget = *state_->response_budget;
  auto charge = method_.is_write ? std::optional(budget.charge_write(result->size()))
                                 : budget.try_charge_read(result->size());
  if (!charge) {
    return std::unexpected(overloaded());
  }
  return EncodedResponse(*std::move(result), *std::move(charge));
}

void CallBase::complete(base::Result<std::string> result) {
  if (auto done = std::exchange(done_, {})) {
    auto charged = charge_response(std::move(result));
    state_->calls_in_flight -= 1;
    state_->request_bytes_in_flight -= request_size_bytes_;
    if (const auto& observer = state_->options.on_response; observer && !context_.is_forwarded) {
      observer(method_, charged ? base::Code::ok : charged.error().code,
               std::chrono::steady_clock::now() - started_at_);
    }
    done(std::move(charged));
  }
}

void CallBase::fail(base::Error error) {
  if (node::is_state_broken(error)) {
    if (!context_.is_forwarded && !method_.is_node_local) {
      forward_to_leader();
      return;
    }
    if (method_.is_write && has_proposed_) {
      error.outcome = base::Outcome::unknown;
    }
  }
  complete(std::unexpected(std::move(error)));
}

node::CallToLeader CallBase::make_leader_call() {
  ReencodedRequest reencoded = reencode_request(request_id_);
  return {.call = {.method = std::string(method_.service) + "/" + std::string(method_.name),
                   .request = base::Payload(std::move(reencoded.bytes)),
                   .authorization = context_.authorization,
                   .address = context_.address,
                   .user_agent = context_.user_agent,
                   .is_operator = context_.is_operator},
          .deadline = deadline_,
          .is_write = method_.is_write,
          .is_idempotent = !method_.is_write || reencoded.has_request_id,
          .may_have_happened = has_proposed_};
}

// If the call is a write, this node may already have proposed it. Forwarding is still safe if the write has a
// request id: the leader's attempt uses the same id, so the write takes effect only once. If a proposed write
// is not safe to repeat, call_leader() returns an error instead of forwarding the write.
void CallBase::forward_to_leader() {
  node().call_leader(make_leader_call(), [self = shared_from_this()](base::Result<std::string> result) {
    self->post([self, result = std::move(result)]() mutable { self->complete(std::move(result)); });
  });
}

void CallBase::reply(const google::protobuf::Message& response, std::string_view encoded_fields) {
  std::string bytes = response.SerializeAsString();
  if (!encoded_fields.empty()) {
    bytes.insert(0, encoded_fields);
  }
  complete(std::move(bytes));
}

void CallBase::post(std::move_only_function<void()> task) {
  if (context_.executor) {
    context_.executor->post(std::move(task));
  } else {
    task();
  }
}

}  // namespace parley::service

#include "service/service.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/ensure.h"
#include "base/request_too_large.h"
#include "parley/v1/api.pb.h"
#include "service/call.h"
#include "service/common_errors.h"
#include "service/forwarded_call_handler.h"
#include "service/handlers.h"
#include "service/operations_api.h"
#include "service/stream.h"

namespace parley::service {
namespace {

using StatePtr = std::shared_ptr<Service::State>;
using UnaryEntry = void (*)(const StatePtr&, const MethodInfo&, std::string_view, CallContext, ReplyCallback);
using StreamEntry = void (*)(const std::shared_ptr<Stream>&, std::string_view);

// Parses the request, checks the deadline and the access to operator-only methods, and then runs the handler.
template <class Request, class Response, void (*Handler)(const CallPtr<Request, Response>&)>
void run_unary(const StatePtr& state, const MethodInfo& method, std::string_view bytes, CallContext context,
               ReplyCallback done) {
  auto call = std::make_shared<Call<Request, Response>>(state, method, std::move(context), std::move(done),
                                                        bytes.size());
  if (auto parsed = parse_request(bytes, call->request()); !parsed) {
    call->fail(std::move(parsed).error());
  } else if (call->deadline() <= std::chrono::steady_clock::now()) {
    call->fail(base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                             "The request arrived after its deadline."));
  } else if (method.is_admin_operation && !call->is_operator()) {
    call->fail(admin_only(method.name));
  } else {
    Handler(call);
  }
}

template <class Request, void (*Handler)(const std::shared_ptr<Stream>&, const Request&)>
void run_stream(const std::shared_ptr<Stream>& stream, std::string_view bytes) {
  Request request;
  if (auto parsed = parse_request(bytes, request); !parsed) {
    stream->finish(parsed.error());
  } else {
    Handler(stream, request);
  }
}

// One row of the method table. Either `unary` or `stream` is set.
struct MethodEntry {
  MethodInfo info;
  UnaryEntry unary = nullptr;
  StreamEntry stream = nullptr;
};

// These traits deduce the request and response types from a handler's signature.
template <class>
struct UnaryTypes;
template <class Rq, class Rs>
struct UnaryTypes<void (*)(const CallPtr<Rq, Rs>&)> {
  using Request = Rq;
  using Response = Rs;
};
template <class>
struct StreamTypes;
template <class Rq>
struct StreamTypes<void (*)(const std::shared_ptr<Stream>&, const Rq&)> {
  using Request = Rq;
};

constexpr std::string_view kAccounts = "parley.v1.AccountService";
constexpr std::string_view kMessages = "parley.v1.MessageService";
constexpr std::string_view kCluster = "parley.v1.ClusterService";
constexpr std::string_view kAdmins = "parley.v1.AdminService";
constexpr std::string_view kRooms = "parley.v1.RoomService";
constexpr std::string_view kActivity = "parley.v1.ActivityService";
constexpr std::string_view kFiles = "parley.v1.FileService";
constexpr std::string_view kOperations = "parley.v1.OperationsService";
constexpr std::string_view kPush = "parley.v1.PushService";
constexpr std::string_view kHooks = "parley.v1.HookService";
constexpr std::string_view kIntegrations = "parley.v1.IntegrationService";
constexpr std::string_view kImports = "parley.v1.ImportService";
constexpr std::string_view kLogins = "parley.v1.LoginService";

template <auto Handler>
constexpr MethodEntry unary(std::string_view service, std::string_view name, bool is_write) {
  using Types = UnaryTypes<decltype(Handler)>;
  return {{service, name, MethodKind::unary, is_write, service == kCluster || service == kOperations, false,
           service == kAccounts || service == kAdmins || service == kIntegrations || service == kLogins ||
               name == "GetFileLimits" || name == "GetRoom" || name == "ListRooms"},
          &run_unary<typename Types::Request, typename Types::Response, Handler>,
          nullptr};
}

// Builds the table row of an admin operation. Unlike the other methods of ClusterService, an admin operation
// is not node-local: any node accepts it, and may forward it to the leader.
template <auto Handler>
constexpr MethodEntry admin_operation(std::string_view name) {
  MethodEntry entry = unary<Handler>(kCluster, name, true);
  entry.info.is_node_local = false;
  entry.info.is_admin_operation = true;
  return entry;
}

// Builds the table row of a node-local method that only the operator may call.
template <auto Handler>
constexpr MethodEntry operator_only(std::string_view service, std::string_view name, bool is_write) {
  MethodEntry entry = unary<Handler>(service, name, is_write);
  entry.info.is_node_local = true;
  entry.info.is_admin_operation = true;
  return entry;
}

template <auto Handler>
constexpr MethodEntry stream(std::string_view service, std::string_view name) {
  return {{service, name, MethodKind::server_stream, false, true},
          nullptr,
          &run_stream<typename StreamTypes<decltype(Handler)>::Request, Handler>};
}

constexpr bool kWrites = true;
constexpr bool kReads = false;

constexpr std::array kMethodTable = {
    unary<&create_account>(kAccounts, "CreateAccount", kWrites),
    unary<&log_in>(kAccounts, "LogIn", kWrites),
    unary<&log_out>(kAccounts, "LogOut", kWrites),
    unary<&change_password>(kAccounts, "ChangePassword", kWrites),
    unary<&delete_account>(kAccounts, "DeleteAccount", kWrites),
    unary<&get_account>(kAccounts, "GetAccount", kReads),
    unary<&list_accounts>(kAccounts, "ListAccounts", kReads),
    unary<&get_registration>(kAccounts, "GetRegistration", kReads),
    unary<&get_link>(kAccounts, "GetLink", kReads),
    unary<&reset_password>(kAccounts, "ResetPassword", kWrites),
    unary<&list_sessions>(kAccounts, "ListSessions", kReads),
    unary<&end_sessions>(kAccounts, "EndSessions", kWrites),
    unary<&set_profile>(kAccounts, "SetProfile", kWrites),
    unary<&get_profiles>(kAccounts, "GetProfiles", kReads),
    unary<&find_people>(kAccounts, "FindPeople", kReads),
    unary<&send_message>(kMessages, "SendMessage", kWrites),
    unary<&send_messages>(kMessages, "SendMessages", kWrites),
    unary<&list_messages>(kMessages, "ListMessages", kReads),
    unary<&list_conversations>(kMessages, "ListConversations", kReads),
    unary<&mark_read>(kMessages, "MarkRead", kWrites),
    unary<&delete_messages>(kMessages, "DeleteMessages", kWrites),
    unary<&get_unread_counts>(kMessages, "GetUnreadCounts", kReads),
    stream<&watch>(kMessages, "Watch"),
    unary<&get_message>(kMessages, "GetMessage", kReads),
    unary<&edit_message>(kMessages, "EditMessage", kWrites),
    unary<&retract_message>(kMessages, "RetractMessage", kWrites),
    unary<&react>(kMessages, "React", kWrites),
    unary<&pin_message>(kMessages, "PinMessage", kWrites),
    unary<&search_messages>(kMessages, "SearchMessages", kReads),
    unary<&send_typing>(kMessages, "SendTyping", kReads),
    unary<&get_status>(kCluster, "GetStatus", kReads),
    stream<&watch_status>(kCluster, "WatchStatus"),
    admin_operation<&add_node>("AddNode"),
    admin_operation<&remove_node>("RemoveNode"),
    admin_operation<&replace_node>("ReplaceNode"),
    admin_operation<&transfer_leadership>("TransferLeadership"),
    stream<&backup>(kCluster, "Backup"),
    admin_operation<&verify_nodes>("VerifyNodes"),
    admin_operation<&verify_files>("VerifyFiles"),
    unary<&set_registration>(kAdmins, "SetRegistration", kWrites),
    unary<&create_invitation>(kAdmins, "CreateInvitation", kWrites),
    unary<&create_reset_link>(kAdmins, "CreateResetLink", kWrites),
    unary<&list_links>(kAdmins, "ListLinks", kReads),
    unary<&revoke_link>(kAdmins, "RevokeLink", kWrites),
    unary<&list_people>(kAdmins, "ListPeople", kReads),
    unary<&set_standing>(kAdmins, "SetStanding", kWrites),
    unary<&list_audit_log>(kAdmins, "ListAuditLog", kReads),
    unary<&set_file_limits>(kAdmins, "SetFileLimits", kWrites),
    unary<&list_file_usage>(kAdmins, "ListFileUsage", kReads),
    unary<&list_account_files>(kAdmins, "ListAccountFiles", kReads),
    unary<&delete_account_files>(kAdmins, "DeleteAccountFiles", kWrites),
    unary<&set_chat_name>(kAdmins, "SetChatName", kWrites),
    unary<&set_default_room>(kAdmins, "SetDefaultRoom", kWrites),
    unary<&rename_account>(kAdmins, "RenameAccount", kWrites),
    unary<&erase_account>(kAdmins, "EraseAccount", kWrites),
    unary<&list_deleted_accounts>(kAdmins, "ListDeletedAccounts", kReads),
    unary<&delete_room>(kAdmins, "DeleteRoom", kWrites),
    unary<&set_retention>(kAdmins, "SetRetention", kWrites),
    unary<&get_retention>(kAdmins, "GetRetention", kReads),
    unary<&create_room>(kRooms, "CreateRoom", kWrites),
    unary<&update_room>(kRooms, "UpdateRoom", kWrites),
    unary<&get_room>(kRooms, "GetRoom", kReads),
    unary<&list_rooms>(kRooms, "ListRooms", kReads),
    unary<&join_room>(kRooms, "JoinRoom", kWrites),
    unary<&leave_room>(kRooms, "LeaveRoom", kWrites),
    unary<&change_members>(kRooms, "ChangeMembers", kWrites),
    unary<&list_members>(kRooms, "ListMembers", kReads),
    unary<&mark_room_read>(kRooms, "MarkRoomRead", kWrites),
    unary<&mute_room>(kRooms, "MuteRoom", kWrites),
    unary<&open_group>(kRooms, "OpenGroup", kWrites),
    unary<&list_activity>(kActivity, "ListActivity", kReads),
    unary<&mark_activity_read>(kActivity, "MarkActivityRead", kWrites),
    unary<&mark_unread>(kActivity, "MarkUnread", kWrites),
    unary<&get_thread>(kActivity, "GetThread", kReads),
    unary<&follow_thread>(kActivity, "FollowThread", kWrites),
    unary<&mark_thread_read>(kActivity, "MarkThreadRead", kWrites),
    unary<&save_message>(kActivity, "SaveMessage", kWrites),
    unary<&list_saved_messages>(kActivity, "ListSavedMessages", kReads),
    unary<&get_preferences>(kActivity, "GetPreferences", kReads),
    unary<&set_conversation_preference>(kActivity, "SetConversationPreference", kWrites),
    unary<&set_quiet_hours>(kActivity, "SetQuietHours", kWrites),
    unary<&create_file>(kFiles, "CreateFile", kWrites),
    unary<&write_file>(kFiles, "WriteFile", kWrites),
    unary<&get_file>(kFiles, "GetFile", kReads),
    unary<&read_file>(kFiles, "ReadFile", kReads),
    unary<&delete_file>(kFiles, "DeleteFile", kWrites),
    unary<&list_files>(kFiles, "ListFiles", kReads),
    unary<&list_uploads>(kFiles, "ListUploads", kReads),
    unary<&get_file_limits>(kFiles, "GetFileLimits", kReads),
    unary<&set_picture>(kFiles, "SetPicture", kWrites),
    unary<&get_health>(kOperations, "GetHealth", kReads),
    operator_only<&check_restart>(kOperations, "CheckRestart", kReads),
    operator_only<&reserve_node_id>(kOperations, "ReserveNodeId", kWrites),
    operator_only<&start_ca_rotation>(kOperations, "StartCaRotation", kWrites),
    operator_only<&get_ca_rotation>(kOperations, "GetCaRotation", kReads),
    operator_only<&start_backup>(kOperations, "StartBackup", kWrites),
    operator_only<&get_backup_status>(kOperations, "GetBackupStatus", kReads),
    operator_only<&confirm_restore>(kOperations, "ConfirmRestore", kWrites),
    unary<&get_push_key>(kPush, "GetPushKey", kReads),
    unary<&subscribe_push>(kPush, "SubscribePush", kWrites),
    unary<&unsubscribe_push>(kPush, "UnsubscribePush", kWrites),
    unary<&list_push_devices>(kPush, "ListPushDevices", kReads),
    unary<&send_test_push>(kPush, "SendTestPush", kReads),
    unary<&post_to_hook>(kHooks, "PostToHook", kWrites),
    unary<&list_slash_commands>(kHooks, "ListSlashCommands", kReads),
    unary<&create_bot>(kIntegrations, "CreateBot", kWrites),
    unary<&update_bot>(kIntegrations, "UpdateBot", kWrites),
    unary<&delete_bot>(kIntegrations, "DeleteBot", kWrites),
    unary<&list_bots>(kIntegrations, "ListBots", kReads),
    unary<&set_bot_room>(kIntegrations, "SetBotRoom", kWrites),
    unary<&create_bot_token>(kIntegrations, "CreateBotToken", kWrites),
    unary<&rotate_bot_token>(kIntegrations, "RotateBotToken", kWrites),
    unary<&revoke_bot_token>(kIntegrations, "RevokeBotToken", kWrites),
    unary<&create_hook>(kIntegrations, "CreateHook", kWrites),
    unary<&update_hook>(kIntegrations, "UpdateHook", kWrites),
    unary<&rotate_hook_secret>(kIntegrations, "RotateHookSecret", kWrites),
    unary<&delete_hook>(kIntegrations, "DeleteHook", kWrites),
    unary<&list_hooks>(kIntegrations, "ListHooks", kReads),
    unary<&list_deliveries>(kIntegrations, "ListDeliveries", kReads),
    unary<&get_integration_settings>(kIntegrations, "GetIntegrationSettings", kReads),
    unary<&set_push_enabled>(kIntegrations, "SetPushEnabled", kWrites),
    unary<&set_rate_limits>(kIntegrations, "SetRateLimits", kWrites),
    operator_only<&run_import_commands>(kImports, "RunImportCommands", kWrites),
    operator_only<&write_imported_file>(kImports, "WriteImportedFile", kWrites),
    operator_only<&look_up_import_keys>(kImports, "LookUpImportKeys", kReads),
    operator_only<&get_import_target>(kImports, "GetImportTarget", kReads),
    operator_only<&list_import_locks>(kImports, "ListImportLocks", kReads),
    unary<&complete_login>(kLogins, "CompleteLogin", kWrites),
    unary<&get_login_methods>(kLogins, "GetLoginMethods", kReads),
    unary<&begin_enrollment>(kLogins, "BeginEnrollment", kReads),
    unary<&add_second_factor>(kLogins, "AddSecondFactor", kWrites),
    unary<&remove_second_factor>(kLogins, "RemoveSecondFactor", kWrites),
    unary<&create_recovery_codes>(kLogins, "CreateRecoveryCodes", kWrites),
    unary<&begin_sso>(kLogins, "BeginSso", kReads),
    unary<&finish_sso>(kLogins, "FinishSso", kWrites),
    unary<&set_sso_identity>(kLogins, "SetSsoIdentity", kWrites),
    unary<&begin_device_login>(kLogins, "BeginDeviceLogin", kReads),
    unary<&approve_device_login>(kLogins, "ApproveDeviceLogin", kWrites),
    unary<&finish_device_login>(kLogins, "FinishDeviceLogin", kWrites),
    unary<&get_login_settings>(kLogins, "GetLoginSettings", kReads),
    unary<&set_login_policy>(kLogins, "SetLoginPolicy", kWrites),
    unary<&set_sso_provider>(kLogins, "SetSsoProvider", kWrites),
    unary<&reset_second_factors>(kLogins, "ResetSecondFactors", kWrites),
};

constexpr auto kMethodInfos = [] {
  std::array<MethodInfo, kMethodTable.size()> infos{};
  std::ranges::transform(kMethodTable, infos.begin(), &MethodEntry::info);
  return infos;
}();

const MethodEntry& entry(MethodId method) {
  base::ensure(!method.is_none() && method.value() <= kMethodTable.size(),
               "the method id must be in the method table");
  return kMethodTable.at(method.value() - 1);
}

class OpenStream : public StreamHandle {
 public:
  explicit OpenStream(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}
  ~OpenStream() override { stream_->close(); }
  OpenStream(const OpenStream&) = delete;
  OpenStream& operator=(const OpenStream&) = delete;

 private:
  std::shared_ptr<Stream> stream_;
};

// Records the stream so that begin_shutdown() can end it.
void register_stream(Service::State& state, const std::shared_ptr<Stream>& stream) {
  const std::scoped_lock lock(state.streams_mutex);
  if (state.streams.size() >= state.sweep_streams_at_size) {
    std::erase_if(state.streams, [](const auto& weak) { return weak.expired(); });
    state.sweep_streams_at_size = std::max<std::size_t>(64, 2 * state.streams.size());
  }
  state.streams.push_back(stream);
}

}  // namespace

base::Error shutting_down() {
  return base::refused(base::NodeProblem::shutting_down, "This node is shutting down; try another node.");
}

base::Error not_bootstrapped() {
  return base::refused(base::Code::unavailable, "NOT_FOUNDED",
                       "This node is not part of a cluster yet; it is waiting for the other nodes.");
}

std::span<const MethodInfo> methods() { return kMethodInfos; }

const MethodInfo& info(MethodId method) { return entry(method).info; }

std::optional<MethodId> find_method(std::string_view service, std::string_view name) {
  const auto found = std::ranges::find_if(kMethodInfos, [&](const MethodInfo& candidate) {
    return candidate.service == service && candidate.name == name;
  });
  if (found == kMethodInfos.end()) {
    return std::nullopt;
  }
  return MethodId(static_cast<std::uint32_t>(found - kMethodInfos.begin() + 1));
}

Service::State::State(node::ChatNode& the_node, ServiceOptions the_options)
    : node(the_node),
      options(std::move(the_options)),
      password_pool(options.password_cost, options.password_threads, options.max_waiting_passwords),
      barrier_reads(std::make_shared<BarrierReads>(the_node)),
      session_cache(options.max_cached_sessions),
      session_renewer(std::make_shared<SessionRenewer>(the_node, options.session_check_interval,
                                                       options.max_cached_sessions)) {}

Service::Service(node::ChatNode& node, ServiceOptions options)
    : state_(std::make_shared<State>(node, std::move(options))),
      forwarded_call_handler_(std::make_shared<ForwardedCallHandler>(state_)) {
  node.set_api_handler(forwarded_call_handler_);
}

Service::~Service() {
  forwarded_call_handler_.reset();
  begin_shutdown();
  state_->status_ticker.stop();
  state_->password_pool.stop();
  state_->mention_jobs->stop();
}

void dispatch_call(const StatePtr& state, MethodId method, std::string_view request, CallContext context,
                   ReplyCallback done) {
  const MethodEntry& target = entry(method);
  base::ensure(target.unary != nullptr, "the method must be unary");
  const auto refuse = [&](base::Error error) {
    if (state->options.on_response && !context.is_forwarded) {
      state->options.on_response(target.info, error.code, std::chrono::nanoseconds(0));
    }
    done(std::unexpected(std::move(error)));
  };
  if (request.size() > base::kMaxRequestBytes) {
    refuse(base::request_too_large(request.size()));  // Checked first, because a retry can never succeed.
  } else if (state->stopping) {
    refuse(shutting_down());
  } else if (state->calls_in_flight >= state->options.max_calls_in_flight ||
             state->request_bytes_in_flight + request.size() > state->options.max_request_bytes_in_flight ||
             state->response_budget->is_exhausted(target.info.is_write)) {
    refuse(overloaded());
  } else {
    target.unary(state, target.info, request, std::move(context), std::move(done));
  }
}

void Service::call(MethodId method, std::string_view request, CallContext context, ReplyCallback done) {
  dispatch_call(state_, method, request, std::move(context), std::move(done));
}

std::unique_ptr<StreamHandle> Service::open(MethodId method, std::string_view request, CallContext context,
                                            std::shared_ptr<ReplyStream> out) {
  const MethodEntry& target = entry(method);
  base::ensure(target.stream != nullptr, "the method must be a server stream");
  out->use_budget(state_->response_budget);
  auto stream = std::make_shared<Stream>(state_, std::move(out), std::move(context));
  auto handle = std::make_unique<OpenStream>(stream);
  register_stream(*state_, stream);
  if (state_->stopping) {
    stream->finish(shutting_down());
  } else if (state_->open_streams > state_->options.max_streams) {
    stream->finish(overloaded());
  } else {
    target.stream(stream, request);
  }
  return handle;
}

std::size_t Service::open_streams() const { return state_->open_streams; }

ServiceLoad Service::load() const {
  return {.calls_in_flight = state_->calls_in_flight,
          .request_bytes_in_flight = state_->request_bytes_in_flight,
          .response_bytes_in_flight = state_->response_budget->used_bytes(),
          .open_streams = state_->open_streams};
}

OperationsMetrics Service::operations_metrics() const {
  const OperationsApi* const operations = state_->options.operations;
  return operations != nullptr ? operations->metrics() : OperationsMetrics();
}

std::shared_ptr<ResponseBudget> Service::response_budget() const { return state_->response_budget; }

void Service::begin_shutdown() {
  state_->stopping = true;
  std::vector<std::weak_ptr<Stream>> streams;
  {
    const std::scoped_lock lock(state_->streams_mutex);
    streams.swap(state_->streams);
  }
  for (const auto& weak : streams) {
    if (const auto stream = weak.lock()) {
      stream->finish(shutting_down());
    }
  }
}

}  // namespace parley::service

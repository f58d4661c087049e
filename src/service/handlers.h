// Declares the handler of each API method, grouped by the file in the handlers folder that defines it. The
// handlers of LoginService are in the logins folder. A handler receives a parsed request, and must eventually
// end its call or stream. Handlers run on any thread. Internal to src/service.
#pragma once

#include <memory>
#include <string>

#include "parley/v1/api.pb.h"
#include "service/call.h"
#include "service/stream.h"

namespace parley::service {

// Defined in account_handlers.cc.
void create_account(const CallPtr<v1::CreateAccountRequest, v1::CreateAccountResponse>& call);
void delete_account(const CallPtr<v1::DeleteAccountRequest, v1::DeleteAccountResponse>& call);
void get_account(const CallPtr<v1::GetAccountRequest, v1::GetAccountResponse>& call);
void list_accounts(const CallPtr<v1::ListAccountsRequest, v1::ListAccountsResponse>& call);
// Defined in session_handlers.cc.
void log_in(const CallPtr<v1::LogInRequest, v1::LogInResponse>& call);
void log_out(const CallPtr<v1::LogOutRequest, v1::LogOutResponse>& call);
void change_password(const CallPtr<v1::ChangePasswordRequest, v1::ChangePasswordResponse>& call);
void list_sessions(const CallPtr<v1::ListSessionsRequest, v1::ListSessionsResponse>& call);
void end_sessions(const CallPtr<v1::EndSessionsRequest, v1::EndSessionsResponse>& call);
// Defined in admin_handlers.cc.
void get_registration(const CallPtr<v1::GetRegistrationRequest, v1::GetRegistrationResponse>& call);
void set_registration(const CallPtr<v1::SetRegistrationRequest, v1::SetRegistrationResponse>& call);
void list_people(const CallPtr<v1::ListPeopleRequest, v1::ListPeopleResponse>& call);
void set_standing(const CallPtr<v1::SetStandingRequest, v1::SetStandingResponse>& call);
void rename_account(const CallPtr<v1::RenameAccountRequest, v1::RenameAccountResponse>& call);
void list_audit_log(const CallPtr<v1::ListAuditLogRequest, v1::ListAuditLogResponse>& call);
void set_chat_name(const CallPtr<v1::SetChatNameRequest, v1::SetChatNameResponse>& call);
void set_default_room(const CallPtr<v1::SetDefaultRoomRequest, v1::SetDefaultRoomResponse>& call);
// Defined in erasure_and_retention_handlers.cc.
void erase_account(const CallPtr<v1::EraseAccountRequest, v1::EraseAccountResponse>& call);
void list_deleted_accounts(
    const CallPtr<v1::ListDeletedAccountsRequest, v1::ListDeletedAccountsResponse>& call);
void delete_room(const CallPtr<v1::DeleteRoomRequest, v1::DeleteRoomResponse>& call);
void set_retention(const CallPtr<v1::SetRetentionRequest, v1::SetRetentionResponse>& call);
void get_retention(const CallPtr<v1::GetRetentionRequest, v1::GetRetentionResponse>& call);
// Defined in invitation_and_reset_handlers.cc.
void create_invitation(const CallPtr<v1::CreateInvitationRequest, v1::CreateInvitationResponse>& call);
void create_reset_link(const CallPtr<v1::CreateResetLinkRequest, v1::CreateResetLinkResponse>& call);
void get_link(const CallPtr<v1::GetLinkRequest, v1::GetLinkResponse>& call);
void list_links(const CallPtr<v1::ListLinksRequest, v1::ListLinksResponse>& call);
void revoke_link(const CallPtr<v1::RevokeLinkRequest, v1::RevokeLinkResponse>& call);
void reset_password(const CallPtr<v1::ResetPasswordRequest, v1::ResetPasswordResponse>& call);
// Defined in message_handlers.cc.
void send_message(const CallPtr<v1::SendMessageRequest, v1::SendMessageResponse>& call);
// Validates `request` and returns its command, without the request key and the principal. `prefix` is put
// before the field name in an error.
[[nodiscard]] base::Result<chat::SendMessage> check_send_request(const v1::SendMessageRequest& request,
                                                                 const std::string& prefix);
// Defined in batch_send_handler.cc.
void send_messages(const CallPtr<v1::SendMessagesRequest, v1::SendMessagesResponse>& call);
// Defined in message_handlers.cc.
void list_messages(const CallPtr<v1::ListMessagesRequest, v1::ListMessagesResponse>& call);
void list_conversations(const CallPtr<v1::ListConversationsRequest, v1::ListConversationsResponse>& call);
void mark_read(const CallPtr<v1::MarkReadRequest, v1::MarkReadResponse>& call);
void delete_messages(const CallPtr<v1::DeleteMessagesRequest, v1::DeleteMessagesResponse>& call);
void get_unread_counts(const CallPtr<v1::GetUnreadCountsRequest, v1::GetUnreadCountsResponse>& call);
void search_messages(const CallPtr<v1::SearchMessagesRequest, v1::SearchMessagesResponse>& call);
// Defined in edit_reaction_pin_handlers.cc.
void get_message(const CallPtr<v1::GetMessageRequest, v1::GetMessageResponse>& call);
void edit_message(const CallPtr<v1::EditMessageRequest, v1::EditMessageResponse>& call);
void retract_message(const CallPtr<v1::RetractMessageRequest, v1::RetractMessageResponse>& call);
void react(const CallPtr<v1::ReactRequest, v1::ReactResponse>& call);
void pin_message(const CallPtr<v1::PinMessageRequest, v1::PinMessageResponse>& call);
// Defined in typing_handler.cc.
void send_typing(const CallPtr<v1::SendTypingRequest, v1::SendTypingResponse>& call);
// Defined in profile_handlers.cc.
void set_profile(const CallPtr<v1::SetProfileRequest, v1::SetProfileResponse>& call);
void get_profiles(const CallPtr<v1::GetProfilesRequest, v1::GetProfilesResponse>& call);
void find_people(const CallPtr<v1::FindPeopleRequest, v1::FindPeopleResponse>& call);
// Defined in room_handlers.cc.
void create_room(const CallPtr<v1::CreateRoomRequest, v1::CreateRoomResponse>& call);
void update_room(const CallPtr<v1::UpdateRoomRequest, v1::UpdateRoomResponse>& call);
void get_room(const CallPtr<v1::GetRoomRequest, v1::GetRoomResponse>& call);
void list_rooms(const CallPtr<v1::ListRoomsRequest, v1::ListRoomsResponse>& call);
void join_room(const CallPtr<v1::JoinRoomRequest, v1::JoinRoomResponse>& call);
void leave_room(const CallPtr<v1::LeaveRoomRequest, v1::LeaveRoomResponse>& call);
void change_members(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call);
void list_members(const CallPtr<v1::ListMembersRequest, v1::ListMembersResponse>& call);
void mark_room_read(const CallPtr<v1::MarkRoomReadRequest, v1::MarkRoomReadResponse>& call);
void mute_room(const CallPtr<v1::MuteRoomRequest, v1::MuteRoomResponse>& call);
void open_group(const CallPtr<v1::OpenGroupRequest, v1::OpenGroupResponse>& call);
// Defined in activity_handlers.cc.
void list_activity(const CallPtr<v1::ListActivityRequest, v1::ListActivityResponse>& call);
void mark_activity_read(const CallPtr<v1::MarkActivityReadRequest, v1::MarkActivityReadResponse>& call);
void mark_unread(const CallPtr<v1::MarkUnreadRequest, v1::MarkUnreadResponse>& call);
void get_thread(const CallPtr<v1::GetThreadRequest, v1::GetThreadResponse>& call);
void follow_thread(const CallPtr<v1::FollowThreadRequest, v1::FollowThreadResponse>& call);
void mark_thread_read(const CallPtr<v1::MarkThreadReadRequest, v1::MarkThreadReadResponse>& call);
void save_message(const CallPtr<v1::SaveMessageRequest, v1::SaveMessageResponse>& call);
void list_saved_messages(const CallPtr<v1::ListSavedMessagesRequest, v1::ListSavedMessagesResponse>& call);
// Defined in preference_handlers.cc.
void get_preferences(const CallPtr<v1::GetPreferencesRequest, v1::GetPreferencesResponse>& call);
void set_conversation_preference(
    const CallPtr<v1::SetConversationPreferenceRequest, v1::SetConversationPreferenceResponse>& call);
void set_quiet_hours(const CallPtr<v1::SetQuietHoursRequest, v1::SetQuietHoursResponse>& call);
// Defined in file_metadata_handlers.cc.
void create_file(const CallPtr<v1::CreateFileRequest, v1::CreateFileResponse>& call);
void get_file(const CallPtr<v1::GetFileRequest, v1::GetFileResponse>& call);
void delete_file(const CallPtr<v1::DeleteFileRequest, v1::DeleteFileResponse>& call);
void list_files(const CallPtr<v1::ListFilesRequest, v1::ListFilesResponse>& call);
void list_uploads(const CallPtr<v1::ListUploadsRequest, v1::ListUploadsResponse>& call);
void get_file_limits(const CallPtr<v1::GetFileLimitsRequest, v1::GetFileLimitsResponse>& call);
void set_file_limits(const CallPtr<v1::SetFileLimitsRequest, v1::SetFileLimitsResponse>& call);
void list_file_usage(const CallPtr<v1::ListFileUsageRequest, v1::ListFileUsageResponse>& call);
void list_account_files(const CallPtr<v1::ListAccountFilesRequest, v1::ListAccountFilesResponse>& call);
void delete_account_files(const CallPtr<v1::DeleteAccountFilesRequest, v1::DeleteAccountFilesResponse>& call);
void set_picture(const CallPtr<v1::SetPictureRequest, v1::SetPictureResponse>& call);
// Defined in upload_download_handlers.cc.
void write_file(const CallPtr<v1::WriteFileRequest, v1::WriteFileResponse>& call);
void read_file(const CallPtr<v1::ReadFileRequest, v1::ReadFileResponse>& call);
void verify_files(const CallPtr<v1::VerifyFilesRequest, v1::VerifyFilesResponse>& call);
// Defined in watch_handler.cc.
void watch(const std::shared_ptr<Stream>& stream, const v1::WatchRequest& request);
// Defined in status_handlers.cc.
void get_status(const CallPtr<v1::GetStatusRequest, v1::GetStatusResponse>& call);
void watch_status(const std::shared_ptr<Stream>& stream, const v1::WatchStatusRequest& request);
// Defined in backup_handler.cc.
void backup(const std::shared_ptr<Stream>& stream, const v1::BackupRequest& request);
// Defined in admin_operation_handlers.cc.
void add_node(const CallPtr<v1::AddNodeRequest, v1::AddNodeResponse>& call);
void remove_node(const CallPtr<v1::RemoveNodeRequest, v1::RemoveNodeResponse>& call);
void replace_node(const CallPtr<v1::ReplaceNodeRequest, v1::ReplaceNodeResponse>& call);
void transfer_leadership(const CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>& call);
void verify_nodes(const CallPtr<v1::VerifyNodesRequest, v1::VerifyNodesResponse>& call);
// Defined in operations_handlers.cc.
void get_health(const CallPtr<v1::GetHealthRequest, v1::GetHealthResponse>& call);
void check_restart(const CallPtr<v1::CheckRestartRequest, v1::CheckRestartResponse>& call);
void reserve_node_id(const CallPtr<v1::ReserveNodeIdRequest, v1::ReserveNodeIdResponse>& call);
void start_ca_rotation(const CallPtr<v1::StartCaRotationRequest, v1::StartCaRotationResponse>& call);
void get_ca_rotation(const CallPtr<v1::GetCaRotationRequest, v1::GetCaRotationResponse>& call);
void start_backup(const CallPtr<v1::StartBackupRequest, v1::StartBackupResponse>& call);
void get_backup_status(const CallPtr<v1::GetBackupStatusRequest, v1::GetBackupStatusResponse>& call);
void confirm_restore(const CallPtr<v1::ConfirmRestoreRequest, v1::ConfirmRestoreResponse>& call);
// Defined in push_handlers.cc.
void get_push_key(const CallPtr<v1::GetPushKeyRequest, v1::GetPushKeyResponse>& call);
void subscribe_push(const CallPtr<v1::SubscribePushRequest, v1::SubscribePushResponse>& call);
void unsubscribe_push(const CallPtr<v1::UnsubscribePushRequest, v1::UnsubscribePushResponse>& call);
void list_push_devices(const CallPtr<v1::ListPushDevicesRequest, v1::ListPushDevicesResponse>& call);
void send_test_push(const CallPtr<v1::SendTestPushRequest, v1::SendTestPushResponse>& call);
// Defined in incoming_hook_handler.cc.
void post_to_hook(const CallPtr<v1::PostToHookRequest, v1::PostToHookResponse>& call);
// Defined in hook_handlers.cc.
void list_slash_commands(const CallPtr<v1::ListSlashCommandsRequest, v1::ListSlashCommandsResponse>& call);
void create_hook(const CallPtr<v1::CreateHookRequest, v1::CreateHookResponse>& call);
void update_hook(const CallPtr<v1::UpdateHookRequest, v1::UpdateHookResponse>& call);
void rotate_hook_secret(const CallPtr<v1::RotateHookSecretRequest, v1::RotateHookSecretResponse>& call);
void delete_hook(const CallPtr<v1::DeleteHookRequest, v1::DeleteHookResponse>& call);
void list_hooks(const CallPtr<v1::ListHooksRequest, v1::ListHooksResponse>& call);
void list_deliveries(const CallPtr<v1::ListDeliveriesRequest, v1::ListDeliveriesResponse>& call);
// Defined in bot_handlers.cc.
void create_bot(const CallPtr<v1::CreateBotRequest, v1::CreateBotResponse>& call);
void update_bot(const CallPtr<v1::UpdateBotRequest, v1::UpdateBotResponse>& call);
void delete_bot(const CallPtr<v1::DeleteBotRequest, v1::DeleteBotResponse>& call);
void list_bots(const CallPtr<v1::ListBotsRequest, v1::ListBotsResponse>& call);
void set_bot_room(const CallPtr<v1::SetBotRoomRequest, v1::SetBotRoomResponse>& call);
void create_bot_token(const CallPtr<v1::CreateBotTokenRequest, v1::CreateBotTokenResponse>& call);
void rotate_bot_token(const CallPtr<v1::RotateBotTokenRequest, v1::RotateBotTokenResponse>& call);
void revoke_bot_token(const CallPtr<v1::RevokeBotTokenRequest, v1::RevokeBotTokenResponse>& call);
// Defined in integration_settings_handlers.cc.
void get_integration_settings(
    const CallPtr<v1::GetIntegrationSettingsRequest, v1::GetIntegrationSettingsResponse>& call);
void set_push_enabled(const CallPtr<v1::SetPushEnabledRequest, v1::SetPushEnabledResponse>& call);
void set_rate_limits(const CallPtr<v1::SetRateLimitsRequest, v1::SetRateLimitsResponse>& call);

// Defined in import_handlers.cc.
void run_import_commands(const CallPtr<v1::RunImportCommandsRequest, v1::RunImportCommandsResponse>& call);
void look_up_import_keys(const CallPtr<v1::LookUpImportKeysRequest, v1::LookUpImportKeysResponse>& call);
void get_import_target(const CallPtr<v1::GetImportTargetRequest, v1::GetImportTargetResponse>& call);
void list_import_locks(const CallPtr<v1::ListImportLocksRequest, v1::ListImportLocksResponse>& call);
// Defined in upload_download_handlers.cc.
void write_imported_file(const CallPtr<v1::WriteImportedFileRequest, v1::WriteImportedFileResponse>& call);

// Defined in the folder service/logins.
void complete_login(const CallPtr<v1::CompleteLoginRequest, v1::CompleteLoginResponse>& call);
void get_login_methods(const CallPtr<v1::GetLoginMethodsRequest, v1::GetLoginMethodsResponse>& call);
void begin_enrollment(const CallPtr<v1::BeginEnrollmentRequest, v1::BeginEnrollmentResponse>& call);
void add_second_factor(const CallPtr<v1::AddSecondFactorRequest, v1::AddSecondFactorResponse>& call);
void remove_second_factor(const CallPtr<v1::RemoveSecondFactorRequest, v1::RemoveSecondFactorResponse>& call);
void create_recovery_codes(
    const CallPtr<v1::CreateRecoveryCodesRequest, v1::CreateRecoveryCodesResponse>& call);
void begin_sso(const CallPtr<v1::BeginSsoRequest, v1::BeginSsoResponse>& call);
void finish_sso(const CallPtr<v1::FinishSsoRequest, v1::FinishSsoResponse>& call);
void set_sso_identity(const CallPtr<v1::SetSsoIdentityRequest, v1::SetSsoIdentityResponse>& call);
void begin_device_login(const CallPtr<v1::BeginDeviceLoginRequest, v1::BeginDeviceLoginResponse>& call);
void approve_device_login(const CallPtr<v1::ApproveDeviceLoginRequest, v1::ApproveDeviceLoginResponse>& call);
void finish_device_login(const CallPtr<v1::FinishDeviceLoginRequest, v1::FinishDeviceLoginResponse>& call);
void get_login_settings(const CallPtr<v1::GetLoginSettingsRequest, v1::GetLoginSettingsResponse>& call);
void set_login_policy(const CallPtr<v1::SetLoginPolicyRequest, v1::SetLoginPolicyResponse>& call);
void set_sso_provider(const CallPtr<v1::SetSsoProviderRequest, v1::SetSsoProviderResponse>& call);
void reset_second_factors(const CallPtr<v1::ResetSecondFactorsRequest, v1::ResetSecondFactorsResponse>& call);

}  // namespace parley::service

// Checks that the field lists in src/chat/commands agree with command.proto in their numbers, names and
// types.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>

#include <boost/mp11/algorithm.hpp>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>

#include "chat/commands/command.h"
#include "chat/commands/for_each_field.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// Returns the name that command.proto uses for a C++ struct or member. Some names differ, because a name in
// command.proto never changes once it is released.
std::string name_in_proto(const std::string& name) {
  static const std::map<std::string, std::string> kOlderNames = {
      {"AccountRef", "Whom"},     {"FileMetadata", "FileLabel"}, {"NormalizedName", "FoldedName"},
      {"Principal", "Authority"}, {"SetMemberState", "SetSeat"}, {"checked_version", "checked"},
      {"metadata", "label"},      {"principal", "authority"},    {"reset_account", "resets"},
      {"target", "whom"},
  };
  const auto found = kOlderNames.find(name);
  return found == kOlderNames.end() ? name : found->second;
}

// Extracts "session" from a function signature that ends with "[Member = &parley::chat::LogIn::session]".
// GCC puts more text before the closing bracket, such as "; std::string = std::basic_string<char>", so the
// name also ends at a semicolon.
std::string template_argument_name(std::string_view signature) {
  signature = signature.substr(0, signature.find_first_of(";]"));
  return std::string(signature.substr(signature.find_last_of(": ") + 1));
}
template <class T>
std::string struct_name() {
  return template_argument_name(__PRETTY_FUNCTION__);
}
template <auto Member>
std::string member_name() {
  return template_argument_name(__PRETTY_FUNCTION__);
}

template <class T>
void expect_matching_message(const Descriptor& message);

// Checks the type of a single value, whether or not the field is optional or repeated.
template <class T>
void expect_matching_type(const FieldDescriptor& field) {
  if constexpr (HasFields<T>) {
    ASSERT_EQ(field.type(), FieldDescriptor::TYPE_MESSAGE);
    expect_matching_message<T>(*field.message_type());
  } else if constexpr (IsId<T>) {
    expect_matching_type<typename T::rep>(field);
  } else if constexpr (IsBytes<T> || Is<T, std::string>) {
    EXPECT_EQ(field.type(), FieldDescriptor::TYPE_BYTES);
  } else if constexpr (Is<T, bool>) {
    EXPECT_EQ(field.type(), FieldDescriptor::TYPE_BOOL);
  } else if constexpr (Is<T, std::uint64_t>) {
    EXPECT_EQ(field.cpp_type(), FieldDescriptor::CPPTYPE_UINT64);  // Either uint64 or fixed64.
  } else {
    static_assert(Is<T, std::uint32_t> || std::is_enum_v<T>, "the codec does not support this type");
    EXPECT_EQ(field.type(), FieldDescriptor::TYPE_UINT32);
  }
}

template <class Struct, int Number, auto Member>
void expect_matching_field(const Descriptor& message, Field<Number, Member>) {
  using T = std::remove_cvref_t<decltype(std::declval<Struct>().*Member)>;
  SCOPED_TRACE(struct_name<Struct>() + "::" + member_name<Member>());
  const FieldDescriptor* const field = message.FindFieldByNumber(Number);
  ASSERT_NE(field, nullptr);
  // name_in_proto() maps the member name `target` to its older name in command.proto, `whom`. That does not
  // apply to the `target` of a push subscription, which has the same name in both places.
  const std::string member = member_name<Member>();
  const bool has_same_name = Is<T, PushTarget>;
  EXPECT_EQ(field->name(), has_same_name ? member : name_in_proto(member));
  EXPECT_EQ(field->is_repeated(), IsList<T>);
  EXPECT_EQ(field->has_presence(), IsOptional<T> || HasFields<T>);
  if constexpr (IsOptional<T> || IsList<T>) {
    expect_matching_type<typename T::value_type>(*field);
  } else {
    expect_matching_type<T>(*field);
  }
}

template <class T>
void expect_matching_message(const Descriptor& message) {
  EXPECT_EQ(message.name(), name_in_proto(struct_name<T>()));
  EXPECT_EQ(message.field_count(), CheckedFields<T>::kCount) << message.name();
  boost::mp11::mp_for_each<typename FieldsOf<T>::Fields>(
      [&message](auto field) { expect_matching_field<T>(message, field); });
}

TEST(CommandSchema, EveryCommandMatchesItsProtoMessage) {
  const Descriptor& commands = *internal::v1::Command::descriptor();
  EXPECT_EQ(commands.field_count(), static_cast<int>(kNewestCommand));
  boost::mp11::mp_for_each<CommandVariant>([&commands]<class T>(const T&) {
    SCOPED_TRACE(struct_name<T>());
    const FieldDescriptor* const field = commands.FindFieldByNumber(static_cast<int>(T::kNumber));
    ASSERT_NE(field, nullptr);
    expect_matching_type<T>(*field);
  });
}

// Nodes announce a state format by the number of its newest command, so older releases rely on these numbers.
TEST(CommandSchema, ReleasedFormatsKeepTheirNewestCommand) {
  EXPECT_EQ(newest_command_of(StateFormat::v1), 13U);
  EXPECT_EQ(newest_command_of(StateFormat::v2_rooms), 27U);
  EXPECT_EQ(newest_command_of(StateFormat::v3_files), 32U);
  EXPECT_EQ(newest_command_of(StateFormat::v4_rule_changes), 34U);
  EXPECT_EQ(newest_command_of(StateFormat::v5_activity), 44U);
  EXPECT_EQ(newest_command_of(StateFormat::v6_cluster_records), 45U);
  EXPECT_EQ(newest_command_of(StateFormat::v7_integrations), 59U);
  EXPECT_EQ(newest_command_of(StateFormat::v8_imports), 68U);
  EXPECT_EQ(newest_command_of(StateFormat::v9_logins_and_erasure), 81U);
}

}  // namespace
}  // namespace parley::chat

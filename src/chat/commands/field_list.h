// A field list gives each member of a struct its field number in command.proto:
//
//   using Fields = FieldList<Field<1, &LogOut::request>, Field<2, &LogOut::principal>, ...>;
//
// for_each_field() visits the fields in the order of their numbers. The codec (command_codec.cc) and the
// validator use that function. For most commands, so does the digest that detects a reused request id.
//
// A list compiles only if it names each member once and uses the numbers from 1 without a gap. Its entries
// may be in any order.
#pragma once

namespace parley::chat {

template <int Number, auto Member>
struct Field {};

template <class... Entries>
struct FieldList {};

// FieldsOf<T>::Fields is the field list of T. It is T::Fields, unless a specialization provides the list for
// a struct that is defined outside chat/commands.
template <class T>
struct FieldsOf {};

template <class T>
  requires requires { typename T::Fields; }
struct FieldsOf<T> {
  using Fields = typename T::Fields;
};

}  // namespace parley::chat

// A field list gives each member of a struct its field number in command.proto:
//
//   using Fields = FieldList<Field<1, &LogOut::request>, Field<2, &LogOut::principal>, ...>;
//
// The general codec, the validation and, for most commands, the request digest iterate over these lists, in
// the order of the numbers (chat/commands/for_each_field.h). The order of the list and of the members does
// not matter to them. A list that omits or repeats a member or a number does not compile.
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

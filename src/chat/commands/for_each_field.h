// Iterates over the fields of a command, and checks its field list (chat/commands/field_list.h) at compile
// time. Private to chat.
#pragma once

#include <boost/mp11/set.hpp>
#include <boost/pfr/tuple_size.hpp>
#include <concepts>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "chat/commands/field_list.h"

namespace parley::chat {

template <class T, class Wanted>
concept Is = std::same_as<std::remove_cvref_t<T>, Wanted>;

// Concepts that classify the field types other than strings and numbers.
template <class T>
concept HasFields = requires { typename FieldsOf<std::remove_cvref_t<T>>::Fields; };
template <class T>
concept IsOptional = Is<T, std::optional<typename T::value_type>>;
template <class T>
concept IsList = Is<T, std::vector<typename T::value_type>>;
template <class T>
concept IsStructList = IsList<T> && HasFields<typename T::value_type>;
template <class T>
concept IsId = requires { typename T::rep; };
template <class T>
concept IsBytes = requires(T value) { value.bytes.data(); };

// Checks the field list of `T`, and looks up its members by number.
template <class T, class List = typename FieldsOf<T>::Fields>
struct CheckedFields;

template <class T, int... Numbers, auto... Members>
struct CheckedFields<T, FieldList<Field<Numbers, Members>...>> : Field<Numbers, Members>... {
  static constexpr int kCount = sizeof...(Numbers);

  static_assert(sizeof...(Members) == boost::pfr::tuple_size_v<T>,
                "the field list must have one entry for each member of the struct");
  static_assert(boost::mp11::mp_is_set<FieldList<Field<0, Members>...>>::value,
                "the field list contains a member twice");
  static_assert(boost::mp11::mp_is_set<FieldList<Field<Numbers, 0>...>>::value,
                "the field list contains a number twice");
  static_assert(((Numbers >= 1 && Numbers <= kCount) && ...),
                "the field numbers must run from 1 without a gap");
};

// Returns the pointer to the struct member that has the field number `Number`. Pass a CheckedFields, which
// derives from one Field for each member. The compiler deduces `Member` from the only base class with this
// `Number`.
template <int Number, auto Member>
constexpr auto member_with_number(const Field<Number, Member>&) {
  return Member;
}

// Calls `visit(number, field)` for each field of `value`, in the order of the field numbers.
template <HasFields T>
void for_each_field(T& value, auto visit) {
  using Checked = CheckedFields<std::remove_const_t<T>>;
  [&]<int... Indexes>(std::integer_sequence<int, Indexes...>) {
    (visit(Indexes + 1, value.*member_with_number<Indexes + 1>(Checked{})), ...);
  }(std::make_integer_sequence<int, Checked::kCount>{});
}

}  // namespace parley::chat

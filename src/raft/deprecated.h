// The type names of the 0.1 releases, as aliases, so that programs written against those releases still
// compile. New code must use the names on the right. The aliases have no [[deprecated]] attribute, because
// the warning would break programs that are built with -Werror.
//
// A method or an enumerator cannot be aliased from outside its type. So the old names of methods, enumerators
// and functions are in the header that declares the current name, and forward to that name.
#pragma once

#include <cstdint>

namespace parley::raft {

using Founding = struct BootstrapRecord;
using Machine = struct CoreState;
using Fitness = class LeaderEligibility;
using Abdication = class StepDownProcedure;
using Stewardship = class MembershipPolicy;
using StewardshipLimits = struct MembershipPolicyLimits;
using StewardRefusal = struct PolicyRefusal;
using StoredPlace = struct DurablePosition;
using StoredPlaces = class DurablePositions;

enum class PolicyError : std::uint8_t;
using StewardError = PolicyError;

}  // namespace parley::raft

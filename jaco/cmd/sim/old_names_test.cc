// Public headers and names of earlier releases must still compile.

#include <type_traits>

#include "jaco/cmd/sim/main.h"
#include "jaco/server/short_turns.h"
#include "jaco/sim/operations.h"
#include "jaco/sim/sim_computer.h"
#include "jaco/sim/sim_node.h"
#include "jaco/sim/simulation.h"
#include "jaco/sim/world.h"

namespace jaco::sim {
namespace {

static_assert(std::is_same_v<Agenda, OperationQueue>);
static_assert(std::is_same_v<Trade, ClientKind>);
static_assert(std::is_same_v<server::FoundingMember, decltype(MemberOf(1))>);
static_assert(std::is_same_v<decltype(RefusalCode), int(int, char**)>);
static_assert(
    std::is_same_v<decltype(server::KeepTurnsShort), void(raft::Options*)>);
static_assert(
    std::is_member_function_pointer_v<decltype(&SimComputer::IsDisksFault)>);

}  // namespace
}  // namespace jaco::sim

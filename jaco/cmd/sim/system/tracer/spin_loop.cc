#include "jaco/cmd/sim/system/tracer/spin_loop.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "jaco/base/hash.h"

namespace jaco::sim {
namespace {

constexpr size_t kSpinInstructionsMax = 2000;
// The red zone and the innermost frames, which may hold a loop's counter.
constexpr uint64_t kSpinStackBelow = 128;
constexpr size_t kSpinStackBytes = 1024;

// Runs one instruction, and returns the state after it.
std::optional<uint64_t> NextStateOf(Tracee& tracee) {
  if (tracee.Step().reason != TraceeStop::Reason::kInterrupted)
    return std::nullopt;
  tracee.LoadRegisters();
  const user_regs_struct& registers = tracee.registers();
  std::string state(kSpinStackBytes, '\0');
  tracee.Read(registers.rsp - kSpinStackBelow, state.data(), state.size());
  state.append(reinterpret_cast<const char*>(&registers), sizeof(registers));
  return Murmur3(state).low;
}

}  // namespace

std::optional<SpinLoop> FindSpinLoop(Tracee& tracee) {
  std::vector<uint64_t> states;
  while (states.size() < kSpinInstructionsMax) {
    std::optional<uint64_t> state = NextStateOf(tracee);
    if (!state.has_value()) break;
    if (states.empty() || *state != states.front()) {
      states.push_back(*state);
      continue;
    }
    const auto lowest = std::ranges::min_element(states);
    const SpinLoop rest{*lowest, static_cast<int>(lowest - states.begin())};
    if (rest.instructions > 0 && !KeepsSpinning(tracee, rest)) break;
    return SpinLoop{*lowest, static_cast<int>(states.size())};
  }
  return std::nullopt;
}

bool KeepsSpinning(Tracee& tracee, const SpinLoop& loop) {
  std::optional<uint64_t> state;
  for (int i = 0; i < loop.instructions; ++i) {
    state = NextStateOf(tracee);
    if (!state.has_value()) return false;
  }
  return state == loop.state;
}

}  // namespace jaco::sim

#include "jaco/cmd/sim/system/tracer/spin_loop.h"

#include <sys/ptrace.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "jaco/base/hash.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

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
  user_fpregs_struct vectors{};
  ptrace(PTRACE_GETFPREGS, tracee.tid(), nullptr, &vectors);
  state.append(reinterpret_cast<const char*>(vectors.st_space),
               sizeof(vectors.st_space));
  state.append(reinterpret_cast<const char*>(vectors.xmm_space),
               sizeof(vectors.xmm_space));
  return Murmur3(state).low;
}

// Returns a hash of the memory that the thread can change.
uint64_t WritableMemoryOf(const Tracee& tracee) {
  Hash128 hash;
  std::string chunk(size_t{1} << 20, '\0');
  for (const MemoryRegion& region : MemoryRegionsOf(tracee.tid())) {
    for (uint64_t at = region.begin; region.writable() && at < region.end;
         at += chunk.size()) {
      const size_t read = tracee.Read(
          at, chunk.data(), std::min<uint64_t>(chunk.size(), region.end - at));
      hash = Murmur3({chunk.data(), read}, hash);
    }
  }
  return hash.low;
}

}  // namespace

std::optional<SpinLoop> FindSpinLoop(Tracee& tracee) {
  std::vector<uint64_t> states;
  while (states.size() < kSpinInstructionsMax) {
    const std::optional<uint64_t> state = NextStateOf(tracee);
    if (!state.has_value()) break;
    if (states.empty() || *state != states.front()) {
      states.push_back(*state);
      continue;
    }
    const auto lowest = std::ranges::min_element(states);
    const SpinLoop rest{*lowest, static_cast<int>(lowest - states.begin())};
    if (rest.instructions > 0 && !KeepsSpinning(tracee, rest)) break;
    const SpinLoop loop{*lowest, static_cast<int>(states.size())};
    // A computation may keep its whole progress in memory.
    const uint64_t memory = WritableMemoryOf(tracee);
    if (!KeepsSpinning(tracee, loop) || WritableMemoryOf(tracee) != memory)
      break;
    return loop;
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

#include "jaco/sim/state_coverage.h"

#include <algorithm>
#include <array>

#include "jaco/base/prng.h"

namespace jaco::sim {
namespace {

// Returns 0, 1 or 2 if `a` is less than, equal to or greater than `b`.
uint64_t Compare(uint64_t a, uint64_t b) { return a < b ? 0 : a == b ? 1 : 2; }

// Encodes a server's state relative to the highest term and commit index.
uint64_t CoverageCodeOf(const Standing& node, uint64_t term, uint64_t commit) {
  uint64_t code = 0;
  for (const char c : node.role) {
    code = Mix64(code ^ static_cast<uint8_t>(c));
  }
  code = code * 3 + Compare(node.term, term);
  code = code * 3 + Compare(node.last, commit);
  code = code * 3 + Compare(node.durable, commit);
  code = code * 3 + Compare(node.commit, commit);
  return code * 2 + (node.changing ? 1 : 0);
}

}  // namespace

void StateCoverage::OnStanding(NodeNumber node, const Standing& now) {
  nodes_[node] = now;
  if (states_.size() < kStatesMax) states_.insert(Fingerprint());
}

uint64_t StateCoverage::Fingerprint() const {
  uint64_t term = 0;
  uint64_t commit = 0;
  for (const auto& [number, node] : nodes_) {
    term = std::max(term, node.term);
    commit = std::max(commit, node.commit);
  }
  std::array<uint64_t, kNodesMax> codes = {};
  size_t count = 0;
  for (const auto& [number, node] : nodes_) {
    codes[count++] = CoverageCodeOf(node, term, commit);
  }
  std::sort(codes.begin(), codes.begin() + static_cast<ptrdiff_t>(count));
  uint64_t hash = count;
  for (size_t i = 0; i < count; ++i) hash = Mix64(hash ^ codes[i]);
  return hash;
}

}  // namespace jaco::sim

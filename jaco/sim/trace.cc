#include "jaco/sim/trace.h"

#include "absl/strings/str_cat.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

// FNV-1a: byte by byte, so that no build's word size or order matters.
uint64_t HashTraceText(absl::string_view text) {
  uint64_t hash = 0xcbf29ce484222325u;
  for (const char c : text) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3u;
  }
  return hash;
}

}  // namespace

Trace::Trace(std::FILE* out) {
  if (out == nullptr) return;
  printer_ = std::make_unique<TextTrace>(out, TraceFilter());
  SetObserver(printer_.get());
}

void Trace::SetObserver(Observer* observer) {
  observer_ = observer;
  watched_ = observer != nullptr && observer->WantsLines();
}

Trace::~Trace() = default;

void Trace::File(NodeNumber node, absl::string_view operation,
                 absl::string_view path, uint64_t size) {
  const EventLabel label{EventKind::kFile, node, kWorld,
                         static_cast<uint32_t>(size)};
  FoldText(operation);
  FoldPath(node, path);
  Fold(static_cast<uint64_t>(node) << 32 | label.amount);
  if (watched()) Show(label, absl::StrCat(operation, " ", path));
}

void Trace::State(NodeNumber node, const Standing& standing) {
  FoldText(standing.role);
  Fold(uint64_t{node} | standing.term << 8);
  Fold(standing.last);
  Fold(standing.commit);
  Fold(standing.applied);
  if (observer_ != nullptr) observer_->OnStanding(node, standing);
  if (watched()) Show({EventKind::kState, node}, Describe(standing));
}

void Trace::FoldText(absl::string_view text) { Fold(HashTraceText(text)); }

void Trace::FoldPath(NodeNumber node, absl::string_view path) {
  HashedPath& last = last_paths_[node % last_paths_.size()];
  if (last.path.empty() || last.path != path) {
    last.path.assign(path.data(), path.size());
    last.hash = HashTraceText(path);
  }
  Fold(last.hash);
}

}  // namespace jaco::sim

#include "jaco/sim/text_trace.h"

#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace jaco::sim {

std::string Describe(const Standing& standing) {
  if (!standing.has_log) {
    return absl::StrCat(
        standing.role,
        standing.term == 0 ? "" : absl::StrCat(" term=", standing.term));
  }
  return absl::StrCat(
      standing.role, " term=", standing.term, " last=", standing.last,
      standing.has_durable ? absl::StrCat(" durable=", standing.durable) : "",
      " commit=", standing.commit, " applied=", standing.applied,
      standing.members.empty() ? "" : " members=", standing.members);
}

bool ContainsWords(absl::string_view text, absl::string_view words) {
  const auto in_word = [text](size_t i) {
    return i < text.size() &&
           absl::ascii_isalnum(static_cast<unsigned char>(text[i]));
  };
  for (size_t i = text.find(words); i != absl::string_view::npos;
       i = text.find(words, i + 1)) {
    if ((i == 0 || !in_word(i - 1)) && !in_word(i + words.size())) return true;
  }
  return false;
}

bool TraceFilter::Wants(const TraceLine& line) const {
  if (line.at < from || line.at > until) return false;
  if (!kinds.empty() && !kinds.contains(line.label.kind)) return false;
  const auto names_track = [&line](const std::string& words) {
    return ContainsWords(line.track, words);
  };
  if (!tracks.empty() && absl::c_none_of(tracks, names_track)) return false;
  return nodes.empty() || nodes.contains(line.label.node) ||
         nodes.contains(line.label.peer);
}

std::string Describe(const TraceLine& line) {
  const int64_t micros = line.at.nanoseconds() / 1000;
  return absl::StrFormat("%9u %6d.%06d %-10s %2u %2u %8u  %s%s%s", line.event,
                         micros / 1'000'000, micros % 1'000'000,
                         EventKindName(line.label.kind), line.label.node,
                         line.label.peer, line.label.amount, line.track,
                         line.track.empty() ? "" : ": ", line.text);
}

TextTrace::TextTrace(std::FILE* out, TraceFilter filter)
    : out_(out), filter_(std::move(filter)) {
  std::fprintf(out_, "%s\n", kTraceHeader);
}

void TextTrace::OnLine(const TraceLine& line) {
  if (filter_.Wants(line)) std::fprintf(out_, "%s\n", Describe(line).c_str());
}

}  // namespace jaco::sim

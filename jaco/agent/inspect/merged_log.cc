#include "jaco/agent/inspect/merged_log.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/agent/task/log_times.h"

namespace jaco::agent {
namespace {

constexpr uint64_t kLineWindowBytes = 64 << 10;
// The last lines are looked for in this much of each stream.
constexpr uint64_t kTailSearchBytesMax = 64 << 20;
constexpr size_t kNoSegment = SIZE_MAX;

class LogStream {
 public:
  LogStream(LogLocation place, bool is_stderr) : place_(std::move(place)) {
    place_.is_stderr = is_stderr;
  }

  LogPiece Read(uint64_t offset, uint64_t bytes) const {
    return ReadTaskLog(
        place_, {.offset = offset, .bytes_max = static_cast<uint32_t>(bytes)});
  }

  // Returns the offset after the last newline before `end`, or else `floor`.
  uint64_t StartOfLine(uint64_t floor, uint64_t end) {
    for (; end > floor; end = window_.offset) {
      if (end <= window_.offset || end > window_.offset + window_.data.size()) {
        const uint64_t bytes = std::min(end - floor, kLineWindowBytes);
        window_ = Read(end - bytes, bytes);
      }
      if (window_.data.empty() || window_.offset >= end) break;
      const size_t at = window_.data.rfind('\n', end - window_.offset - 1);
      if (at != std::string::npos)
        return std::max(floor, window_.offset + at + 1);
    }
    return floor;
  }

 private:
  LogLocation place_;
  LogPiece window_;
};

class MergedLog {
 public:
  // Chooses ends up to which all output exists and has its marks, although the
  // task goes on writing. A mark is written before its output.
  MergedLog(const LogLocation& place, const inspect::LogQuery& query)
      : streams_{LogStream(place, false), LogStream(place, true)},
        ends_(ReadEnds()),
        times_(place.control_path) {
    const LogOffsets marked = times_.size() == 0
                                  ? LogOffsets()
                                  : times_.At(times_.size() - 1).offsets;
    const LogOffsets wanted = {query.stdout_offset(), query.stderr_offset()};
    for (const size_t i : {0, 1}) {
      const LogPiece kept = streams_[i].Read(0, 0);
      ends_[i] = std::max(ends_[i], std::min(marked[i], kept.end));
      next_[i] = std::min(std::max(wanted[i], kept.offset), ends_[i]);
    }
    const std::array omits = {query.omits_stdout(), query.omits_stderr()};
    for (const size_t i : {0, 1}) {
      if (omits[i]) {
        next_[i] = ends_[i];
      } else if (next_[i] > wanted[i]) {
        skipped_ += next_[i] - wanted[i];
      }
    }
  }

  // Skips all but the last `lines`. A line is as old as its last byte.
  void KeepTail(uint64_t lines) {
    for (const size_t i : {0, 1})
      next_[i] = ends_[i] - std::min(ends_[i] - next_[i], kTailSearchBytesMax);
    LogOffsets starts = ends_;
    const auto rank = [&](size_t i) {
      return starts[i] == next_[i] ? 0 : times_.SegmentOf(i, starts[i] - 1) + 1;
    };
    std::array ranks = {rank(0), rank(1)};
    for (; lines > 0 && starts != next_; --lines) {
      // Where the order is unknown, either stream may have the last lines.
      const bool is_unknown =
          ranks[0] == ranks[1] && !times_.TimeOf(ranks[0] - 1);
      const size_t newer = ranks[0] > ranks[1] ? 0 : 1;
      for (const size_t i : {0, 1}) {
        if (i != newer && !is_unknown) continue;
        starts[i] = streams_[i].StartOfLine(next_[i], starts[i] - 1);
        ranks[i] = rank(i);
      }
    }
    next_ = starts;
  }

  // Skips the lines that are known to be older. The search is linear, because
  // the node's clock may have been set back.
  void SkipBefore(int64_t unix_ns) {
    size_t segment = 0;
    while (segment <= times_.size() && LatestTimeOf(segment) < unix_ns)
      ++segment;
    if (segment == 0) return;
    const LogOffsets starts =
        segment > times_.size() ? ends_ : times_.At(segment - 1).offsets;
    for (const size_t i : {0, 1}) {
      const uint64_t start = std::clamp(starts[i], next_[i], ends_[i]);
      next_[i] = streams_[i].StartOfLine(
          start - std::min(start - next_[i], kLineWindowBytes), start);
    }
  }

  inspect::LogPage ReadPage() {
    const std::array<std::string, 2> data = {ReadAhead(0), ReadAhead(1)};
    std::array<absl::string_view, 2> unsent = {data[0], data[1]};
    std::array segments = {NextSegment(0), NextSegment(1)};
    inspect::LogPage page;
    for (size_t space = kLogPageBytesMax;
         space > 0 && page.chunks_size() < kLogPageChunksMax;) {
      const size_t i = segments[0] <= segments[1] ? 0 : 1;
      if (unsent[i].empty()) break;
      const absl::string_view bytes =
          unsent[i].substr(0, std::min(space, BytesLeftIn(segments[i], i)));
      inspect::LogChunk& chunk = *page.add_chunks();
      chunk.set_unix_ns(times_.TimeOf(segments[i]).value_or(0));
      chunk.set_is_stderr(i == 1);
      chunk.set_data(std::string(bytes));
      space -= bytes.size();
      next_[i] += bytes.size();
      unsent[i].remove_prefix(bytes.size());
      segments[i] = NextSegment(i);
    }
    page.set_skipped_bytes(skipped_);
    page.set_stdout_offset(next_[0]);
    page.set_stderr_offset(next_[1]);
    page.set_remaining_bytes(ends_[0] - next_[0] + ends_[1] - next_[1]);
    return page;
  }

 private:
  // Reads the end of stderr first, because stderr is last within a segment.
  LogOffsets ReadEnds() const {
    const uint64_t stderr_end = streams_[1].Read(0, 0).end;
    return {streams_[0].Read(0, 0).end, stderr_end};
  }

  int64_t LatestTimeOf(size_t segment) {
    if (const auto time = times_.TimeOf(segment)) return *time;
    return segment < times_.size() ? times_.At(segment).unix_ns : INT64_MAX;
  }

  // Returns the next bytes of a stream, and skips those that were deleted.
  std::string ReadAhead(size_t i) {
    if (next_[i] == ends_[i]) return "";
    LogPiece piece = streams_[i].Read(next_[i], kLogPageBytesMax);
    const uint64_t start = piece.data.empty()
                               ? ends_[i]
                               : std::clamp(piece.offset, next_[i], ends_[i]);
    skipped_ += start - std::exchange(next_[i], start);
    piece.data.resize(std::min(piece.data.size(), ends_[i] - next_[i]));
    return std::move(piece.data);
  }

  size_t NextSegment(size_t i) {
    return next_[i] == ends_[i] ? kNoSegment : times_.SegmentOf(i, next_[i]);
  }

  uint64_t BytesLeftIn(size_t segment, size_t i) {
    return (segment < times_.size() ? times_.At(segment).offsets[i]
                                    : ends_[i]) -
           next_[i];
  }

  std::array<LogStream, 2> streams_;
  LogOffsets ends_;
  LogTimes times_;
  LogOffsets next_ = {};  // Never beyond ends_.
  uint64_t skipped_ = 0;
};

}  // namespace

inspect::LogPage ReadMergedLog(const LogLocation& place,
                               const inspect::LogQuery& query) {
  MergedLog log(place, query);
  if (query.has_tail_lines()) log.KeepTail(query.tail_lines());
  if (query.since_unix_ns() > 0) log.SkipBefore(query.since_unix_ns());
  return log.ReadPage();
}

}  // namespace jaco::agent

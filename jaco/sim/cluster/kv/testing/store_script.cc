#include "jaco/sim/cluster/kv/testing/store_script.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

constexpr size_t kKeyBytesMax = 4;
constexpr size_t kValueBytesMax = 100;
constexpr Revision kJumpMax = 300'000;

std::string DrawKey(Prng& prng) {
  constexpr absl::string_view kLetters("\0\1a\xff", 4);
  std::string key(prng.Below(kKeyBytesMax), '\0');
  for (char& letter : key) letter = kLetters[prng.Below(kLetters.size())];
  return key;
}

Row DrawRow(const std::optional<Row>& before, Revision revision, Prng& prng) {
  const size_t size = prng.Below(kValueBytesMax);
  const std::string value(size, static_cast<char>(prng.Next()));
  return {.create_revision =
              before.has_value() ? before->create_revision : revision,
          .mod_revision = revision,
          .version = before.has_value() ? before->version + 1 : 1,
          .lease = static_cast<int64_t>(prng.Below(3)),
          .value = value};
}

std::vector<Change> DrawChanges(Store& rows, Revision revision, Prng& prng) {
  std::map<std::string, std::optional<Row>> changed;
  std::vector<Change> changes(prng.Below(6));
  for (Change& change : changes) {
    change.key = DrawKey(prng);
    const auto earlier = changed.find(change.key);
    change.before = earlier != changed.end() ? earlier->second
                                             : rows.Get(change.key).value();
    if (!change.before.has_value() || prng.Chance(2, 3)) {
      change.now = DrawRow(change.before, revision, prng);
    }
    changed[change.key] = change.now;
  }
  return changes;
}

std::string TextOf(const std::optional<Row>& row) {
  if (!row.has_value()) return "none";
  return absl::StrCat(row->create_revision, ",", row->mod_revision, ",",
                      row->version, ",", row->lease, ",", row->value.view());
}

// Runs queries and appends their results to `lines`. A scan stops after `count`
// results.
class Answers {
 public:
  Answers(Store& rows, std::vector<std::string>& lines)
      : rows_(rows), lines_(lines) {}

  absl::Status Get(const std::string& key) {
    const auto row = rows_.Get(key);
    if (row.ok()) lines_.push_back(absl::StrCat(key, "=", TextOf(*row)));
    return row.status();
  }
  absl::Status Scan(const KeyRange& range, Revision at, uint64_t count) {
    lines_.push_back(absl::StrCat("at ", at));
    return rows_.Scan(range, at, [&](absl::string_view key, const Row& row) {
      lines_.push_back(absl::StrCat(key, "=", TextOf(row)));
      return --count > 0;
    });
  }
  absl::Status Replay(Revision from, uint64_t count) {
    lines_.push_back(absl::StrCat("from ", from));
    return rows_.Replay(from, [&](Revision revision, const Change& change) {
      lines_.push_back(absl::StrCat(revision, " ", change.key, ": ",
                                    TextOf(change.before), " to ",
                                    TextOf(change.now)));
      return --count > 0;
    });
  }
  absl::Status ScanMetadata(absl::string_view prefix, uint64_t count) {
    return rows_.ScanMetadata(
        prefix, [&](absl::string_view name, absl::string_view value) {
          lines_.push_back(absl::StrCat(name, "=", value));
          return --count > 0;
        });
  }

 private:
  Store& rows_;
  std::vector<std::string>& lines_;
};

Revision OldestOf(const Store& rows) {
  return std::max(rows.compacted(), kFirstRevision);
}

}  // namespace

Step DrawStep(Store& rows, Prng& prng) {
  Step step{.applied = rows.applied() + prng.Between(1, 3)};
  if (prng.Chance(1, 12) && rows.compacted() < rows.revision()) {
    step.compaction = static_cast<Revision>(
        prng.Between(static_cast<uint64_t>(rows.compacted()) + 1,
                     static_cast<uint64_t>(rows.revision())));
    return step;
  }
  Revision revision = rows.revision() + 1;
  if (prng.Chance(1, 50))
    revision += static_cast<Revision>(prng.Below(kJumpMax));
  Batch batch{.applied = step.applied,
              .changes = DrawChanges(rows, revision, prng)};
  batch.revision = batch.changes.empty() ? rows.revision() : revision;
  if (prng.Chance(1, 3)) {
    MetadataEdit edit{.name = absl::StrCat("note", prng.Below(20))};
    if (prng.Chance(2, 3)) edit.value = absl::StrCat(prng.Below(100));
    batch.notes.push_back(std::move(edit));
  }
  step.write = std::move(batch);
  return step;
}

absl::Status Run(const Step& step, Store& rows) {
  if (step.write.has_value()) return rows.Write(*step.write);
  return rows.Compact(step.applied, step.compaction);
}

absl::Status AddBallast(Store& rows) {
  Batch batch{.applied = rows.applied(), .revision = rows.revision()};
  batch.notes.push_back({"ballast", std::string(size_t{4} << 20, 'x')});
  batch.notes.push_back({"ballast", std::nullopt});
  return rows.Write(std::move(batch));
}

void SeparateSmallValues(KvDatabaseSizes& sizes) {
  sizes.separate_value_bytes = kValueBytesMax / 2;
  sizes.file_bytes = 4096;
}

absl::StatusOr<std::vector<std::string>> Ask(Store& rows, Prng prng) {
  std::vector<std::string> lines;
  Answers answers(rows, lines);
  absl::Status status;
  const auto draw_revision = [&] {
    return static_cast<Revision>(
        prng.Between(static_cast<uint64_t>(OldestOf(rows)),
                     static_cast<uint64_t>(rows.revision())));
  };
  if (prng.Chance(1, 2)) {
    status.Update(rows.Expect({DrawKey(prng), DrawKey(prng), DrawKey(prng)}));
  }
  for (int i = 0; i < 5; ++i) status.Update(answers.Get(DrawKey(prng)));
  for (int i = 0; i < 3; ++i) {
    KeyRange range{.begin = DrawKey(prng)};
    if (prng.Chance(2, 3)) range.end = DrawKey(prng);
    const Revision at = draw_revision();
    status.Update(answers.Scan(range, at, prng.Between(1, 50)));
  }
  const Revision from = draw_revision();
  status.Update(answers.Replay(from, prng.Between(1, 50)));
  status.Update(answers.ScanMetadata(prng.Chance(1, 2) ? "note1" : "", 5));
  if (!status.ok()) return status;
  return lines;
}

absl::StatusOr<std::vector<std::string>> AskForAll(Store& rows) {
  std::vector<std::string> lines = {absl::StrCat(
      rows.applied().value(), " ", rows.revision(), " ", rows.compacted())};
  Answers answers(rows, lines);
  constexpr uint64_t kAll = uint64_t{1} << 60;
  absl::Status status = answers.Scan({}, OldestOf(rows), kAll);
  status.Update(answers.Scan({}, rows.revision(), kAll));
  status.Update(answers.Replay(1, kAll));
  status.Update(answers.ScanMetadata("", kAll));
  if (!status.ok()) return status;
  return lines;
}

}  // namespace jaco::kv

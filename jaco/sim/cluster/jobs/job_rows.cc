#include "jaco/sim/cluster/jobs/job_rows.h"

#include <string>

#include "absl/algorithm/container.h"
#include "jaco/base/check.h"
#include "jaco/jobs/state/job_state.h"

namespace jaco::sim {

void JobRowChange::Parse(const fsm::SharedRow& row,
                         google::protobuf::MessageLite& message) {
  const bool good = message.ParseFromString(row->second);
  JACO_CHECK(good);
}

template <typename Rows>
void JobRowChange::FindAfter(const Rows& rows, bool is_last) {
  using Row = typename Rows::mapped_type;
  if (!Is<Row>()) return;
  if (is_last) {
    after_ = &rows.at(std::string(id()));
    return;
  }
  overwritten_ = std::make_unique<Row>();
  Parse(change_->after, *overwritten_);
  after_ = overwritten_.get();
}

JobRowChange::JobRowChange(const jobs::JobTables& tables,
                           const fsm::RowChange& change, bool is_last)
    : change_(&change) {
  if (removes()) return;
  FindAfter(tables.allocations(), is_last);
  FindAfter(tables.evaluations(), is_last);
  FindAfter(tables.deployments(), is_last);
  FindAfter(tables.jobs(), is_last);
  FindAfter(tables.hosts(), is_last);
}

bool ReadJobCommand(const fsm::Command& outer, jobs::Command& command) {
  const auto& fields = fsm::Command::GetReflection()->GetUnknownFields(outer);
  return fields.field_count() == 1 &&
         fields.field(0).number() == jobs::JobState::kCommand &&
         command.ParseFromString(fields.field(0).length_delimited());
}

std::vector<JobRowChange> ReadJobChanges(
    const jobs::JobTables& tables, absl::Span<const fsm::RowChange> changes) {
  std::vector<JobRowChange> read;
  read.reserve(changes.size());
  for (const fsm::RowChange& change : changes) {
    const bool is_last =
        absl::c_none_of(changes.subspan(read.size() + 1),
                        [&change](const fsm::RowChange& later) {
                          return later.key() == change.key();
                        });
    read.emplace_back(tables, change, is_last);
  }
  return read;
}

}  // namespace jaco::sim

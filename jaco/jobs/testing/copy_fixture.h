// A fixture for the tests of the state machine for the copies of volumes.

#ifndef JACO_JOBS_TESTING_COPY_FIXTURE_H_
#define JACO_JOBS_TESTING_COPY_FIXTURE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs::testing {

// Three nodes, and a job "db" whose volume "data" is on the first.
class CopyFixture : public ::testing::Test, public JobRig {
 protected:
  CopyFixture() {
    for (int i = 0; i < 3; ++i) {
      AddHostWith(
          "attributes { key: 'jaco.agent_level' value: '10' } "
          "attributes { key: 'driver.docker' value: '1' }");
    }
    Launch(JobWithVolume("db", "data"));
    Converge();
    first_ = Current().id();
  }

  static Job JobWithVolume(const std::string& id, const std::string& volume) {
    return WithTask(JobOf(id, 1),
                    "driver: 'docker' image: 'db' container { network_mode: "
                    "'host' mounts { kind: KIND_VOLUME target: '/d' source: '" +
                        volume + "' } }");
  }

  const Volume& Current() const {
    const VolumesByHost& rows = tables.VolumesNamed("default", "data");
    JACO_CHECK(rows.size() == 1);
    return *rows.begin()->second;
  }
  const Volume& First() const { return *tables.FindVolume(first_); }

  // Returns the node and state of each copy, such as "h1:retired h2:current".
  std::string States() const {
    std::multiset<std::string> states;
    for (const auto& [id, copy] : tables.volumes())
      states.insert(HostNameOf(tables, copy.host_id()) + ":" +
                    StateName(copy.state()));
    return absl::StrJoin(states, " ");
  }

  void ReportLabel(const std::string& host_id, const Volume& label,
                   uint64_t row_index, bool exists = true) {
    Command command;
    VolumeReport& report = *command.mutable_volume()->mutable_report();
    report.set_host_id(host_id);
    VolumeReport::Directory& found = *report.add_directories();
    found.set_name(label.directory());
    found.set_row_index(row_index);
    if (exists) *found.mutable_label() = label;
    Do(command);
  }

  // Acts as the scheduler, and as the agents of the ready nodes.
  void Converge() {
    for (int round = 0; round < 3; ++round) {
      Settle();
      Obey();
      for (const auto& [id, row] : std::map(tables.volumes())) {
        if (IsHostReady(tables, row.host_id()))
          ReportLabel(row.host_id(), LabelOf(row), row.modify_index(),
                      !row.deleting());
      }
    }
  }

  // Returns the error, or an empty string.
  std::string Start(const std::string& kind, const std::string& id, int host,
                    const std::string& more = "") {
    const auto outcome = Try(Parsed<Command>(absl::StrCat(
        "volume { start { name_space: 'default' kind: COPY_KIND_", kind,
        " host_id: '", HostId(host), "' ",
        id.empty() ? "" : "items { id: '" + id + "' } ", more, " } }")));
    if (outcome.ok()) operation_ = outcome->operation_id();
    return std::string(outcome.status().message());
  }
  VolumeOperation::Phase Phase() const {
    return tables.FindOperation(operation_)->phase();
  }
  void FinishStep(const std::string& fields = "") {
    Do(absl::StrCat("volume { report { host_id: '",
                    tables.FindOperation(operation_)->host_id(),
                    "' results { finished: true operation_id: '", operation_,
                    "' ", fields, " } } }"));
  }
  void MoveUntilLastChanges() {
    ASSERT_EQ(Start("MOVE", first_, 2), "");
    Converge();
    FinishStep();
    Converge();
    ASSERT_EQ(Phase(), VolumeOperation::PHASE_FINISHING);
  }
  void MarkDown(int host) {
    Do("expiries { silent_hosts: '" + HostId(host) + "' }");
  }

  std::string first_;
  std::string operation_;
};

}  // namespace jaco::jobs::testing

#endif  // JACO_JOBS_TESTING_COPY_FIXTURE_H_

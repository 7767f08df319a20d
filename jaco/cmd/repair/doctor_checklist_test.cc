#include "jaco/cmd/repair/doctor_checklist.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace jaco::cmd {
namespace {

// The responses write ' in place of " in JSON.
class DoctorChecklistTest : public ::testing::Test {
 protected:
  static constexpr char kNodes[] = "/v1/nodes?resources=true&allocated=true";
  static constexpr char kJob[] = "/v1/job/shop?namespace=default";
  static constexpr char kAllocations[] =
      "/v1/job/shop/allocations?namespace=default";

  // Describes a cluster that meets every item.
  DoctorChecklistTest() {
    config_.node_name = "a";
    config_.data_dir = "/no/such/directory";
    config_.backups.directory = "/backups";
    responses_["/v1/tokens"] =
        "{'tokens':[{'identity':'p','roles':['metrics'],'expires_at':'x'},"
        "{'identity':'old','revoked_at':'x'},{'identity':'w','agent':true}]}";
    responses_["/v1/jobs?namespace=*"] =
        "[{'ID':'shop','Namespace':'default','Type':'service'}]";
    SetNodes(400);
    SetGroup(
        "'Count':2,'Update':{'AutoRevert':true},"
        "'Services':[{'PortLabel':'80','Checks':[{}]}]");
    SetReplicas("a", "b");
  }

  void SetNodes(int reserved_mb) {
    const auto node = [&](const char* name) {
      return absl::StrCat(
          "{'ID':'", name, "','Name':'", name,
          "','Status':'ready','SchedulingEligibility':'eligible','NodePool':"
          "'default','Resources':{'MemoryMB':1000},'Allocated':{'MemoryMB':",
          reserved_mb, "}}");
    };
    responses_[kNodes] = absl::StrCat("[", node("a"), ",", node("b"), "]");
  }
  void SetGroup(const char* members) {
    responses_[kJob] = absl::StrCat(
        "{'ID':'shop','Namespace':'default','NodePool':'default',"
        "'Datacenters':['*'],'TaskGroups':[{'Name':'web',",
        members, "}]}");
  }
  void SetReplicas(const char* first, const char* second) {
    constexpr char kOn[] =
        "{'TaskGroup':'web','DesiredStatus':'run','ClientStatus':'running',"
        "'NodeID':'";
    responses_[kAllocations] =
        absl::StrCat("[", kOn, first, "'},", kOn, second, "'}]");
  }

  static Json Parsed(const std::string& text) {
    return Json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
  }
  // Returns the notes by code.
  std::map<std::string, std::string> Notes(bool is_local = true) const {
    const auto read = [this](const std::string& target) -> std::optional<Json> {
      if (!responses_.contains(target)) return std::nullopt;
      return Parsed(responses_.at(target));
    };
    std::map<std::string, std::string> notes;
    for (const server::Problem& note : CheckProductionList(
             Parsed(overview_), is_local ? &config_ : nullptr, read)) {
      EXPECT_EQ(note.severity, server::Problem::Severity::kNote);
      notes[note.code] = note.what;
    }
    return notes;
  }
  static auto NoteWith(const char* code, const char* text) {
    return ::testing::Pair(code, ::testing::HasSubstr(text));
  }

  Config config_;
  std::string overview_ = "{}";
  std::map<std::string, std::string> responses_;
};

TEST_F(DoctorChecklistTest, AReadyClusterHasNoNotes) {
  EXPECT_THAT(Notes(), ::testing::IsEmpty());
}

TEST_F(DoctorChecklistTest, NamesWhatTheServersLack) {
  overview_ =
      "{'keys_revision':2,'keys_quota_bytes':50,'members':["
      "{'name':'a','voter':true,'vitals':{'disk_bytes':40}},"
      "{'name':'b','voter':true,'vitals':{'disk_bytes':60}}]}";
  config_.backups.directory.clear();
  config_.etcd.listeners.emplace_back().host_port = "0.0.0.0:2379";
  responses_["/v1/volumes/repositories"] = "[{'Cluster':false}]";
  responses_["/v1/tokens"] = "{'tokens':[{'identity':'bootstrap'}]}";
  EXPECT_THAT(Notes(), ::testing::ElementsAre(
                           NoteWith("etcd_without_certificates", "port of a"),
                           NoteWith("even_voters", "2 voters"),
                           NoteWith("no_alerts", "webhook"),
                           NoteWith("no_backups", "a writes no"),
                           NoteWith("quota_exceeds_disk", "disk of: a"),
                           NoteWith("token_without_expiry", ": bootstrap")));
  responses_["/v1/volumes/repositories"] = "[{'Cluster':true}]";
  EXPECT_FALSE(Notes().contains("no_backups"));
}

TEST_F(DoctorChecklistTest, NamesWhatTheServicesLack) {
  SetGroup("'Count':1,'Routes':[{}]");
  SetNodes(600);
  EXPECT_THAT(Notes(),
              ::testing::ElementsAre(NoteWith("no_auto_revert", "shop/web"),
                                     NoteWith("no_health_check", "shop/web"),
                                     NoteWith("no_spare_capacity", "a, b"),
                                     NoteWith("single_replica", "shop/web")));
  SetGroup("'Count':1,'Routes':[{}],'Volumes':{'data':{}}");
  EXPECT_FALSE(Notes().contains("single_replica"));
}

TEST_F(DoctorChecklistTest, SaysIfNoNodeProbesTheIngress) {
  const auto add_ingress = [this](const std::string& name) {
    const std::string member = "'Name':'" + name + "',";
    absl::StrReplaceAll({{member, member + "'Mesh':{'Ingress':true},"}},
                        &responses_[kNodes]);
  };
  add_ingress("b");
  EXPECT_FALSE(Notes().contains("single_ingress"));
  SetGroup("'Count':2,'Routes':[{}]");
  EXPECT_THAT(Notes(),
              ::testing::Contains(NoteWith("single_ingress", "only b serves")));
  add_ingress("a");
  EXPECT_FALSE(Notes().contains("single_ingress"));
}

TEST_F(DoctorChecklistTest, NamesUnevenReplicasUnlessTheyAreConstrained) {
  SetReplicas("b", "b");
  EXPECT_THAT(Notes(), ::testing::ElementsAre(NoteWith(
                           "uneven_replicas", "shop/web (2 on b, 0 on a)")));
  SetGroup("'Count':2,'Constraints':[{}]");
  EXPECT_THAT(Notes(), ::testing::IsEmpty());
}

TEST_F(DoctorChecklistTest, SaysWhatItCouldNotCheck) {
  responses_.erase("/v1/tokens");
  EXPECT_THAT(Notes(/*is_local=*/false),
              ::testing::ElementsAre(NoteWith(
                  "not_checked", "the settings of the servers, tokens")));
}

}  // namespace
}  // namespace jaco::cmd

#include "jaco/sim/cluster/world/checkers/message_promises.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "jaco/sim/cluster/world/testing/fake_node.h"

namespace jaco::sim {
namespace {

using raft::LogIndex;
using raft::NodeId;
using raft::Term;

// Server 1 is the candidate or leader. Servers 2 and 3 vote and acknowledge.
class MessagePromisesTest : public ::testing::Test {
 protected:
  std::string Found() const {
    return findings_.first().has_value() ? findings_.first()->detail : "";
  }
  void Send(const FakeNode& from, uint64_t to, const raft::Message& message) {
    promises_.OnSend(from.view.at, NodeId(to), message, committed_, findings_);
  }
  void Check(const FakeNode& node) { promises_.Check(node.view, findings_); }
  void Stand(FakeNode& node, uint64_t term, uint64_t transfer = 0) {
    node.SetTerm(term, node.view.node);
    Send(node, 2,
         raft::RequestVoteRequest{.term = Term(term),
                                  .last = node.view.at.last,
                                  .transfer = transfer});
  }
  void Vote(FakeNode& node, uint64_t term, uint64_t candidate) {
    node.SetTerm(term, candidate);
    Send(node, candidate,
         raft::RequestVoteResponse{.term = Term(term), .granted = true});
  }
  void Acknowledge(FakeNode& node, uint64_t term, uint64_t match,
                   uint64_t session = 1) {
    node.SetTerm(term);
    Send(node, 1,
         raft::AppendEntriesResponse{.term = Term(term),
                                     .success = true,
                                     .session = LogIndex(session),
                                     .match = LogIndex(match)});
  }
  // Makes server 1 the leader, with `match` as the match index of server 2.
  void Count(uint64_t term, uint64_t match, uint64_t session = 1) {
    raft::Progress peer;
    peer.id = NodeId(2);
    peer.session = LogIndex(session);
    peer.match = LogIndex(match);
    peers_ = {peer};
    one_.Lead(term);
    one_.view.at.peers = &peers_;
    Check(one_);
  }

  FakeNode one_{1, {1, 1}};
  FakeNode two_{2, {1, 1}};
  MessagePromises promises_;
  Findings findings_;
  LogIndex committed_;
  std::vector<raft::Progress> peers_;
};

TEST_F(MessagePromisesTest, PassAnElectionAndWhatFollows) {
  Stand(one_, 2);
  Vote(two_, 2, 1);
  Acknowledge(two_, 2, 2);
  Count(2, 2);
  Check(two_);
  EXPECT_EQ(Found(), "");
}

TEST_F(MessagePromisesTest, AVoteThatIsNotOnTheDisk) {
  two_.SetTerm(2, 1);
  two_.view.at.durable_hard_state.voted_for = raft::kNoNode;
  Send(two_, 1, raft::RequestVoteResponse{.term = Term(2), .granted = true});
  EXPECT_EQ(Found(),
            "server 2 in term 2 votes for 1 with term 2 vote 0 on its disk");
}

TEST_F(MessagePromisesTest, ACandidateWithoutItsOwnVote) {
  one_.SetTerm(2);
  Send(one_, 2, raft::RequestVoteRequest{.term = Term(2)});
  EXPECT_EQ(Found(),
            "server 1 in term 2 requests votes before its own vote is on disk");
}

TEST_F(MessagePromisesTest, AVoteForAShorterLog) {
  FakeNode shorter(1, {1});
  Stand(shorter, 2);
  Vote(two_, 2, 1);
  EXPECT_EQ(
      Found(),
      "server 2 in term 2 has a log up to 1:2 but votes for a log up to 1:1");
}

TEST_F(MessagePromisesTest, AVoteOfAnotherTermElectsNobody) {
  Stand(one_, 2);
  Vote(two_, 2, 1);
  Stand(one_, 3);
  Count(3, 0);
  EXPECT_EQ(Found(), "server 1 in term 3 leads with the votes of 1 of 1 2 3");
}

TEST_F(MessagePromisesTest, AnAcknowledgementOfWhatIsNotOnTheDisk) {
  two_.view.at.durable = LogIndex(1);
  Acknowledge(two_, 2, 2);
  EXPECT_EQ(Found(),
            "server 2 in term 2 acknowledges entry 2, but its log is only "
            "durable up to 1");
}

TEST_F(MessagePromisesTest, AcknowledgementsOfAnotherTermOrSessionDoNotCount) {
  Stand(one_, 3);
  Acknowledge(two_, 2, 2);
  Vote(two_, 3, 1);
  Acknowledge(two_, 3, 1, /*session=*/5);
  Count(3, 1, /*session=*/5);
  EXPECT_EQ(Found(), "");
  Count(3, 1, /*session=*/6);
  EXPECT_EQ(Found(),
            "server 1 in term 3 counts 2 for entry 1, which acknowledged 0 "
            "since it joined");
}

TEST_F(MessagePromisesTest, WhatWasAcknowledgedStays) {
  Acknowledge(two_, 2, 2);
  FakeNode cut(2, {1});
  cut.SetTerm(3);
  Check(cut);  // A later leader may have replaced the entry.
  EXPECT_EQ(Found(), "");
  cut.SetTerm(2);
  Check(cut);
  EXPECT_EQ(Found(),
            "server 2 in term 2 acknowledged entry 1:2 but no longer has it");
}

TEST_F(MessagePromisesTest, CorruptionMayTakeWhatWasAcknowledged) {
  Acknowledge(two_, 2, 2);
  FakeNode cut(2, {1});
  cut.SetTerm(2);
  cut.view.damaged = true;
  Check(cut);
  EXPECT_EQ(Found(), "");
}

TEST_F(MessagePromisesTest, TransferRequiresUpToDateLog) {
  Acknowledge(two_, 2, 2);
  one_.Lead(2);
  Send(one_, 2, raft::TimeoutNow{.term = Term(2)});
  EXPECT_EQ(Found(), "");
  Send(one_, 3, raft::TimeoutNow{.term = Term(2)});
  EXPECT_EQ(Found(),
            "server 1 in term 2 transfers leadership to 3, whose log only "
            "reaches 0, not 2");
}

TEST_F(MessagePromisesTest, DetectsTransferFromAnotherTerm) {
  Send(two_, 1, raft::TimeoutNow{.term = Term(2), .transfer = 1});
  Stand(one_, 3, /*transfer=*/1);
  EXPECT_TRUE(promises_.StandsForTransfer(NodeId(1)));
  EXPECT_EQ(Found(), "");
  Stand(one_, 4, /*transfer=*/1);
  EXPECT_EQ(Found(),
            "server 1 in term 4 campaigns for a leadership transfer that the "
            "leader did not request");
}

TEST_F(MessagePromisesTest, ReadsSeeWhatWasCommittedBefore) {
  committed_ = LogIndex(2);
  for (uint64_t id : {7, 8}) {
    Send(two_, 1, raft::ReadIndexRequest{.id = raft::ReadId(id)});
  }
  committed_ = LogIndex(3);
  one_.Lead(1);
  Acknowledge(two_, 1, 2);
  const auto answer = [this](uint64_t id, uint64_t index) {
    Send(
        one_, 2,
        raft::ReadIndexResponse{
            .id = raft::ReadId(id), .success = true, .index = LogIndex(index)});
  };
  answer(7, 2);
  EXPECT_EQ(Found(), "");
  answer(8, 1);
  EXPECT_EQ(Found(),
            "server 1 in term 1 lets a read of 2 see the log to 1; entry 2 was "
            "committed before the read was requested");
}

TEST_F(MessagePromisesTest, TheLogLeadsOnFromASnapshot) {
  one_.log->CompactTo(LogIndex(1));
  const auto send = [this](uint64_t index) {
    MessagePromises::CheckSnapshot(one_.view.at, {Term(1), LogIndex(index)},
                                   findings_);
  };
  send(1);
  send(2);
  EXPECT_EQ(Found(), "");
  send(3);
  EXPECT_EQ(Found(),
            "server 1 in term 1 sends a snapshot to 1:3, but its log goes from "
            "1:1 to 1:2");
}

TEST_F(MessagePromisesTest, AnAnswerCountsThoughItsSenderHasMovedOn) {
  one_.Lead(1);
  Send(two_, 1, raft::ReadIndexRequest{.id = raft::ReadId(7)});
  Acknowledge(two_, 1, 2);
  two_.SetTerm(2);
  Send(two_, 1, raft::AppendEntriesResponse{.term = Term(2)});
  Send(one_, 2,
       raft::ReadIndexResponse{.id = raft::ReadId(7), .success = true});
  EXPECT_EQ(Found(), "");
}

TEST_F(MessagePromisesTest, ReadsWaitForAQuorum) {
  one_.Lead(1);
  Acknowledge(two_, 1, 2);
  Send(two_, 1, raft::ReadIndexRequest{.id = raft::ReadId(7)});
  Send(one_, 2,
       raft::ReadIndexResponse{.id = raft::ReadId(7), .success = true});
  EXPECT_EQ(Found(),
            "server 1 in term 1 answers a read of 2 without having heard from "
            "a quorum since");
}

TEST_F(MessagePromisesTest, FindARelayOfWhatIsNotCommitted) {
  const raft::Relay relay{.entries = {one_.view.log->At(LogIndex(1))}};
  committed_ = LogIndex(1);
  Send(one_, 2, relay);
  EXPECT_EQ(Found(), "");
  committed_ = LogIndex();
  Send(one_, 2, relay);
  EXPECT_NE(Found().find("relays entry 1"), std::string::npos);
}

}  // namespace
}  // namespace jaco::sim

#include "jaco/jobs/service/images/image_relay.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

// The job "db" runs image a on the first of two nodes.
class ImageRelayTest : public ::testing::Test, public testing::JobRig {
 protected:
  ImageRelayTest() {
    for (int i = 0; i < 2; ++i) {
      AddHostWith(
          "attributes { key: 'jaco.agent_level' value: '10' } "
          "attributes { key: 'driver.docker' value: '1' }");
    }
    LaunchImage('a');
  }

  static std::string Digest(char digit) {
    return "sha256:" + std::string(64, digit);
  }

  void LaunchImage(char digit) {
    Launch(testing::WithTask(testing::JobOf("db", 1),
                             "driver: 'docker' image: 'db' container { "
                             "network_mode: 'host' image_digest: '" +
                                 Digest(digit) + "' }"));
  }

  static images::Request RequestFor(const std::string& job,
                                    images::Request::Step step) {
    images::Request request;
    request.set_step(step);
    request.mutable_target()->set_job(job);
    request.mutable_target()->set_digest(Digest('a'));
    return request;
  }

  ImageRelay::Decision Decide(int host, const images::Call& asked) const {
    AgentCall call;
    call.set_secret(tables.FindHost(HostId(host))->secret_hash());
    call.set_images(asked.SerializeAsString());
    return relay_.Decide(tables, call, now_);
  }

  bool IsRelayed(
      int host, const std::string& job,
      images::Request::Step step = images::Request::STEP_READ) const {
    images::Call call;
    *call.mutable_read() = RequestFor(job, step);
    call.set_peer(HostId(3 - host));
    return Decide(host, call).request.has_image();
  }

  ImageRelay relay_;
  Instant now_;
};

TEST_F(ImageRelayTest, ANodeReadsOnlyWhatItRunsOrIsAskedToFetch) {
  EXPECT_TRUE(IsRelayed(1, "db"));
  EXPECT_FALSE(IsRelayed(1, "other"));
  EXPECT_FALSE(IsRelayed(1, "db", images::Request::STEP_PULL));
  EXPECT_FALSE(IsRelayed(2, "db"));
  AgentRequest fetch;
  fetch.set_host_id(HostId(2));
  fetch.set_image(
      RequestFor("db", images::Request::STEP_FETCH).SerializeAsString());
  relay_.OnRequest(fetch, now_);
  EXPECT_TRUE(IsRelayed(2, "db"));
  now_ = now_ + Seconds(600);
  EXPECT_FALSE(IsRelayed(2, "db"));
}

TEST_F(ImageRelayTest, TheImagesOfEarlierVersionsStayInUse) {
  LaunchImage('b');
  images::Call call;
  for (const char digit : {'a', 'b', 'c'})
    call.add_held(images::PinnedName("db", Digest(digit)));
  images::Advice advice;
  ASSERT_TRUE(advice.ParseFromString(Decide(2, call).result.data()));
  EXPECT_THAT(advice.unused(), ::testing::ElementsAre(call.held(2)));
}

}  // namespace
}  // namespace jaco::jobs

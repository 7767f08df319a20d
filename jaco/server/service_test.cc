#include "jaco/server/service.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/server/service.h"

namespace jaco::server {

namespace {

template <char kLetter>
class Logged : public Service {
 public:
  static constexpr char kText[] = {kLetter, 0};
  static constexpr absl::string_view kName{kText, 1};

  explicit Logged(std::string* log) : log_(log) {}
  ~Logged() override { absl::StrAppend(log_, " destroy-", kName); }
  void Start() override { absl::StrAppend(log_, " start-", kName); }
  void EndWaits() override { absl::StrAppend(log_, " end-", kName); }

 private:
  std::string* const log_;
};

struct Derived : Logged<'a'> {};

struct StartableServices : Services {
  using Services::StartServices;
};

TEST(ServicesTest, StartsInOrderAndDestroysInReverse) {
  std::string log;
  {
    StartableServices services;
    services.Add<Logged<'b'>>(&log);
    services.Add<Logged<'a'>>(&log);
    services.StartServices();
    services.EndWaits();
  }
  EXPECT_EQ(log, " start-b start-a end-a end-b destroy-a destroy-b");
}

TEST(ServicesTest, FindsOnlyTheClassThatWasAdded) {
  std::string log;
  Services services;
  const auto& added = services.Add<Logged<'a'>>(&log);
  EXPECT_EQ(services.Find<Logged<'a'>>(), &added);
  EXPECT_EQ(services.Find<Logged<'b'>>(), nullptr);
  EXPECT_EQ(services.Find<Derived>(), nullptr);
}

TEST(ServicesDeathTest, RejectsDuplicateAndMissingServices) {
  std::string log;
  Services services;
  services.Add<Logged<'a'>>(&log);
  EXPECT_DEATH(services.Add<Logged<'a'>>(&log), "contains");
  EXPECT_DEATH(services.Get<Logged<'b'>>(), "nullptr");
}

}  // namespace

}  // namespace jaco::server

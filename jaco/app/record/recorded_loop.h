// Wrappers that pass the event loop and the small parts of a server's
// environment through an `InputLog`. None owns the input log or the real
// object, which is null in a replay.

#ifndef JACO_APP_RECORD_RECORDED_LOOP_H_
#define JACO_APP_RECORD_RECORDED_LOOP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/app/record/input_log.h"
#include "jaco/base/prng.h"
#include "jaco/env/environment.h"

namespace jaco::record {

class RecordedClock final : public env::Clock {
 public:
  RecordedClock(InputLog* input_log, const env::Clock* real)
      : input_log_(input_log), real_(real) {}

  Instant Now() const override { return input_log_->Now(); }
  absl::Time WallNow() const override { return input_log_->WallNow(); }
  std::optional<int32_t> ZoneOffset(absl::string_view zone,
                                    absl::Time time) const override {
    return input_log_->Ask<std::optional<int32_t>>(
        [&] { return real_->ZoneOffset(zone, time); });
  }

 private:
  InputLog* const input_log_;
  const env::Clock* const real_;
};

class RecordedEntropy final : public env::Entropy {
 public:
  RecordedEntropy(InputLog* input_log, env::Entropy* real)
      : input_log_(input_log), real_(real) {}

  void Fill(absl::Span<uint8_t> out) override {
    const auto bytes = input_log_->Ask<std::string>([&] {
      real_->Fill(out);
      return std::string(out.begin(), out.end());
    });
    for (size_t i = 0; i < out.size(); ++i) {
      out[i] =
          static_cast<uint8_t>(i < bytes.size() ? bytes[i] : spare_.Next());
    }
  }

 private:
  InputLog* const input_log_;
  env::Entropy* const real_;
  Prng spare_{1};  // used when an event's results are missing
};

class RecordedLoop final : public env::EventLoop {
 public:
  RecordedLoop(InputLog* input_log, env::EventLoop* real)
      : input_log_(input_log), real_(real) {}

  void Post(env::Task task) override {
    const uint64_t number = input_log_->Expect(
        [task = std::move(task)](Unpacker&) mutable { task(); });
    input_log_->Check(number);
    if (real_ != nullptr)
      real_->Post([this, number] { input_log_->Enter(Input::kTask, number); });
  }

  env::TimerId After(Duration delay, env::Task task) override {
    const uint64_t number = input_log_->Expect(
        [task = std::move(task)](Unpacker&) mutable { task(); });
    input_log_->Check(static_cast<uint64_t>(delay.nanoseconds()));
    if (real_ == nullptr) return number;
    timers_[number] = real_->After(delay, [this, number] {
      timers_.erase(number);
      input_log_->Enter(Input::kTimer, number);
    });
    return number;
  }

  void Cancel(env::TimerId timer) override {
    if (const auto armed = timers_.extract(timer))
      real_->Cancel(armed.mapped());
    input_log_->Forget(timer);
  }

 private:
  InputLog* const input_log_;
  env::EventLoop* const real_;
  std::map<uint64_t, env::TimerId> timers_;  // the real timer ids
};

class RecordedHost final : public env::Host {
 public:
  RecordedHost(InputLog* input_log, env::Host* real)
      : input_log_(input_log), real_(real) {}

  env::HostFacts Facts(absl::string_view path) override {
    return input_log_->Ask<env::HostFacts>([&] { return real_->Facts(path); });
  }
  std::vector<env::HostAddress> Addresses() override {
    return input_log_->Ask<std::vector<env::HostAddress>>(
        [&] { return real_->Addresses(); });
  }
  std::string FullName() override {
    return input_log_->Ask<std::string>([&] { return real_->FullName(); });
  }

 private:
  InputLog* const input_log_;
  env::Host* const real_;
};

class RecordedPki final : public env::Pki {
 public:
  template <typename T>
  using Or = absl::StatusOr<T>;

  RecordedPki(InputLog* input_log, env::Pki* real)
      : input_log_(input_log), real_(real) {}

  Or<env::Authority> CreateAuthority(absl::string_view cluster_id,
                                     absl::Time now) override {
    return Ask(&Pki::CreateAuthority, cluster_id, now);
  }
  Or<std::string> CrossSign(const env::Authority& old_authority,
                            absl::string_view certificate,
                            absl::Time now) override {
    return Ask(&Pki::CrossSign, old_authority, certificate, now);
  }
  Or<env::KeyAndRequest> CreateRequest(const env::NodeNames& names) override {
    return Ask(&Pki::CreateRequest, names);
  }
  Or<env::NodeNames> ReadRequest(absl::string_view request) override {
    return Ask(&Pki::ReadRequest, request);
  }
  Or<std::string> Issue(const env::Authority& authority,
                        absl::string_view request, const env::NodeNames& names,
                        absl::Time now) override {
    return Ask(&Pki::Issue, authority, request, names, now);
  }
  Or<env::CertificateInfo> VerifyNode(absl::string_view certificates,
                                      absl::string_view bundle,
                                      absl::Time now) override {
    return Ask(&Pki::VerifyNode, certificates, bundle, now);
  }
  Or<std::string> Fingerprint(absl::string_view certificate) override {
    return Ask(&Pki::Fingerprint, certificate);
  }
  Or<env::Validity> ValidityOf(absl::string_view certificate) override {
    return Ask(&Pki::ValidityOf, certificate);
  }

 private:
  template <typename T, typename... Parameters, typename... Arguments>
  Or<T> Ask(Or<T> (Pki::*method)(Parameters...),
            const Arguments&... arguments) {
    return input_log_->Ask<Or<T>>(
        [&] { return (real_->*method)(arguments...); });
  }

  InputLog* const input_log_;
  env::Pki* const real_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDED_LOOP_H_

// Wrappers that pass the event loop and the small parts of a server's
// environment through a `InputLog`. None owns the tape or the real object,
// which is null in a replay.

#ifndef JACO_APP_RECORD_TAPED_LOOP_H_
#define JACO_APP_RECORD_TAPED_LOOP_H_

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

class TapedClock final : public env::Clock {
 public:
  TapedClock(InputLog* tape, const env::Clock* real)
      : tape_(tape), real_(real) {}

  Instant Now() const override { return tape_->Now(); }
  absl::Time WallNow() const override { return tape_->WallNow(); }
  std::optional<int32_t> ZoneOffset(absl::string_view zone,
                                    absl::Time time) const override {
    return tape_->Ask<std::optional<int32_t>>(
        [&] { return real_->ZoneOffset(zone, time); });
  }

 private:
  InputLog* const tape_;
  const env::Clock* const real_;
};

class TapedEntropy final : public env::Entropy {
 public:
  TapedEntropy(InputLog* tape, env::Entropy* real) : tape_(tape), real_(real) {}

  void Fill(absl::Span<uint8_t> out) override {
    const auto bytes = tape_->Ask<std::string>([&] {
      real_->Fill(out);
      return std::string(out.begin(), out.end());
    });
    for (size_t i = 0; i < out.size(); ++i) {
      out[i] =
          static_cast<uint8_t>(i < bytes.size() ? bytes[i] : spare_.Next());
    }
  }

 private:
  InputLog* const tape_;
  env::Entropy* const real_;
  Prng spare_{1};  // used when an event's results are missing
};

class TapedLoop final : public env::EventLoop {
 public:
  TapedLoop(InputLog* tape, env::EventLoop* real) : tape_(tape), real_(real) {}

  void Post(env::Task task) override {
    const uint64_t number =
        tape_->Expect([task = std::move(task)](Unpacker&) mutable { task(); });
    tape_->Check(number);
    if (real_ != nullptr)
      real_->Post([this, number] { tape_->Enter(Input::kTask, number); });
  }

  env::TimerId After(Duration delay, env::Task task) override {
    const uint64_t number =
        tape_->Expect([task = std::move(task)](Unpacker&) mutable { task(); });
    tape_->Check(static_cast<uint64_t>(delay.nanoseconds()));
    if (real_ == nullptr) return number;
    timers_[number] = real_->After(delay, [this, number] {
      timers_.erase(number);
      tape_->Enter(Input::kTimer, number);
    });
    return number;
  }

  void Cancel(env::TimerId timer) override {
    if (const auto armed = timers_.extract(timer))
      real_->Cancel(armed.mapped());
    tape_->Forget(timer);
  }

 private:
  InputLog* const tape_;
  env::EventLoop* const real_;
  std::map<uint64_t, env::TimerId> timers_;  // the real timer ids
};

class TapedHost final : public env::Host {
 public:
  TapedHost(InputLog* tape, env::Host* real) : tape_(tape), real_(real) {}

  env::HostFacts Facts(absl::string_view path) override {
    return tape_->Ask<env::HostFacts>([&] { return real_->Facts(path); });
  }
  std::vector<env::HostAddress> Addresses() override {
    return tape_->Ask<std::vector<env::HostAddress>>(
        [&] { return real_->Addresses(); });
  }
  std::string FullName() override {
    return tape_->Ask<std::string>([&] { return real_->FullName(); });
  }

 private:
  InputLog* const tape_;
  env::Host* const real_;
};

class TapedPki final : public env::Pki {
 public:
  template <typename T>
  using Or = absl::StatusOr<T>;

  TapedPki(InputLog* tape, env::Pki* real) : tape_(tape), real_(real) {}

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
    return tape_->Ask<Or<T>>([&] { return (real_->*method)(arguments...); });
  }

  InputLog* const tape_;
  env::Pki* const real_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_TAPED_LOOP_H_

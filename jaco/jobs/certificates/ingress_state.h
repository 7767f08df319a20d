// The ingress's part of the replicated state. See ingress.proto.

#ifndef JACO_JOBS_CERTIFICATES_INGRESS_STATE_H_
#define JACO_JOBS_CERTIFICATES_INGRESS_STATE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"
#include "jaco/jobs/certificates/ingress.pb.h"

namespace jaco::fsm {

template <>
struct RowTraits<ingress::Certificate> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "ingress/c/";
  static Key KeyOf(const ingress::Certificate& row) { return row.domain(); }
};
template <>
struct RowTraits<ingress::Order> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "ingress/o/";
  static Key KeyOf(const ingress::Order& row) { return row.domain(); }
};
template <>
struct RowTraits<ingress::NodeProblems> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "ingress/p/";
  static Key KeyOf(const ingress::NodeProblems& row) { return row.host_id(); }
};

}  // namespace jaco::fsm

namespace jaco::jobs {

class IngressState final : public fsm::Resource {
 public:
  static constexpr absl::string_view kName = "ingress";
  // The field number of ingress::Command in a `Command`.
  static constexpr int kCommand = 1007;

  IngressState(fsm::Tables* tables, const fsm::StateLimits& /*limits*/)
      : certificates_(tables, fsm::OnRestore::kReplaced),
        orders_(tables, fsm::OnRestore::kStays),
        problems_(tables, fsm::OnRestore::kCleared) {}

  const fsm::Table<ingress::Certificate>& certificates() const {
    return certificates_;
  }
  const fsm::Table<ingress::Order>& orders() const { return orders_; }
  const fsm::Table<ingress::NodeProblems>& problems() const {
    return problems_;
  }

  // Returns the certificate that a route of `domain` uses, or null. The
  // operator's certificates, including wildcards, come before ACME's.
  const ingress::Certificate* CertificateFor(const std::string& domain) const;
  // Returns the index of the domain's order, or 0 if it has none.
  uint64_t OrderIndex(const std::string& domain) const;

  void AddCommands(fsm::Commands* commands) override;
  // Applies `command`. After an error, the state is unchanged.
  absl::Status Run(const fsm::CommandContext& context,
                   const ingress::Command& command);

 private:
  absl::Status Store(const ingress::Certificate& certificate);
  absl::Status Put(const fsm::CommandContext& context,
                   const ingress::Certificate& certificate);
  absl::Status Remove(const fsm::CommandContext& context,
                      const std::string& domain);
  absl::Status Renew(const fsm::CommandContext& context,
                     const std::string& domain);
  absl::Status Lease(const fsm::CommandContext& context,
                     const ingress::Claim& claim);
  absl::Status Finish(const fsm::CommandContext& context,
                      const ingress::OrderResult& result);
  void SetProblems(const ingress::NodeProblems& problems);
  void Collect(const ingress::Garbage& garbage);
  // Returns the domain's order, or a new one, with the command's index.
  ingress::Order NextOrder(const fsm::CommandContext& context,
                           const std::string& domain) const;
  bool IsLeased(const std::string& domain) const;

  fsm::Table<ingress::Certificate> certificates_;
  fsm::Table<ingress::Order> orders_;
  fsm::Table<ingress::NodeProblems> problems_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CERTIFICATES_INGRESS_STATE_H_

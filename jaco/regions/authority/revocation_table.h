// The secrets of global tokens that must never be valid again. Every region
// keeps them, a snapshot restore does not change them, and they spread both to
// and from the authoritative region.

#ifndef JACO_JACO_REGIONS_AUTHORITY_REVOCATION_TABLE_H_
#define JACO_JACO_REGIONS_AUTHORITY_REVOCATION_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/table.h"
#include "jaco/regions/authority/authority.pb.h"

namespace jaco::fsm {

template <>
struct RowTraits<regions::Revocation> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "authority/revoked/";
  static Key KeyOf(const regions::Revocation& row) { return row.hash(); }
};

}  // namespace jaco::fsm

namespace jaco::regions {

// Returns true if merging `row` into `known`, which may be null, changes it.
bool AddsTo(const Revocation& row, const Revocation* known);

// Returns the revocations of the secrets of a revoked token.
std::vector<Revocation> RevocationsOf(const fsm::Token& token);

class RevocationTable final : public fsm::Table<Revocation> {
 public:
  // The newest rows are kept, however old they are.
  static constexpr size_t kRowsMax = 100'000;

  explicit RevocationTable(fsm::Tables* tables, size_t rows_max = kRowsMax)
      : Table(tables, fsm::OnRestore::kStays), rows_max_(rows_max) {}

  // Returns true if `row` is valid and Merge would change the table.
  bool IsNews(const Revocation& row) const;
  // Merges `row`, and revokes the successors of a revoked secret. Returns the
  // hashes whose rows have changed.
  std::vector<std::string> Merge(Revocation row);

  // Revokes `token` or shortens the life of its secrets, as the table demands.
  // Returns true if `token` has changed.
  bool Restrict(fsm::Token& token) const;

  void TakeFrom(fsm::AnyTable& other) override;

 private:
  using Age = std::pair<int64_t, std::string>;

  void OnPut(const Revocation& row) override;
  void OnRemove(const Revocation& row) override;

  const size_t rows_max_;
  std::set<Age> by_age_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_REVOCATION_TABLE_H_

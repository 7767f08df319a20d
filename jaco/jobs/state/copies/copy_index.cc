#include "jaco/jobs/state/copies/copy_index.h"

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs {
namespace {

const Copies& CopiesAt(const std::map<std::string, Copies>& lists,
                       const std::string& key) {
  static const auto& empty = *new Copies;
  const auto found = lists.find(key);
  return found == lists.end() ? empty : found->second;
}

}  // namespace

void CopyIndex::Count(const Volume& copy, int sign) {
  const auto list = [&](std::map<std::string, Copies>& lists,
                        const std::string& outer, const std::string& inner) {
    Copies& copies = lists[outer];
    if (sign > 0) {
      copies[inner] = &copy;
    } else {
      copies.erase(inner);
    }
    if (copies.empty()) lists.erase(outer);
  };
  list(by_host, copy.host_id(), DirectoryOf(copy));
  list(by_name, FullNameOf(copy), copy.id());
}

void CopyIndex::Count(const VolumeOperation& operation, int sign) {
  active.erase(operation.id());
  if (sign > 0 && IsActive(operation)) active[operation.id()] = &operation;
}

const Copies& CopyIndex::On(const std::string& host_id) const {
  return CopiesAt(by_host, host_id);
}

const Copies& CopyIndex::Named(absl::string_view name_space,
                               absl::string_view name) const {
  return CopiesAt(by_name, absl::StrCat(name_space, "/", name));
}

const VolumeOperation* CopyIndex::OperationOn(absl::string_view name_space,
                                              absl::string_view name) const {
  for (const auto& [id, operation] : active) {
    if (operation->name_space() != name_space ||
        operation->kind() == COPY_KIND_LIST)
      continue;
    for (const VolumeOperation::Item& item : operation->items()) {
      if (item.name() == name) return operation;
    }
  }
  return nullptr;
}

}  // namespace jaco::jobs

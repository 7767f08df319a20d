#include "jaco/kv/etcd/method_table.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::server {

void MethodTable::Add(absl::string_view path, MakeCall make) {
  const absl::StatusOr<const etcd::Method*> method = etcd::FindGrpcMethod(path);
  JACO_CHECK_MSG(method.ok(), path);
  MakeCall& place = calls_[(*method)->number];
  JACO_CHECK_MSG(place == nullptr, path);
  place = std::move(make);
}

}  // namespace jaco::server

#ifndef JACO_KV_ETCD_METHODS_ALARM_TEXT_H_
#define JACO_KV_ETCD_METHODS_ALARM_TEXT_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/kv/proto/admin.pb.h"

namespace jaco::server {

// Formats an alarm as in etcd's Status response, including the trailing space.
inline std::string AlarmText(const etcdserverpb::AlarmMember& alarm) {
  return absl::StrCat("memberID:", alarm.memberid(),
                      " alarm:", etcdserverpb::AlarmType_Name(alarm.alarm()),
                      " ");
}

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_ALARM_TEXT_H_

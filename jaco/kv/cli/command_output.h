// Formats keys and values for a terminal, a pipe or JSON.

#ifndef JACO_KV_CLI_COMMAND_OUTPUT_H_
#define JACO_KV_CLI_COMMAND_OUTPUT_H_

#include <string>

#include "google/protobuf/message.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::cmd {

// Returns the lease ID in hexadecimal.
std::string ShowLease(int64_t lease);

using KeyValues = google::protobuf::RepeatedPtrField<mvccpb::KeyValue>;

// Returns a table with a header and one line per key. It has a lease column if
// any key has a lease.
std::string KeyTable(const KeyValues& kvs);

// Prints a response as etcd's JSON or as YAML, and returns the exit code. Lease
// IDs are decimal there; hex_ID and hex_lease are added with the hexadecimal
// form.
int PrintMessage(CliSession& session, const google::protobuf::Message& message);
// Like PrintMessage, but prints one line of JSON or one YAML list element, so
// that more can follow.
bool PrintElement(CliSession& session,
                  const google::protobuf::Message& message);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_OUTPUT_H_

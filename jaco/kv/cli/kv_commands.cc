#include "jaco/kv/cli/kv_commands.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_text.h"
#include "jaco/kv/cli/command_lease.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/cli/command_value.h"
#include "jaco/kv/cli/compact_commands.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/cli/lock_commands.h"
#include "jaco/kv/cli/txn_commands.h"
#include "jaco/kv/cli/watch_commands.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::DeleteRangeResponse;
using etcdserverpb::PutRequest;
using etcdserverpb::PutResponse;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

// ---- get

struct GetOptions {
  KeyRange range;
  bool keys_only = false;
  bool count_only = false;
  bool value_only = false;
  bool stale = false;
  uint64_t limit = 0;
  uint64_t revision = 0;
  std::string sort_by = "key";
  std::string order = "ascend";
};

absl::StatusOr<RangeRequest> RequestOf(const GetOptions& options) {
  RangeRequest request;
  const absl::Status range = SetRange(options.range, &request);
  if (!range.ok()) return range;
  request.set_limit(static_cast<int64_t>(options.limit));
  request.set_revision(static_cast<int64_t>(options.revision));
  request.set_serializable(options.stale);
  request.set_keys_only(options.keys_only);
  request.set_count_only(options.count_only);
  if (options.order == "descend") request.set_sort_order(RangeRequest::DESCEND);
  if (options.sort_by == "key") return request;
  if (request.sort_order() == RangeRequest::NONE) {
    request.set_sort_order(RangeRequest::ASCEND);
  }
  request.set_sort_target(options.sort_by == "create"   ? RangeRequest::CREATE
                          : options.sort_by == "modify" ? RangeRequest::MOD
                          : options.sort_by == "value"  ? RangeRequest::VALUE
                                                       : RangeRequest::VERSION);
  return request;
}

// Reads page by page in key order. Any other sort order needs a single request.
absl::StatusOr<RangeResponse> ReadRange(KvClient& keys,
                                        const RangeRequest& request) {
  if (request.count_only() || request.sort_order() != RangeRequest::NONE) {
    return keys.Ask<RangeResponse>("/kv/range", request);
  }
  RangeReader reader(&keys, request);
  absl::StatusOr<RangeResponse> all = reader.Next();
  while (all.ok() && !reader.done()) {
    auto page = reader.Next();
    if (!page.ok()) return page;
    all->set_more(page->more());
    for (mvccpb::KeyValue& kv : *page->mutable_kvs()) {
      all->mutable_kvs()->Add(std::move(kv));
    }
  }
  return all;
}

// Prints the values. They are not escaped unless the output is a terminal.
int PrintValues(CliSession& session, const RangeResponse& response) {
  const bool is_terminal = session.world().out_is_terminal;
  std::string text;
  for (const mvccpb::KeyValue& kv : response.kvs()) {
    if (&kv != &response.kvs(0) && !is_terminal) text.push_back('\n');
    absl::StrAppend(&text, is_terminal ? ShowText(kv.value()) : kv.value(),
                    is_terminal ? "\n" : "");
  }
  return session.Say(text);
}

int Get(CliSession& session, const GetOptions& options) {
  const auto request = RequestOf(options);
  if (!request.ok()) return session.Fail(request.status());
  SessionKvClient keys(&session);
  const auto response = ReadRange(keys, *request);
  if (!response.ok()) return Fail(session, response.status());
  if (options.range.IsOneKey() && response->count() == 0 &&
      !options.count_only) {
    return session.Fail(MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("no key \"", ShowBytes(options.range.key), "\"")));
  }
  if (options.value_only) return PrintValues(session, *response);
  if (session.output() != "table") return PrintMessage(session, *response);
  if (options.count_only) {
    return session.Say(absl::StrCat(response->count(), "\n"));
  }
  if (!options.keys_only) return session.Say(KeyTable(response->kvs()));
  std::string names;
  for (const mvccpb::KeyValue& kv : response->kvs()) {
    absl::StrAppend(&names, ShowBytes(kv.key()), "\n");
  }
  return session.Say(names);
}

void AddGet(CommandLine& line) {
  const auto options = std::make_shared<GetOptions>();
  Command command = line.Add(
      "kv get", "Read a key or a range of keys", "kv get --prefix services/",
      [options](CliSession& session) { return Get(session, *options); });
  AddRangeOptions(command, &options->range);
  command
      .Flag("--keys-only", &options->keys_only,
            "Print only the keys, without values")
      .Flag("--count-only", &options->count_only,
            "Print only the number of keys")
      .Flag("--print-value-only", &options->value_only,
            "Print only the raw values, separated by newlines")
      .Option("--limit", &options->limit, "Maximum number of keys to return")
      .Option("--rev", &options->revision, "Read the keys as of this revision")
      .Choice("--sort-by", &options->sort_by,
              {"key", "create", "modify", "value", "version"},
              "Sort by key, create, modify, value or version")
      .Choice("--order", &options->order, {"ascend", "descend"},
              "Sort order: ascend or descend")
      .Flag("--stale", &options->stale,
            "Read this server's local state, which may be stale; works without "
            "a leader")
      .Output();
}

// ---- put

struct PutOptions {
  std::string key;
  std::string value;
  std::string lease;
  bool previous = false;
  bool keep_lease = false;
};

int Put(CliSession& session, const PutOptions& options) {
  if (options.keep_lease && !options.lease.empty()) {
    return session.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "--lease and --ignore-lease are mutually exclusive"));
  }
  auto value = ReadValue(options.value, session.world().in);
  if (absl::IsNotFound(value.status())) {
    return session.Fail(MakeError(
        ErrorCode::kNotFound,
        absl::StrCat(value.status().message(), "; `printf %s ", options.value,
                     " | jaco kv put KEY -` writes text that begins with @")));
  }
  if (!value.ok()) return session.Fail(value.status());
  const auto lease = ParseLease(options.lease);
  if (!lease.ok()) return session.Fail(lease.status());
  PutRequest request;
  request.set_key(options.key);
  request.set_value(*std::move(value));
  request.set_lease(*lease);
  request.set_ignore_lease(options.keep_lease);
  request.set_prev_kv(options.previous);
  SessionKvClient keys(&session);
  const auto response = keys.Ask<PutResponse>("/kv/put", request);
  if (!response.ok()) return Fail(session, response.status());
  if (session.output() != "table") return PrintMessage(session, *response);
  std::string said =
      absl::StrCat("Put ", ShowBytes(options.key), " at revision ",
                   response->header().revision(), "\n");
  if (response->has_prev_kv()) {
    absl::StrAppend(&said, "It was ", ShowBytes(response->prev_kv().value()),
                    "\n");
  }
  return session.Say(said);
}

void AddPut(CommandLine& line) {
  const auto options = std::make_shared<PutOptions>();
  line.Add("kv put", "Write a key", "kv put services/web/port 8080",
           [options](CliSession& session) { return Put(session, *options); })
      .Required("key", &options->key, "Key to write")
      .Required("value", &options->value,
                "Value to write; - reads raw bytes from standard input, @FILE "
                "from a file")
      .Option("--lease", &options->lease,
              "Attach the key to this lease; see `jaco kv lease grant`")
      .Flag("--ignore-lease", &options->keep_lease,
            "Keep the key's current lease")
      .Flag("--prev-kv", &options->previous, "Print the previous value")
      .Output();
}

// ---- del

struct DeleteOptions {
  KeyRange range;
  bool previous = false;
};

int Delete(CliSession& session, const DeleteOptions& options) {
  DeleteRangeRequest request;
  const absl::Status range = SetRange(options.range, &request);
  if (!range.ok()) return session.Fail(range);
  request.set_prev_kv(options.previous);
  SessionKvClient keys(&session);
  const auto response =
      keys.Ask<DeleteRangeResponse>("/kv/deleterange", request);
  if (!response.ok()) return Fail(session, response.status());
  if (session.output() != "table") return PrintMessage(session, *response);
  return session.Say(absl::StrCat(
      options.previous ? KeyTable(response->prev_kvs()) : "", "Deleted ",
      response->deleted(), response->deleted() == 1 ? " key\n" : " keys\n"));
}

void AddDelete(CommandLine& line) {
  const auto options = std::make_shared<DeleteOptions>();
  Command command = line.Add(
      "kv del", "Delete a key or a range of keys", "kv del services/web/port",
      [options](CliSession& session) { return Delete(session, *options); });
  AddRangeOptions(command, &options->range);
  command
      .Flag("--prev-kv", &options->previous,
            "Print the deleted keys and values")
      .Output();
}

}  // namespace

void AddKvCommands(CommandLine& line) {
  line.Group("kv", "Read, write and watch keys");
  AddGet(line);
  AddPut(line);
  AddDelete(line);
  AddTxnCommands(line);
  AddWatchCommands(line);
  AddLeaseCommands(line);
  AddLockCommands(line);
  AddCompactCommands(line);
}

}  // namespace jaco::cmd

// A key-value server on libraft 0.15. It implements the library's raft_io with
// the node protocol. Its state is global, so each restart is a new process.

#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec.h"
#include "journal.h"
#include "protocol.h"

static struct raft raft;
static struct journal journal;
static json_t* options;
static json_t* values;
static raft_time now_ms;
static raft_io_tick_cb on_tick;
static raft_io_recv_cb on_message;
// The last index that the current append request covers.
static raft_index request_end;

// The library expects callbacks only after the call that asked for them has
// returned, so they wait until the end of the turn.
enum { COMPLETIONS_MAX = 256 };
static struct completion {
  struct raft_io_send* send;
  struct raft_io_append* append;
} completions[COMPLETIONS_MAX];
static int completion_count;

static int complete_later(struct completion completion) {
  require(completion_count < COMPLETIONS_MAX, "too many callbacks");
  completions[completion_count++] = completion;
  return 0;
}

static void run_completions(void) {
  for (int i = 0; i < completion_count; ++i) {
    const struct completion c = completions[i];
    if (c.send != NULL && c.send->cb != NULL) c.send->cb(c.send, 0);
    if (c.append != NULL) c.append->cb(c.append, 0);
  }
  completion_count = 0;
}

static void set_timer(void) {
  sim_send("sim", json_pack("{ss ss sI}", "type", "set_timer", "name", "tick",
                            "after_us", raft.heartbeat_timeout * 1000LL));
}

// ---- Workarounds for bugs of the library. ../README.md describes the bugs.

static void limit_acknowledgement(struct raft_append_entries_result* result) {
  if (get_int(options, "expose_ack_bug") || result->rejected != 0) return;
  if (result->last_log_index > request_end) {
    result->last_log_index = request_end;
  }
}

static void start_term_with_barrier(void) {
  static struct raft_barrier barrier;
  static raft_term term;
  if (get_int(options, "expose_commit_bug")) return;
  if (raft.state != RAFT_LEADER || term == raft.current_term) return;
  term = raft.current_term;
  require(raft_barrier(&raft, &barrier, NULL) == 0, raft.errmsg);
}

// ---- raft_io.

static int io_init(struct raft_io* io, raft_id id, const char* address) {
  journal_open(&journal);
  return 0;
}

static int io_load(struct raft_io* io, raft_term* term, raft_id* vote,
                   struct raft_snapshot** snapshot, raft_index* start,
                   struct raft_entry** entries, size_t* count) {
  *term = journal.term;
  *vote = journal.vote;
  *snapshot = NULL;
  *start = 1;
  *entries = decode_entries(journal.log);
  *count = json_array_size(journal.log);
  return 0;
}

static int io_start(struct raft_io* io, unsigned tick_ms, raft_io_tick_cb tick,
                    raft_io_recv_cb recv) {
  on_tick = tick;
  on_message = recv;
  set_timer();
  return 0;
}

static int io_bootstrap(struct raft_io* io,
                        const struct raft_configuration* members) {
  struct raft_entry entry = {.term = 1, .type = RAFT_CHANGE};
  const int error = raft_configuration_encode(members, &entry.buf);
  if (error != 0) return error;
  journal_add(&journal, json_pack("{si so}", "term", 1, "entries",
                                  encode_entries(&entry, 1)));
  raft_free(entry.buf.base);
  return 0;
}

static int io_set_term(struct raft_io* io, raft_term term) {
  journal_add(&journal, json_pack("{sI si}", "term", term, "vote", 0));
  return 0;
}

static int io_set_vote(struct raft_io* io, raft_id vote) {
  journal_add(&journal, json_pack("{sI}", "vote", vote));
  return 0;
}

static int io_truncate(struct raft_io* io, raft_index index) {
  journal_add(&journal, json_pack("{sI}", "keep", index - 1));
  return 0;
}

static int io_append(struct raft_io* io, struct raft_io_append* request,
                     const struct raft_entry* entries, unsigned count,
                     raft_io_append_cb callback) {
  journal_add(&journal,
              json_pack("{so}", "entries", encode_entries(entries, count)));
  request->cb = callback;
  return complete_later((struct completion){.append = request});
}

static int io_send(struct raft_io* io, struct raft_io_send* request,
                   const struct raft_message* message,
                   raft_io_send_cb callback) {
  struct raft_message copy = *message;
  if (copy.type == RAFT_IO_APPEND_ENTRIES_RESULT) {
    limit_acknowledgement(&copy.append_entries_result);
  }
  sim_send(copy.server_address, encode_message(&copy));
  request->cb = callback;
  return complete_later((struct completion){.send = request});
}

static raft_time io_time(struct raft_io* io) { return now_ms; }

static int io_random(struct raft_io* io, int min, int max) {
  return min + lrand48() % (max - min);
}

// ---- The state machine. A command is the body of a client's request.

static json_t* failure(int code) {
  return json_pack("{ss si}", "type", "error", "code", code);
}

static json_t* execute(const json_t* request) {
  char key[32];
  snprintf(key, sizeof(key), "%lld", get_int(request, "key"));
  if (has_type(request, "write")) {
    json_object_set(values, key, json_object_get(request, "value"));
    return json_pack("{ss}", "type", "write_ok");
  }
  json_t* value = json_object_get(values, key);
  if (value == NULL) return failure(CODE_NOT_FOUND);
  if (has_type(request, "read")) {
    return json_pack("{ss sO}", "type", "read_ok", "value", value);
  }
  if (!json_equal(value, json_object_get(request, "from"))) {
    return failure(CODE_MISMATCH);
  }
  json_object_set(values, key, json_object_get(request, "to"));
  return json_pack("{ss}", "type", "cas_ok");
}

static int apply(struct raft_fsm* fsm, const struct raft_buffer* command,
                 void** result) {
  static json_t* response;  // Valid until the next command.
  json_auto_t* request = json_loadb(command->base, command->len, 0, NULL);
  json_decref(response);
  *result = response = execute(request);
  return 0;
}

static void respond(const json_t* message, json_t* response) {
  const json_t* request = json_object_get(message, "body");
  json_object_set(response, "in_reply_to", json_object_get(request, "msg_id"));
  sim_send(get_text(message, "src"), response);
}

static void on_applied(struct raft_apply* proposal, int status, void* result) {
  // After a loss of leadership, the next leader may still commit the command.
  const int code = get_int(options, "deny_lost_proposals") ? CODE_UNAVAILABLE
                                                           : CODE_INDEFINITE;
  respond(proposal->data, status == 0 ? json_incref(result) : failure(code));
  json_decref(proposal->data);
  free(proposal);
}

static void propose(json_t* message) {
  if (raft.state != RAFT_LEADER) {
    respond(message, failure(CODE_UNAVAILABLE));
    return;
  }
  char* text = json_dumps(json_object_get(message, "body"), JSON_COMPACT);
  const struct raft_buffer command = {text, strlen(text)};
  struct raft_apply* proposal = calloc(1, sizeof(*proposal));
  proposal->data = json_incref(message);
  require(raft_apply(&raft, proposal, &command, 1, on_applied) == 0,
          raft.errmsg);
}

// ---- Turns.

static void bootstrap(const json_t* ids) {
  struct raft_configuration members;
  raft_configuration_init(&members);
  for (size_t i = 0; i < json_array_size(ids); ++i) {
    const char* id = json_string_value(json_array_get(ids, i));
    raft_configuration_add(&members, atoi(id + 1), id, RAFT_VOTER);
  }
  require(raft_bootstrap(&raft, &members) == 0, raft.errmsg);
  raft_configuration_close(&members);
}

// The library leaves barriers and padding uninitialized, which would make the
// output differ between runs.
static void* heap_malloc(void* data, size_t size) { return calloc(1, size); }
static void heap_free(void* data, void* memory) { free(memory); }
static void* heap_calloc(void* data, size_t count, size_t size) {
  return calloc(count, size);
}
static void* heap_realloc(void* data, void* memory, size_t size) {
  return realloc(memory, size);
}

static void start(const json_t* init) {
  static struct raft_heap heap = {.malloc = heap_malloc,
                                  .free = heap_free,
                                  .calloc = heap_calloc,
                                  .realloc = heap_realloc};
  static struct raft_io io = {.version = 1,
                              .init = io_init,
                              .load = io_load,
                              .start = io_start,
                              .bootstrap = io_bootstrap,
                              .set_term = io_set_term,
                              .set_vote = io_set_vote,
                              .send = io_send,
                              .append = io_append,
                              .truncate = io_truncate,
                              .time = io_time,
                              .random = io_random};
  static struct raft_fsm fsm = {.version = 1, .apply = apply};
  raft_heap_set(&heap);
  options = json_incref(json_object_get(init, "options"));
  values = json_object();
  journal.fsync = !get_int(options, "skip_fsync");
  srand48(get_int(init, "seed"));
  const char* id = get_text(init, "node_id");
  require(raft_init(&raft, &io, &fsm, atoi(id + 1), id) == 0, raft.errmsg);
  raft_set_election_timeout(&raft,
                            get_int(options, "election_timeout_us") / 1000);
  raft_set_heartbeat_timeout(&raft,
                             get_int(options, "heartbeat_interval_us") / 1000);
  raft_set_snapshot_threshold(&raft, UINT_MAX);
  if (journal.term == 0) bootstrap(json_object_get(init, "members"));
  require(raft_start(&raft) == 0, raft.errmsg);
}

static void report_state(void) {
  static const char* const roles[] = {"", "follower", "candidate", "leader"};
  const json_int_t from = journal.unchanged + 1;
  json_t* entries = json_array();
  while (journal.unchanged < json_array_size(journal.log)) {
    const json_t* entry = json_array_get(journal.log, journal.unchanged++);
    json_array_append_new(entries, json_pack("[Is]", get_int(entry, "term"),
                                             get_text(entry, "data")));
  }
  sim_send(
      "sim",
      json_pack("{ss ss sI sI sI si sI so}", "type", "raft_state", "role",
                roles[raft.state], "term", raft.current_term, "commit",
                raft.commit_index, "applied", raft.last_applied, "voters",
                raft.configuration.n, "log_from", from, "entries", entries));
}

static void handle(json_t* message) {
  const char* src = get_text(message, "src");
  const json_t* body = json_object_get(message, "body");
  now_ms = get_int(message, "now_us") / 1000;
  if (src[0] == 'c') {
    propose(message);
  } else if (src[0] == 'n') {
    struct raft_message decoded = decode_message(src, body);
    request_end = get_int(body, "prev") +
                  json_array_size(json_object_get(body, "entries"));
    on_message(raft.io, &decoded);
  } else if (has_type(body, "init")) {
    start(body);
  } else {
    on_tick(raft.io);
    set_timer();
  }
  start_term_with_barrier();
  run_completions();
  require(raft.state != RAFT_UNAVAILABLE, "libraft has shut down");
  report_state();
}

int main(void) {
  json_decref(sim_receive());  // The first input is "hello".
  sim_send("sim", json_pack("{ss s[s] s{s{} s{} s{} s{}}}", "type", "hello_ok",
                            "workloads", "kv", "options", "skip_fsync",
                            "deny_lost_proposals", "expose_ack_bug",
                            "expose_commit_bug"));
  for (;;) {
    sim_send("sim", json_pack("{ss}", "type", "done"));
    json_auto_t* message = sim_receive();
    handle(message);
  }
}

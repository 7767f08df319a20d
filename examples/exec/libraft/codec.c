#include "codec.h"

#include <stdlib.h>
#include <string.h>

#include "protocol.h"

json_t* encode_entries(const struct raft_entry* entries, unsigned count) {
  json_t* array = json_array();
  for (unsigned i = 0; i < count; ++i) {
    const struct raft_entry* e = &entries[i];
    json_array_append_new(
        array, json_pack("{sI si so}", "term", e->term, "kind", e->type, "data",
                         to_base64(e->buf.base, e->buf.len)));
  }
  return array;
}

struct raft_entry* decode_entries(const json_t* array) {
  const size_t count = json_array_size(array);
  if (count == 0) return NULL;
  struct raft_entry* entries = raft_calloc(count, sizeof(*entries));
  size_t total = 0;
  for (size_t i = 0; i < count; ++i) {
    const json_t* item = json_array_get(array, i);
    entries[i].term = get_int(item, "term");
    entries[i].type = get_int(item, "kind");
    entries[i].buf.base =
        from_base64(get_text(item, "data"), &entries[i].buf.len);
    total += entries[i].buf.len;
  }
  char* batch = raft_malloc(total);
  for (size_t i = 0, offset = 0; i < count; offset += entries[i++].buf.len) {
    void* decoded = entries[i].buf.base;
    entries[i].buf.base = memcpy(batch + offset, decoded, entries[i].buf.len);
    entries[i].batch = batch;
    free(decoded);
  }
  return entries;
}

json_t* encode_message(const struct raft_message* message) {
  if (message->type == RAFT_IO_APPEND_ENTRIES) {
    const struct raft_append_entries* m = &message->append_entries;
    return json_pack("{ss sI sI sI sI so}", "type", "append", "term", m->term,
                     "prev", m->prev_log_index, "prev_term", m->prev_log_term,
                     "commit", m->leader_commit, "entries",
                     encode_entries(m->entries, m->n_entries));
  }
  if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
    const struct raft_append_entries_result* m =
        &message->append_entries_result;
    return json_pack("{ss sI sI sI}", "type", "append_result", "term", m->term,
                     "rejected", m->rejected, "last", m->last_log_index);
  }
  if (message->type == RAFT_IO_REQUEST_VOTE) {
    const struct raft_request_vote* m = &message->request_vote;
    return json_pack("{ss sI sI sI}", "type", "vote", "term", m->term, "last",
                     m->last_log_index, "last_term", m->last_log_term);
  }
  // This server uses no snapshots, pre-votes or leadership transfers.
  require(message->type == RAFT_IO_REQUEST_VOTE_RESULT, "unexpected message");
  const struct raft_request_vote_result* m = &message->request_vote_result;
  return json_pack("{ss sI si}", "type", "vote_result", "term", m->term,
                   "granted", m->vote_granted);
}

struct raft_message decode_message(const char* src, const json_t* body) {
  struct raft_message m = {.server_id = atoi(src + 1), .server_address = src};
  const raft_term term = get_int(body, "term");
  if (has_type(body, "append")) {
    const json_t* entries = json_object_get(body, "entries");
    m.type = RAFT_IO_APPEND_ENTRIES;
    m.append_entries = (struct raft_append_entries){
        .term = term,
        .prev_log_index = get_int(body, "prev"),
        .prev_log_term = get_int(body, "prev_term"),
        .leader_commit = get_int(body, "commit"),
        .entries = decode_entries(entries),
        .n_entries = json_array_size(entries)};
  } else if (has_type(body, "append_result")) {
    m.type = RAFT_IO_APPEND_ENTRIES_RESULT;
    m.append_entries_result = (struct raft_append_entries_result){
        .term = term,
        .rejected = get_int(body, "rejected"),
        .last_log_index = get_int(body, "last")};
  } else if (has_type(body, "vote")) {
    m.type = RAFT_IO_REQUEST_VOTE;
    m.request_vote =
        (struct raft_request_vote){.term = term,
                                   .candidate_id = m.server_id,
                                   .last_log_index = get_int(body, "last"),
                                   .last_log_term = get_int(body, "last_term")};
  } else {
    m.type = RAFT_IO_REQUEST_VOTE_RESULT;
    m.request_vote_result = (struct raft_request_vote_result){
        .term = term,
        .vote_granted = get_int(body, "granted"),
        .pre_vote = raft_tribool_false};
  }
  return m;
}

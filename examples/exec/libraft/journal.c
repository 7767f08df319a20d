#include "journal.h"

#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol.h"

enum { CHECKSUM_DIGITS = 16 };

static void apply_record(struct journal* journal, json_t* record) {
  json_int_t keep = json_array_size(journal->log);
  json_unpack(record, "{s?I s?I s?I}", "term", &journal->term, "vote",
              &journal->vote, "keep", &keep);
  for (json_int_t size = json_array_size(journal->log); size > keep; --size) {
    json_array_remove(journal->log, size - 1);
  }
  if (journal->unchanged > (size_t)keep) journal->unchanged = keep;
  json_array_extend(journal->log, json_object_get(record, "entries"));
}

static void append_record(const char* path, const json_t* record, bool fsync) {
  char* text = json_dumps(record, JSON_COMPACT);
  char* line = malloc(CHECKSUM_DIGITS + strlen(text) + sizeof("\n"));
  const int size = sprintf(line, "%016llx%s\n", raft_digest(text, 0), text);
  json_decref(
      sim_disk(json_pack("{ss ss so sb}", "type", "append", "path", path,
                         "data", to_base64(line, size), "fsync", fsync)));
  free(line);
  free(text);
}

// Applies the records before the first torn one.
static void replay(struct journal* journal, char* line) {
  for (char* end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
    *end = '\0';
    char* text;
    const unsigned long long checksum = strtoull(line, &text, 16);
    if (checksum != raft_digest(text, 0)) return;
    json_auto_t* record = json_loads(text, 0, NULL);
    apply_record(journal, record);
  }
}

void journal_open(struct journal* journal) {
  journal->log = json_array();
  json_auto_t* file =
      sim_disk(json_pack("{ss ss}", "type", "read", "path", "journal"));
  size_t size;
  char* contents = from_base64(get_text(file, "data"), &size);
  replay(journal, contents);
  free(contents);

  // Start a new file. After a failed fsync, the old one may show data that no
  // later fsync makes durable.
  json_auto_t* all = json_pack("{sI sI sO}", "term", journal->term, "vote",
                               journal->vote, "entries", journal->log);
  json_decref(sim_disk(json_pack("{ss ss}", "type", "remove", "path", "new")));
  append_record("new", all, true);
  json_decref(sim_disk(json_pack("{ss ss ss}", "type", "rename", "path", "new",
                                 "to", "journal")));
  json_decref(sim_disk(json_pack("{ss}", "type", "fsync_dir")));
}

void journal_add(struct journal* journal, json_t* record) {
  append_record("journal", record, journal->fsync);
  apply_record(journal, record);
  json_decref(record);
}

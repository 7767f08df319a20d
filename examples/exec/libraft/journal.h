// Keeps the term, the vote and the log in one file of checksummed records.

#ifndef EXAMPLES_EXEC_LIBRAFT_JOURNAL_H_
#define EXAMPLES_EXEC_LIBRAFT_JOURNAL_H_

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

struct journal {
  bool fsync;
  json_int_t term;
  json_int_t vote;
  json_t* log;
  size_t unchanged;  // Lowered to the log's length by each truncation.
};

void journal_open(struct journal* journal);

// Writes, applies and frees a record. Its optional fields are "term", "vote",
// "keep" (the number of entries to keep) and "entries" (to append).
void journal_add(struct journal* journal, json_t* record);

#endif  // EXAMPLES_EXEC_LIBRAFT_JOURNAL_H_

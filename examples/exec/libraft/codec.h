// Converts libraft's entries and messages to and from JSON. Decoded entries are
// allocated as one batch, which the library frees.

#ifndef EXAMPLES_EXEC_LIBRAFT_CODEC_H_
#define EXAMPLES_EXEC_LIBRAFT_CODEC_H_

#include <jansson.h>
#include <raft.h>

json_t* encode_entries(const struct raft_entry* entries, unsigned count);
struct raft_entry* decode_entries(const json_t* array);

json_t* encode_message(const struct raft_message* message);
struct raft_message decode_message(const char* src, const json_t* body);

#endif  // EXAMPLES_EXEC_LIBRAFT_CODEC_H_

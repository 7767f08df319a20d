// The node protocol of jaco-sim for C. Functions that take a body own it.

#ifndef EXAMPLES_EXEC_LIBRAFT_PROTOCOL_H_
#define EXAMPLES_EXEC_LIBRAFT_PROTOCOL_H_

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

enum {
  CODE_UNAVAILABLE = 11,
  CODE_INDEFINITE = 13,
  CODE_NOT_FOUND = 20,
  CODE_MISMATCH = 22,
};

void sim_send(const char* dest, json_t* body);
json_t* sim_receive(void);
// Makes a blocking disk request and returns the response's body. Exits after
// any error other than a missing file.
json_t* sim_disk(json_t* body);

// Return a field of an object, or 0 or "" if it is missing.
json_int_t get_int(const json_t* object, const char* key);
const char* get_text(const json_t* object, const char* key);
bool has_type(const json_t* body, const char* type);

json_t* to_base64(const void* data, size_t size);
// Returns `*size` bytes and a terminating zero in memory from malloc.
char* from_base64(const char* text, size_t* size);

// Exits with `message` unless `ok`.
void require(bool ok, const char* message);

#endif  // EXAMPLES_EXEC_LIBRAFT_PROTOCOL_H_

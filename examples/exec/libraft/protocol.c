#include "protocol.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void require(bool ok, const char* message) {
  if (ok) return;
  fprintf(stderr, "%s\n", message);
  exit(1);
}

void sim_send(const char* dest, json_t* body) {
  json_auto_t* message = json_pack("{ss so}", "dest", dest, "body", body);
  json_dumpf(message, stdout, JSON_COMPACT);
  putchar('\n');
}

json_t* sim_receive(void) {
  static char* line;
  static size_t capacity;
  fflush(stdout);
  if (getline(&line, &capacity, stdin) < 0) exit(0);
  return json_loads(line, 0, NULL);
}

json_t* sim_disk(json_t* body) {
  sim_send("disk", body);
  json_auto_t* message = sim_receive();
  json_t* response = json_object_get(message, "body");
  require(!has_type(response, "error") ||
              get_int(response, "code") == CODE_NOT_FOUND,
          get_text(response, "text"));
  return json_incref(response);
}

json_int_t get_int(const json_t* object, const char* key) {
  return json_integer_value(json_object_get(object, key));
}

const char* get_text(const json_t* object, const char* key) {
  const char* text = json_string_value(json_object_get(object, key));
  return text == NULL ? "" : text;
}

bool has_type(const json_t* body, const char* type) {
  return strcmp(get_text(body, "type"), type) == 0;
}

json_t* to_base64(const void* data, size_t size) {
  const int variant = sodium_base64_VARIANT_ORIGINAL;
  const size_t length = sodium_base64_encoded_len(size, variant);
  char* text = sodium_bin2base64(malloc(length), length, data, size, variant);
  json_t* result = json_string(text);
  free(text);
  return result;
}

char* from_base64(const char* text, size_t* size) {
  const size_t length = strlen(text);
  unsigned char* data = calloc(length + 1, 1);
  require(sodium_base642bin(data, length, text, length, NULL, size, NULL,
                            sodium_base64_VARIANT_ORIGINAL) == 0,
          "invalid base64");
  return (char*)data;
}

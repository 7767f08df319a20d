// Writes values as JSON, YAML and TOML, in the layout that Nomad gives them.

#ifndef JACO_JOBS_TEMPLATE_WRITERS_H_
#define JACO_JOBS_TEMPLATE_WRITERS_H_

#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

struct JsonStyle {
  bool pretty = false;
  bool escapes_html = false;
};

// These return a string without a final newline.
Value WriteJson(Heap& heap, const Value& value, JsonStyle style);
Value WriteYaml(Heap& heap, const Value& value);
Value WriteToml(Heap& heap, const Map& table);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_WRITERS_H_

// JSON output that is safe to embed in HTML.

#ifndef JACO_SIM_REPORT_JSON_TEXT_H_
#define JACO_SIM_REPORT_JSON_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Appends `text` as a JSON string. The result never contains "<", "&" or a
// control character, so it cannot close the enclosing HTML element. Invalid
// UTF-8 is copied unchanged, and browsers show it as U+FFFD.
void AppendJsonString(std::string& json, absl::string_view text);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_JSON_TEXT_H_

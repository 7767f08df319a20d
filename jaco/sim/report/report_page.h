// The HTML page of a report: a single file that makes no network requests.

#ifndef JACO_SIM_REPORT_REPORT_PAGE_H_
#define JACO_SIM_REPORT_REPORT_PAGE_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns the page with the output of RunJson embedded.
std::string ReportPage(absl::string_view run_json);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_REPORT_PAGE_H_

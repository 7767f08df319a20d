// Converts the keys and services that a template reads into values. The values
// refer to the data in the `Input`.

#ifndef JACO_JOBS_MODEL_TEMPLATE_INPUTS_H_
#define JACO_JOBS_MODEL_TEMPLATE_INPUTS_H_

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/template.h"
#include "jaco/jobs/model/template/value.h"

namespace jaco::jobs::tmpl {

// Returns the instances that `query` selects, as a list of records.
Value InstanceList(Heap& heap, const Input& input, const ServiceQuery& query);

// Returns the keys directly under a prefix, or all of them if `nested` is set.
Value EntryList(Heap& heap, const Input& input, bool nested);

// Chooses up to `count` instances by rendezvous hashing. The choice for a `key`
// changes as little as possible when instances come and go.
Value ChooseInstances(Heap& heap, const List& instances,
                      absl::string_view count, absl::string_view key);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_MODEL_TEMPLATE_INPUTS_H_

// Converts the inputs that a template reads into values. The values
// refer to the data in the `Input`.

#ifndef JACO_JOBS_TEMPLATE_INPUTS_H_
#define JACO_JOBS_TEMPLATE_INPUTS_H_

#include "absl/strings/string_view.h"
#include "jaco/jobs/template/template.h"
#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

// Returns the instances that `query` selects, as a list of records. With
// `own_only`, they are never those of another namespace.
Value InstanceList(Heap& heap, const Input& input, const ServiceQuery& query,
                   absl::string_view name_space, bool own_only);

// These return the results of `services`, `nodes` and `node`.
Value ServiceList(Heap& heap, const Input& input);
Value NodeList(Heap& heap, const Input& input);
Value OwnNode(Heap& heap, const Variables& variables);

// Returns the items of a variable, which must exist.
Value VariableItems(Heap& heap, const Input& input);
Value VariableList(Heap& heap, const Input& input);

// These return the results of `secret`, `pkiCert` and `secrets`.
Value VaultSecret(Heap& heap, const Input& input);
Value VaultCertificate(Heap& heap, const Input& input);
Value VaultNames(Heap& heap, const Input& input);

// Returns the keys directly under a prefix, or all of them if `nested` is set.
Value EntryList(Heap& heap, const Input& input, bool nested);

// Chooses up to `count` instances by rendezvous hashing. The choice for a `key`
// changes as little as possible when instances come and go.
Value ChooseInstances(Heap& heap, const List& instances,
                      absl::string_view count, absl::string_view key);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_INPUTS_H_

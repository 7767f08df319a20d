// Rewrites the short syntax of compose values in the long syntax. Each function
// leaves a value of an unexpected kind alone, for Normalize to report.

#ifndef JACO_COMPOSE_LOADER_SHORT_SYNTAX_H_
#define JACO_COMPOSE_LOADER_SHORT_SYNTAX_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/scope.h"

namespace jaco::compose {

// Splits `text` at whitespace, handling quotes and backslashes like a shell.
// Returns nullopt if a quote is not closed.
std::optional<std::vector<std::string>> SplitWords(absl::string_view text);

// Makes a path absolute.
void ResolvePath(const Scope& scope, Value& value);
// Makes a build context absolute, unless it names a URL, an image or a service.
void ResolveContext(const Scope& scope, Value& value);
// Makes the path of a file that the loader reads relative to the working
// directory, which is how messages show it.
void ResolveInput(const Scope& scope, Value& value);

// Turns a scalar into a list with one item.
void ExpandList(const Scope& scope, Value& value);
// Turns a list of NAME or NAME=VALUE into a map. A missing value is null.
void ExpandPairs(const Scope& scope, Value& value);
// Like ExpandPairs, but a missing value is empty.
void ExpandLabels(const Scope& scope, Value& value);
// Splits a string into words.
void ExpandCommand(const Scope& scope, Value& value);
// Writes file permissions in octal.
void ExpandFileMode(const Scope& scope, Value& value);

// These expand the keys depends_on, extra_hosts, gpus and test.
void ExpandDependencies(const Scope& scope, Value& value);
void ExpandHosts(const Scope& scope, Value& value);
void ExpandGpus(const Scope& scope, Value& value);
void ExpandTest(const Scope& scope, Value& value);

// These expand one entry of a service's devices, secrets, ulimits and volumes.
void ExpandDevice(const Scope& scope, Value& value);
void ExpandSecret(const Scope& scope, Value& value);
void ExpandUlimit(const Scope& scope, Value& value);
void ExpandMount(const Scope& scope, Value& value);

// Expands the definition of a network, volume, config or secret.
void ExpandResource(const Scope& scope, Value& value);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_SHORT_SYNTAX_H_

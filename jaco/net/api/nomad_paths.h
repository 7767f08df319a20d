// The path family of Nomad's API, which reports errors with the texts that
// Nomad's clients expect.

#ifndef JACO_NET_API_NOMAD_PATHS_H_
#define JACO_NET_API_NOMAD_PATHS_H_

#include "absl/strings/string_view.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

// Clients that ask for JSON get jaco's errors instead.
extern const PathFamily kNomadPaths;

// Returns a response in the format of Go's http.Error.
HttpResponse PlainText(int status, absl::string_view text);

}  // namespace jaco::net

#endif  // JACO_NET_API_NOMAD_PATHS_H_

// Orders certificates with the ACME client lego.

#ifndef JACO_AGENT_INGRESS_TLS_LEGO_H_
#define JACO_AGENT_INGRESS_TLS_LEGO_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/ingress/ingress_options.h"

namespace jaco::agent {

// Returns false for addresses and for names that are private or reserved.
bool IsPublicDomain(absl::string_view domain);

// Blocks until the order has finished or `watch` fails. Creates `directory`,
// whose parent must be in memory, and deletes it again.
absl::StatusOr<IssuedCertificate> OrderWithLego(
    const IngressOptions& options, const std::string& directory,
    const AcmeOrder& order, absl::FunctionRef<absl::Status()> watch);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_TLS_LEGO_H_

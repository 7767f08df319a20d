// Reads the registry logins that `jaco apply` keeps in variables.

#ifndef JACO_JOBS_IMAGES_STORED_LOGIN_H_
#define JACO_JOBS_IMAGES_STORED_LOGIN_H_

#include <map>
#include <string>

#include "jaco/jobs/images/images.pb.h"

namespace jaco::images {

// Gives `target` the login for `registry` among the items of a variable, if
// there is one and the target's image is in that registry.
void UseStoredLogin(const std::string& registry,
                    const std::map<std::string, std::string>& items,
                    Target& target);

}  // namespace jaco::images

#endif  // JACO_JOBS_IMAGES_STORED_LOGIN_H_

#ifndef JACO_APP_SHUTDOWN_H_
#define JACO_APP_SHUTDOWN_H_

#include <functional>

#include "jaco/app/app.h"
#include "jaco/env/environment.h"

namespace jaco::app {

// Prepares a server for its exit. With `leave`, it first tries to remove itself
// from its cluster. A leader then transfers leadership. Calls `done` even if
// either step fails. `app` must outlive the timers of the event loop.
void PrepareToStop(App* app, const env::Environment& environment, bool leave,
                   std::function<void()> done);

}  // namespace jaco::app

#endif  // JACO_APP_SHUTDOWN_H_

#include <thread>

#include "jaco/jobs/state/machine.h"
#include "jaco/net/http/http_client.h"

#include "jaco/jobs/service/jobs.h"

#include "jaco/jobs/http/job_json.h"
#include "jaco/net/http/http_client.h"

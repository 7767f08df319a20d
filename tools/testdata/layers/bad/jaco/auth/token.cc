#include "jaco/cluster/cluster_service.h"

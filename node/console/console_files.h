#pragma once

#include "node/http/router.h"

namespace millrace::node {

/// Adds the page of the console, which browsers get for "/", and its scripts and styles below
/// /console/. The files are compiled into the program and show nothing of the cluster.
void add_console_files(HttpRouter& router);

}  // namespace millrace::node

// Answers for probes and for scripts that restart controllers.
// Owner: the thread of the HTTP server.
#pragma once

#include "tools/server/monitor/http_server.h"
#include "tools/server/monitor/status.h"

namespace hayward::tools {

// Each function returns status 200 and one line if the answer is yes, else status 503 and a line that says why not.

// Whether the process works: its main loop answers.
HttpResponse livez(const Status& status);
// Whether this controller works as a part of the quorum: a leader answers, this node has the leader's log, and its own
// writes succeed.
HttpResponse readyz(const Status& status);
// Whether the quorum can still commit while this node is stopped. `hayward quorum may-stop` gives the same answer.
// Tries to connect to the other voters, because the leader needs some time to notice that a voter has stopped. These
// attempts can take seconds, so the function returns before the response is ready.
HttpResponse may_stop_page(const Status& status);

}  // namespace hayward::tools

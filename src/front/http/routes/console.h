// Serves the page that browsers get at "/": it shows the planet, and lets users try it. Its files
// are in console/ and are compiled into the program. They load nothing from elsewhere, and browsers
// are told to enforce that.
#pragma once

#include "http/route.h"

namespace distkv::http {

using HttpAnswer = std::function<Task<HttpReply>(const HttpTurn& turn)>;

// Serves the page to clients that ask for one, as browsers do; `for_programs` answers all others.
HttpAnswer for_browsers(HttpAnswer for_programs);

// GET /page/{file}: the files of the page.
HttpRoute page_files_route();

}  // namespace distkv::http

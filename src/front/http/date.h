// "Sun, 06 Nov 1994 08:49:37 GMT": a moment as HTTP writes it (RFC 9110 5.6.7).
#pragma once

#include "time/instant.h"

namespace distkv::http {

Bytes http_date(WallTime wall);

}  // namespace distkv::http

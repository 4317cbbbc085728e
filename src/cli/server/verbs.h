// The verbs that start nodes, and make their certificates.
#pragma once

#include "cli/dev/dev.h"
#include "cli/options.h"
#include "cli/server/cert.h"
#include "cli/server/init.h"
#include "cli/server/router.h"
#include "cli/server/server.h"

namespace distkv::cli {

class ServerVerbs {
public:
    void add_to(CLI::App& program, Actions& actions);

private:
    void add_server(CLI::App& program, Actions& actions);
    void add_router(CLI::App& program, Actions& actions);
    void add_dev(CLI::App& program, Actions& actions);
    void add_init(CLI::App& program, Actions& actions);
    void add_cert(CLI::App& program, Actions& actions);

    Server server_;
    Router router_;
    Dev dev_;
    Init init_;
    Cert cert_;
};

}  // namespace distkv::cli

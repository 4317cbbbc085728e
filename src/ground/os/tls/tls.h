// TLS 1.3 between peers, both sides with a certificate (certificates.h makes them). Only this
// folder sees OpenSSL.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "os/peers/transport.h"

namespace distkv::os {

struct TlsOptions {
    std::string ca_file;           // PEM; the authority that signs peers. No other is trusted.
    std::string certificate_file;  // PEM; ours, then the chain above it.
    std::string key_file;          // PEM.
};

class TlsContext {
public:
    // Reads the files at once, so that a wrong one fails at startup and not later.
    static base::Result<std::unique_ptr<TlsContext>> load(const TlsOptions& options);
    ~TlsContext();
    TlsContext(const TlsContext&) = delete;
    TlsContext& operator=(const TlsContext&) = delete;

    // Checks that our certificate is valid for this node. One with DNS names like "node-7" is valid
    // for those nodes only. One without is valid for any, so a thief could pose as any.
    [[nodiscard]] base::Result<void> check_speaks_for(base::NodeId node) const;

    // Any thread. Reads the files again, for new connections; open ones go on. On an error nothing
    // changes.
    base::Result<void> reload(base::NodeId node);

    // Any thread.
    [[nodiscard]] std::unique_ptr<Transport> calling(Fd socket) const;
    [[nodiscard]] std::unique_ptr<Transport> answering(Fd socket) const;

private:
    struct State;

    explicit TlsContext(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace distkv::os

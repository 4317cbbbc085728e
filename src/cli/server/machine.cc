#include "cli/server/machine.h"

#include "cli/arguments.h"
#include "directory/region_names.h"
#include "node/settings/settings.h"
#include "os/tls/certificates.h"
#include "wire/json.h"
#include "world/stream.h"

namespace distkv::cli {
namespace {

constexpr std::uint16_t kMachineHttpPort = 8009;

std::string ports_at(const std::string& host) {
    const auto at = [&host](std::uint16_t port) { return to_string(world::Endpoint{host, port}); };
    return fmt::format("peer = \"{}\"\nresp = \"{}\"\nhttp = \"{}\"\n", at(7400), at(6379),
                       at(kMachineHttpPort));
}

}  // namespace

Result<Machine> Machine::named(const std::string& region, const std::string& host) {
    const std::string name = directory::region_name(region);
    if (name.empty()) {
        return fail(Errc::kInvalid,
                    in_quotes(region) + " cannot be a region; use a name like eu-west");
    }
    if (!os::is_host(host) || node::is_everywhere(host)) {
        return fail(Errc::kInvalid,
                    in_quotes(host) +
                        " cannot be a host; use the machine's address or name, without a "
                        "port, like 10.0.0.1, fd00::1 or db1.example.com");
    }
    return Machine{.region = name, .host = host};
}

std::string Machine::http() const {
    return to_string(world::Endpoint{host, kMachineHttpPort});
}

std::string Machine::settings(const std::vector<std::string>& join, bool has_tls) const {
    const bool is_local = node::is_loopback(host);
    std::string text = has_tls || is_local ? "" : "insecure = true\n\n";
    text += fmt::format("[node]\ndata = \"/var/lib/distkv\"\nregion = \"{}\"\n\n", region);
    // In a cloud the public address of a machine is on none of its interfaces.
    text += "[listen]\n" + ports_at(is_local ? host : host.contains(':') ? "::" : "0.0.0.0");
    text += is_local ? "" : "\n[advertise]\n" + ports_at(host);
    text += is_local && has_tls ? "\n[client_tls]\nalways = true\n" : "";
    return text +
           "\n[cluster]\njoin = " + wire::Json(wire::Json::Array(join.begin(), join.end())).line() +
           "\n";
}

}  // namespace distkv::cli

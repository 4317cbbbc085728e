#include "cli/server/init.h"

#include "cli/arguments.h"
#include "cli/server/private_file.h"
#include "cli/server/secrets.h"
#include "directory/region_names.h"
#include "node/joining/token.h"
#include "node/settings/settings.h"
#include "os/node.h"
#include "os/tls/certificates.h"
#include "wire/json.h"
#include "world/stream.h"

namespace distkv::cli {

namespace {

constexpr std::size_t kJoinListMax = 5;

constexpr std::uint16_t kMachineHttpPort = 8009;

std::string ports_at(const std::string& host) {
    const auto at = [&host](std::uint16_t port) { return to_string(world::Endpoint{host, port}); };
    return fmt::format("peer = \"{}\"\nresp = \"{}\"\nhttp = \"{}\"\n", at(7400), at(6379),
                       at(kMachineHttpPort));
}

using Folder = std::map<std::filesystem::path, std::string>;  // Files and their texts.

Result<std::vector<Machine>> machines_in(const std::vector<std::string>& regions) {
    std::vector<Machine> machines;
    for (const std::string& word : regions) {
        const std::size_t equals = word.find('=');
        if (equals == std::string::npos || equals + 1 == word.size()) {
            return fail(Errc::kInvalid,
                        in_quotes(word) + " names no host; use us-east=10.0.1.1,10.0.1.2");
        }
        for (const auto host : std::views::split(word.substr(equals + 1), ',')) {
            Machine next = TRY(Machine::named(word.substr(0, equals), {host.begin(), host.end()}));
            if (node::is_loopback(next.host)) {
                return fail(Errc::kInvalid,
                            "other machines cannot reach " + next.host +
                                "; `distkv dev` runs three regions on this machine");
            }
            if (std::ranges::count(machines, next.host, &Machine::host) > 0) {
                return fail(Errc::kInvalid, next.host + " is named twice; a machine runs one node");
            }
            machines.push_back(std::move(next));
        }
    }
    if (machines.size() > directory::kNodesMax) {
        return fail(Errc::kInvalid, "a cluster has at most {} nodes", directory::kNodesMax);
    }
    return machines;
}

Result<WallTime> time_of_this_machine() {
    const auto node = TRY(os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff}));
    WallTime now;
    node->start([&now](World& world) -> Task<void> {
        now = world.wall_now();
        co_return;
    });
    node->join();
    return now;
}

Folder files_for(const std::vector<Machine>& machines, WallTime token_expires) {
    const os::Credentials authority = make_cluster_authority();
    const std::string password = os::random_secret() + "\n";
    Folder files{{"ca.pem", authority.certificate}, {"password", password}};
    for (const Machine& machine : machines) {
        const std::filesystem::path its = machine.host;
        files[its / "ca.pem"] = authority.certificate;
        if (&machine == &machines.front()) {
            files[its / "password"] = password;
            files[its / "ca.key"] = authority.key;
            files[its / "node.toml"] = machine.settings({}, true) +
                                       "password_file = \"/etc/distkv/password\"\n\n[tls]\n"
                                       "ca = \"/etc/distkv/ca.pem\"\n"
                                       "ca_key = \"/etc/distkv/ca.key\"\n";
            continue;
        }
        std::vector<std::string> join;
        for (const Machine& other : machines) {
            if (&other != &machine && join.size() < kJoinListMax) {
                join.push_back(other.http());
            }
        }
        const node::JoinToken token{os::fingerprint_of(authority.certificate), token_expires, 1,
                                    os::random_secret().substr(0, 16)};
        files[its / "token"] = token.signed_with(secret_from_authority_key(authority.key)) + "\n";
        files[its / "node.toml"] =
            machine.settings(join, true) + "token_file = \"/etc/distkv/token\"\n";
    }
    return files;
}

Result<void> write_folder(const Init& options, const std::vector<Machine>& machines) {
    const Folder files =
        files_for(machines, TRY(time_of_this_machine()) + std::chrono::hours(options.hours));
    const std::filesystem::path out = options.out;
    TRY(make_private_folder(out));
    for (const auto& [name, text] : files) {
        TRY(make_private_folder((out / name).parent_path()));
        TRY(write_private(out / name, text));
    }
    return {};
}

void print_next_steps(const Init& options, const std::vector<Machine>& machines,
                      const Output& output) {
    std::string hosts;
    std::set<std::string> regions;
    for (const Machine& machine : machines) {
        hosts += " " + machine.host;
        regions.insert(machine.region);
    }
    output.out << fmt::format(
        R"({0} has a folder for each machine. The home is {1}; {2} founds the cluster.
Keep {0} private: it holds the password, and the key of the authority.

1. Install DistKV on each machine. Open the ports 7400 and 8009 between the machines, and
   6379 and 8009 to your clients.

2. Within {3} h, give each machine its folder and start its node:

  for host in{4}; do
      tar -C {0}/$host -c . | ssh root@$host \
          'tar -C /etc/distkv -x && chown -R distkv /etc/distkv && systemctl enable --now distkv'
  done

3. Look at the cluster:

  export DISTKV_AT=https://{5} DISTKV_CA={0}/ca.pem DISTKV_PASSWORD_FILE={0}/password
  distkv cluster status
)",
        options.out, machines.front().region, machines.front().host, options.hours, hosts,
        machines.front().http());
    if (regions.size() < 3) {
        output.out << "\nOnly a cluster in three regions or more fails over by itself when it "
                      "loses any region.\n";
    }
}

}  // namespace

Exit run_init(const Init& options, const Output& output) {
    const auto machines = machines_in(options.regions);
    if (!machines) {
        return complain(output, Exit::kBadUsage, machines.error().detail);
    }
    std::error_code ignored;
    if (std::filesystem::exists(std::filesystem::symlink_status(options.out, ignored))) {
        return complain(output, Exit::kBadUsage,
                        options.out + " exists already, and is not replaced; use another --out");
    }
    if (const auto written = write_folder(options, *machines); !written) {
        std::filesystem::remove_all(options.out, ignored);
        return complain(output, Exit::kRefused, written.error().detail);
    }
    print_next_steps(options, *machines, output);
    return Exit::kFine;
}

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
    const wire::Json seeds = wire::Json::Array(join.begin(), join.end());
    return text + "\n[cluster]\njoin = " + seeds.line() + "\n";
}

}  // namespace distkv::cli

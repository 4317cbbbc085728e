// A keyspace of DistKV that keys move into or out of, as its nodes show it over HTTP.
#pragma once

#include "admin/calls.h"
#include "migrate/link.h"
#include "model/mode.h"

namespace distkv::migrate {

class Keyspace {
public:
    // `node` has the HTTP endpoint, and the login of the calls.
    Keyspace(admin::Calls calls, Server node, std::string name)
        : calls_(std::move(calls)),
          node_(std::move(node)),
          name_(name),
          copies_(calls_.copies(std::move(name))) {}

    [[nodiscard]] World& world() const { return calls_.world(); }
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const admin::CopiesClient& copies() const { return copies_; }

    struct Settings {
        std::string access;  // As the setting has it.
        model::Mode mode = model::Mode::kPrimary;
        bool evicts = false;
    };
    // Returns nullopt if there is no such keyspace.
    Task<Result<std::optional<Settings>>> settings() const;
    struct Child {
        std::string name;
        std::string allow;  // As the setting has it.
    };
    Task<Result<std::vector<Child>>> children() const;
    [[nodiscard]] Keyspace other(std::string name) const {
        return {calls_, node_, std::move(name)};
    }
    Task<Result<void>> create_closed() const { return calls_.create(name_, {"access=closed"}); }
    Task<Result<void>> set_access(const std::string& access) const {
        return calls_.set(name_, "access=" + access);
    }

    // Gives the pieces of each key in order; a missing key is one change without a type. Returns a
    // stamp after the reads.
    using Sink = std::function<Result<void>(const model::Change&)>;
    Task<Result<Hlc>> read(const Words& keys, const Sink& sink) const;
    Task<Result<std::optional<Bytes>>> note(std::string name) const;

    // Libraries belong to the cluster. So this refuses to replace one that has other code.
    Task<Result<void>> add_libraries(const Words& codes) const;

private:
    mutable admin::Calls calls_;  // It only remembers that the node has answered.
    Server node_;
    std::string name_;
    admin::CopiesClient copies_;
};

// How an import or an export tells a person what it does.
struct Report {
    std::function<void(const std::string& sentence)> say;  // It may show keys as they are.
    // Called often. `total` may be an estimate.
    std::function<void(const char* what, std::uint64_t done, std::uint64_t total)> progress;
};

}  // namespace distkv::migrate

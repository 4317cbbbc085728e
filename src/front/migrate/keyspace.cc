#include "migrate/keyspace.h"

#include "admin/api/cluster.h"
#include "admin/api/keyspaces.h"

namespace distkv::migrate {

Task<Result<std::optional<Keyspace::Settings>>> Keyspace::settings() const {
    const auto list = CO_TRY(co_await calls_.ask(admin::kListKeyspaces, {.rpo = false}));
    for (const admin::KeyspaceInfo& each : list.keyspaces) {
        if (each.name == name_ && each.state != "dropping") {
            co_return Settings{
                each.policy.text("access"),
                model::mode_named(each.mode.value_or("")).value_or(model::Mode::kPrimary),
                each.policy.text("maxmemory") != "0" &&
                    each.policy.text("maxmemory-policy") != "noeviction"};
        }
    }
    co_return std::nullopt;
}

Task<Result<std::vector<Keyspace::Child>>> Keyspace::children() const {
    const auto list = CO_TRY(co_await calls_.ask(admin::kListKeyspaces, {.rpo = false}));
    std::vector<Child> found;
    for (const admin::KeyspaceInfo& each : list.keyspaces) {
        if (each.state == "active" && !each.policy.text("prefix").empty() &&
            each.policy.text("parent") == name_) {
            found.push_back({each.name, each.policy.text("allow")});
            std::erase(found.back().allow, ' ');
        }
    }
    co_return found;
}

Task<Result<Hlc>> Keyspace::read(const Words& keys, const Sink& sink) const {
    service::CopyPage page;
    for (std::span<const Bytes> left = keys; !left.empty();) {
        const auto asked = left.first(std::min(left.size(), service::kNamedKeysMax));
        const service::NamedKeys named{{asked.begin(), asked.end()}, page.cursor};
        page = CO_TRY(co_await copies_.read(named));
        if (page.changes.empty() || page.changes.size() > asked.size()) {
            co_return fail(Errc::kCorrupt, "the node answers with other keys than were named");
        }
        for (const model::Change& change : page.changes) {
            CO_TRY(sink(change));
        }
        left = left.subspan(page.changes.size() - (page.cursor.empty() ? 0 : 1));
    }
    co_return page.now;
}

Task<Result<std::optional<Bytes>>> Keyspace::note(std::string name) const {
    std::optional<Bytes> text;
    const Words key{service::key_of_note(name)};
    const Sink keep = [&text](const model::Change& change) {
        text = change.value;
        return Result<void>();
    };
    static_cast<void>(CO_TRY(co_await read(key, keep)));
    co_return text;
}

// The HTTP API cannot load functions, so this connects to a node's port for RESP.
Task<Result<void>> Keyspace::add_libraries(const Words& codes) const {
    if (codes.empty()) {
        co_return Result<void>();
    }
    const auto cluster = CO_TRY(co_await calls_.ask(admin::kClusterStatus, {}));
    const auto found = std::ranges::find_if(
        cluster.nodes, [](const admin::NodeInfo& node) { return node.up && !node.resp.empty(); });
    if (found == cluster.nodes.end()) {
        co_return fail(Errc::kInvalid, "functions need a node with a port for RESP");
    }
    Server server = node_;
    const bool has_tls = node_.endpoint.starts_with(admin::kTlsScheme);
    server.endpoint = std::string(has_tls ? admin::kTlsScheme : "") + found->resp;
    Link link = CO_TRY(co_await Link::open(world(), std::move(server)));
    const Words known = CO_TRY(co_await link.ask({"FUNCTION", "LIST", "WITHCODE"}));
    for (const Bytes& code : codes) {
        if (std::ranges::find(known, code) != known.end()) {
            continue;
        }
        if (const Result<Words> said = co_await link.ask({"FUNCTION", "LOAD", code}); !said) {
            co_return fail(said.error().code,
                           "a library of functions cannot be loaded: " + said.error().detail);
        }
    }
    co_return Result<void>();
}

}  // namespace distkv::migrate

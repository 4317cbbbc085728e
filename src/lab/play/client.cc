#include "play/client.h"

namespace distkv::play {

using wire::RespValue;

namespace {

constexpr Duration kConnectsWithin = 2s;

}  // namespace

Words words_of(std::string_view line) {
    Words words;
    for (const auto word : std::views::split(line, ' ')) {
        words.emplace_back(word.begin(), word.end());
    }
    return words;
}

std::int64_t number_in(const RespValue& value) {
    return base::to_number<std::int64_t>(value.text).value_or(value.integer);
}

Task<Reply> Client::enter(const Server& server) {
    Stage& stage = director_.stage;
    CO_TRY(co_await link_.connect(stage.resp_endpoint(server), kConnectsWithin));
    if (Words login = stage.login_command(); !login.empty()) {
        CO_TRY(co_await link_.ask(std::move(login), kPatience));
    }
    Words select{"SELECT", stage.name_of(keyspace_)};
    co_return co_await link_.ask(std::move(select), kPatience);
}

Task<Result<void>> Client::connect() {
    std::vector<Server> servers = director_.stage.servers();
    base::Rng& rng = director_.world.rng();
    std::ranges::rotate(servers, servers.begin() + rng.between(0, std::ssize(servers) - 1));
    const auto others = std::ranges::partition(
        servers, [this](const Server& server) { return server.region == region_; });
    servers.erase(roams ? others.end() : others.begin(), others.end());
    std::string problem;
    for (const Server& server : servers) {
        const Reply selected = co_await enter(server);
        if (selected) {
            session_ = director_.new_session();
            co_return Result<void>();
        }
        problem = selected.error().detail;
        link_.hang_up();
    }
    co_return fail(Errc::kRetry, problem);
}

Task<std::vector<Reply>> Client::ask_all(std::vector<Words> requests, Duration patience) {
    if (!link_.is_connected()) {
        if (const auto connected = co_await connect(); !connected) {
            co_return std::vector<Reply>(requests.size(), std::unexpected(connected.error()));
        }
    }
    co_return co_await link_.ask_all(std::move(requests), patience);
}

Task<Reply> Client::ask(std::string line, Duration patience) {
    co_return std::move((co_await ask_all({words_of(line)}, patience)).front());
}

Task<Result<Certified>> Client::read(std::string level, std::string key, Duration patience) {
    const Duration began = director_.now();
    const RespValue reply =
        CO_TRY(co_await ask(fmt::format("WITH {} CERTIFICATE GET {}", level, key), patience));
    CO_TRY(holds_if(reply.items.size() == 2, "no certificate in " + to_string(reply)));
    CO_TRY(holds_if(reply.items[0].kind != RespValue::Kind::kError, reply.items[0].text));
    const auto said = [&map = reply.items[1].items](std::string_view name) {
        const auto found = std::ranges::find(map, name, &RespValue::text);
        return map.end() - found < 2 ? "" : found[1].text;
    };
    co_return Certified{.value = reply.items[0].text,
                        .level = said("level"),
                        .region = said("region"),
                        .node = said("node"),
                        .took = director_.now() - began};
}

Task<Result<void>> until_all_agree(Director& director, std::string keyspace, std::string line,
                                   std::function<bool(const RespValue&)> fits) {
    co_return co_await director.until([&]() -> Task<Result<void>> {
        std::optional<RespValue> first;
        for (const std::string& region : director.regions) {
            Client client(director, region, keyspace);
            const RespValue value = CO_TRY(co_await client.ask("WITH eventual " + line));
            first = first.value_or(value);
            CO_TRY(holds_if(value == *first && fits(value),
                            fmt::format("{} answers {} to {}", region, value, line)));
        }
        co_return Result<void>();
    });
}

}  // namespace distkv::play

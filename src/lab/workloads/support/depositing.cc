#include "workloads/support/depositing.h"

#include "admin/keyspaces/new_keyspace.h"

namespace distkv::workloads {

namespace {

// A pin, a prefix and the mode may each refuse a write.
Outcome outcome_of_deposit(const Result<wire::RespValue>& reply) {
    return !reply && outcome_of(reply) == Outcome::kAnswered ? Outcome::kRefused
                                                             : outcome_of(reply);
}

}  // namespace

Result<directory::CreateKeyspace> plan_keyspace(const Testbed& bed, node::Running& running,
                                                std::string name, std::size_t home) {
    const directory::State& state = running.directory.state();
    admin::NewKeyspace wanted{
        .name = std::move(name), .partitions = 2, .replication = bed.layout.replicas};
    const auto& regions = bed.run.regions;
    for (std::size_t i = 0; i < regions.size(); ++i) {
        wanted.regions.push_back(
            state.region_named(regions[(home + i) % regions.size()]).value_or(model::RegionId{}));
    }
    return admin::planned(std::move(wanted), running.clock, state, running.probes);
}

void Depositing::start_on_server(world::Scope& tasks, node::Running& running) {
    tasks.spawn("tend", tend(running));
}

void Depositing::start_on_client(world::Scope& tasks, World& world) {
    tasks.spawn("deposit", deposit(world));
    tasks.spawn("read_back", read_back(world));
}

Task<void> Depositing::tend(node::Running& running) {
    for (;; co_await running.world.sleep_for(200ms + up_to(running.world.rng(), 2s))) {
        if (running.directory.leads_in_term() == 0 || bed_.joined.size() < run_.nodes) {
            continue;
        }
        const directory::State& state = running.directory.state();
        id_ = id_ ? id_ : state.keyspace_named(keyspace_);
        if (const directory::Keyspace* const found = id_ ? state.find(*id_) : nullptr) {
            keyspace_ = found->name;
            co_await operate(running, *id_);
        } else if (auto command = plan_keyspace(bed_, running, keyspace_, 0);
                   command && !id_ && !is_late()) {
            // Two leaders may each get here. With one stamp, the later request is a retry of the
            // earlier one, and makes no second keyspace even if the first has been renamed.
            created_ = created_.value_or(command->created);
            command->created = *created_;
            shape(command->policy);
            co_await submit(running, *std::move(command), 3s);
        }
    }
}

Task<void> Depositing::deposit(World& world) {
    RespClient client(world);
    for (; !bed_.is_quiet(); co_await pause(world, 800ms)) {
        if (stays_empty_) {
            continue;
        }
        if (!client.is_connected() || world.rng().below(4) == 0) {
            client.hang_up();
            const std::vector<Words> select{{"SELECT", keyspace_}};
            if (!co_await connect(client, world.rng().next(), select)) {
                continue;
            }
        }
        const bool is_pair = world.rng().below(3) == 0;
        Words names;
        std::vector<Words> requests;
        while (names.size() < (is_pair ? 2U : 1U)) {
            names.push_back(fmt::format("{}{}", prefix(), keys_.size()));
            keys_[names.back()] = Outcome::kUnknown;
            requests.push_back({"SET", names.back(), names.back()});
            if (run_.lifetimes && world.rng().below(2) == 0) {
                const bool is_brief = world.rng().below(2) == 0 && !is_late() && !is_a_wall_ahead();
                requests.back().insert(requests.back().end(), {"EX", is_brief ? "2" : "90000"});
                if (is_brief) {
                    brief_.insert(names.back());
                }
            }
        }
        if (is_pair) {
            requests.insert(requests.begin(), {"MULTI"});
            requests.push_back({"EXEC"});
        }
        const Outcome outcome =
            outcome_of_deposit((co_await ask(client, std::move(requests))).back());
        for (const std::string& name : names) {
            keys_[name] = outcome;
            // A wall may have jumped ahead while the request waited. The key may then last or not.
            if (outcome != Outcome::kRefused && is_a_wall_ahead() && brief_.erase(name) > 0) {
                keys_[name] = Outcome::kUnknown;
            }
        }
    }
}

Task<void> Depositing::read_back(World& world) {
    co_await until_settled(world);
    for (RespClient client(world); !keys_.empty(); co_await pause(world, 300ms)) {
        Words read{"WITH", "strong", "MGET"};
        std::ranges::copy(std::views::keys(keys_), std::back_inserter(read));
        std::vector<Words> requests{{"SELECT", keyspace_}, std::move(read)};
        client.hang_up();
        if (!co_await connect(client, world.rng().next())) {
            continue;
        }
        const Replies replies = co_await ask(client, std::move(requests));
        if (!replies.front() || !replies.back()) {
            continue;
        }
        auto value = replies.back()->items.begin();
        for (const auto& [key, outcome] : keys_) {
            const bool is_there = (value++)->text == key;
            const bool is_gone = outcome == Outcome::kRefused || brief_.contains(key);
            if (is_there && is_gone) {
                violate(key + " was refused or has expired, and is there");
            } else if (!is_there && !is_gone && outcome == Outcome::kAnswered && !may_have_lost()) {
                violate(key + " was acknowledged, and is lost");
            }
            count("deposits found", is_there ? 1 : 0);
        }
        is_read_back_ = true;
        break;
    }
}

void Depositing::check_at_end(bool all_healed) {
    if (all_healed && !keys_.empty() && !is_read_back_) {
        violate(fmt::format("keyspace {} answers no strong read at the end", keyspace_));
    }
}

}  // namespace distkv::workloads

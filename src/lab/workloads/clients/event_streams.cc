// Clients race to append to a few event streams, and fold them. After an unknown outcome a client
// reads the version again, and appends the same events anew. In every second run they also archive
// old events and recall them. At the end the streams are recalled and read. The checks are:
//
//  - Versions have no gaps. No event is there twice, and none of an append that was refused.
//  - Each acknowledged append is there, whole, and at a version that its client has expected.
//  - A repeat gets the same answer.
//  - Each state is exactly the fold of the events up to its version. It has all that was
//    acknowledged before it was asked for, or, with AT, all up to that moment and no more.

#include "commands/streams/archive.h"
#include "time/hlc.h"
#include "workloads/support/replayed.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::size_t kEventStreams = 2;

// The sum needs all its digits.
constexpr const char* kSevenths =
    "#!lua name=sevenths\n"
    "redis.register_function('sevenths', function(sum, event) "
    "return (sum or 0) + tonumber(event.data) / 7 end)";

class EventStreams final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("event_appender", append_and_fold(world));
        tasks.spawn("event_reader", read_at_end(world));
        if (run_.seed % 2 == 1) {
            tasks.spawn("event_archiver", archive_and_recall(world));
        }
    }

private:
    // Its events have the ids "<its number> 0", "<its number> 1", and so on.
    struct Append {
        std::size_t stream = 0;
        std::int64_t events = 0;
        std::set<std::int64_t> expected = {};  // By its attempts.
        Outcome outcome = Outcome::kUnknown;
        std::int64_t version = 0;  // If it was answered.
    };
    struct SeenState {
        std::int64_t version = 0;
        std::string text;
        std::int64_t version_min = 0;
        std::optional<Hlc> until;
    };
    struct StoredEvent {
        std::string id;
        std::string data;
        Hlc at;
    };
    struct Stream {
        std::int64_t acknowledged = 0;
        std::vector<SeenState> states;
        std::optional<std::vector<StoredEvent>> at_end;
    };

    static std::string key_of(std::size_t stream) { return key_on(stream, "events"); }
    static std::string data_of(std::size_t append, std::int64_t event) {
        return std::to_string((1000 * append) + static_cast<std::size_t>(event));
    }

    Task<void> append_and_fold(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await rest(world, 600ms)) {
            if (!co_await stay_connected(world, client, "strong")) {
                continue;
            }
            const std::size_t stream = rng.below(kEventStreams);
            const Hlc earlier = Hlc::at(world.wall_now() - up_to(rng, 20s));
            const auto until = rng.below(3) == 0 ? std::optional(earlier) : std::nullopt;
            co_await fold(client, stream, until);
            const std::size_t number = appends_.size();
            appends_.push_back(
                {.stream = stream, .events = rng.between(1, rng.below(8) == 0 ? 500 : 3)});
            while (appends_[number].outcome == Outcome::kUnknown && !bed_.is_quiet()) {
                co_await attempt(world, client, number);
            }
            if (appends_[number].outcome == Outcome::kAnswered && rng.below(6) == 0) {
                co_await attempt(world, client, number);
            }
        }
    }

    Task<void> attempt(World& world, RespClient& client, std::size_t number) {
        const std::size_t stream = appends_[number].stream;
        const std::vector<Words> read{{"EREAD", key_of(stream), "1", "COUNT", "0"}};
        co_await pause(world, 200ms);
        if (!co_await stay_connected(world, client, "strong")) {
            co_return;
        }
        const auto now = co_await ask_last(client, read);
        if (!now) {
            co_return;
        }
        co_await pause(world, 200ms);  // Others get ahead.
        const std::int64_t expected = now->items.at(3).integer;
        std::vector<Words> request{{"EAPPEND", key_of(stream), std::to_string(expected)}};
        for (std::int64_t i = 0; i < appends_[number].events; ++i) {
            request[0].insert(request[0].end(),
                              {fmt::format("{} {}", number, i), "added", data_of(number, i)});
        }
        count("appends repeated", appends_[number].expected.empty() ? 0 : 1);
        appends_[number].expected.insert(expected);
        const auto reply = (co_await ask(client, std::move(request))).back();
        take_reply(appends_[number], reply);
    }

    // WRONGVERSION settles all attempts: none has happened, and each expects a stale version.
    void take_reply(Append& append, const Result<RespValue>& reply) {
        if (outcome_of(reply) != Outcome::kAnswered) {
            return;
        }
        if (append.outcome == Outcome::kAnswered) {
            if (!reply || reply->integer != append.version) {
                violate(fmt::format("a repeat of the append up to version {} got another answer",
                                    append.version));
            }
        } else if (reply) {
            append.outcome = Outcome::kAnswered;
            append.version = reply->integer;
            std::int64_t& acknowledged = streams_[append.stream].acknowledged;
            acknowledged = std::max(acknowledged, append.version);
        } else if (reply.error().detail.starts_with("WRONGVERSION")) {
            append.outcome = Outcome::kRefused;
            count("appends that lost a race");
        } else {
            violate("EAPPEND answered " + reply.error().detail);
        }
    }

    Task<void> fold(RespClient& client, std::size_t stream, std::optional<Hlc> until) {
        SeenState seen{.version_min = streams_[stream].acknowledged, .until = until};
        std::vector<Words> request{{"ESTATE", key_of(stream), "sevenths"}};
        if (until) {
            request[0].insert(request[0].end(), {"AT", to_string(*until)});
        }
        const auto reply = (co_await ask(client, std::move(request))).back();
        if (reply) {
            seen.version = reply->items.at(1).integer;
            seen.text = reply->items.at(3).text;
            streams_[stream].states.push_back(std::move(seen));
        } else if (reply.error().detail.contains("there is no reducer")) {
            const std::vector<Words> load{{"FUNCTION", "LOAD", "REPLACE", kSevenths}};
            static_cast<void>(co_await ask(client, load));
        } else if (outcome_of(reply) == Outcome::kAnswered &&
                   !reply.error().detail.starts_with("ARCHIVED")) {
            violate("ESTATE answered " + reply.error().detail);
        }
    }

    // Clients race in this too, so the stream refuses many of their moves.
    Task<void> archive_and_recall(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await pause(world, 10s)) {
            const std::size_t stream = rng.below(kEventStreams);
            if (!co_await stay_connected(world, client, "strong")) {
                continue;
            }
            if (is_healed() || rng.below(2) == 0) {
                co_await recall(client, stream);
            } else {
                co_await archive(client, stream, rng.between(0, streams_[stream].acknowledged));
            }
        }
    }

    Task<void> archive(RespClient& client, std::size_t stream, std::int64_t until) {
        std::vector<Words> request{{"EPACK", key_of(stream), std::to_string(until), "FORCE"}};
        const RespValue offer = (co_await ask(client, request)).back().value_or(RespValue());
        const std::string& bytes = member_of(offer, "pack").text;
        if (const auto pack = commands::decode_pack(bytes)) {
            const std::string name = commands::name_of_pack(bytes);
            packs_[name] = bytes;
            request[0] = {"EARCHIVE", key_of(stream), std::to_string(pack->last), name, "FORCE"};
            count("packs archived", (co_await ask(client, request)).back() ? 1 : 0);
        }
    }

    // Returns whether the stream has all its events.
    Task<bool> recall(RespClient& client, std::size_t stream) {
        const std::vector<Words> look{{"EPACK", key_of(stream), "0"}};
        while (client.is_connected()) {
            const auto offer = (co_await ask(client, look)).back();
            if (!offer || member_of(*offer, "archived").integer == 0) {
                co_return offer || offer.error().detail.starts_with("NOTFOUND");
            }
            const auto pack = packs_.find(member_of(*offer, "name").text);
            if (pack == packs_.end()) {
                violate("a stream has given its events to a pack that does not exist");
                break;
            }
            const std::vector<Words> request{{"ERECALL", key_of(stream), pack->second}};
            count("packs recalled", (co_await ask(client, request)).back() ? 1 : 0);
        }
        co_return false;
    }

    Task<void> read_at_end(World& world) {
        co_await until_settled(world);
        RespClient client(world);
        for (std::size_t i = 0; i < kEventStreams; ++i) {
            // A server may be a spare that has never joined.
            for (; !streams_[i].at_end; co_await pause(world, 100ms)) {
                if (!co_await stay_connected(world, client, "strong") ||
                    !co_await recall(client, i)) {
                    continue;
                }
                const std::vector<Words> request{{"XRANGE", key_of(i), "-", "+"}};
                if (const auto reply = co_await ask_last(client, request)) {
                    streams_[i].at_end = events_in(*reply);
                }
            }
        }
    }

    std::vector<StoredEvent> events_in(const RespValue& entries) {
        std::vector<StoredEvent> events;
        for (const RespValue& entry : entries.items) {
            const std::vector<RespValue>& fields = entry.items.at(1).items;
            events.push_back(
                {fields.at(1).text, fields.at(5).text, time::parse_hlc(fields.at(7).text).value()});
            if (entry.items[0].text != fmt::format("{}-0", events.size())) {
                violate("an event stream has a gap before " + entry.items[0].text);
            }
        }
        return events;
    }

    void check_appends(std::size_t stream, const std::vector<StoredEvent>& events) {
        std::map<std::string, std::int64_t> versions;
        for (std::int64_t version = 0; const StoredEvent& event : events) {
            if (!versions.emplace(event.id, ++version).second) {
                violate(fmt::format("the event '{}' is in its stream twice", event.id));
            }
        }
        for (std::size_t number = 0; number < appends_.size(); ++number) {
            const Append& append = appends_[number];
            const auto first = versions.find(fmt::format("{} 0", number));
            if (first == versions.end()) {
                if (append.stream == stream && append.outcome == Outcome::kAnswered) {
                    violate(fmt::format("the acknowledged append {} is missing", number));
                }
                continue;
            }
            const std::int64_t before = first->second - 1;
            bool is_whole = before + append.events <= std::ssize(events);
            for (std::int64_t i = 0; is_whole && i < append.events; ++i) {
                is_whole = events[before + i].data == data_of(number, i);
            }
            if (append.outcome == Outcome::kRefused) {
                violate(fmt::format("the refused append {} is in its stream", number));
            } else if (!is_whole || !append.expected.contains(before) ||
                       (append.outcome == Outcome::kAnswered &&
                        append.version != before + append.events)) {
                violate(fmt::format("append {} is torn, or not at its version", number));
            }
            count("appends checked");
        }
    }

    void check_states(const Stream& stream, const std::vector<StoredEvent>& events) {
        std::vector<double> sums{0};
        for (const StoredEvent& event : events) {
            sums.push_back(sums.back() + (std::stod(event.data) / 7));
        }
        for (const SeenState& seen : stream.states) {
            const std::int64_t due =
                std::ranges::count_if(events, [&seen](const StoredEvent& event) {
                    return !seen.until || event.at <= seen.until->end_of_micro();
                });
            if (seen.version > due || seen.version < std::min(due, seen.version_min)) {
                violate(fmt::format("a state is at version {}, not from {} to {}", seen.version,
                                    std::min(due, seen.version_min), due));
            } else if (seen.version == 0 ? !seen.text.empty()
                                         : std::stod(seen.text) != sums[seen.version]) {
                violate(fmt::format("the state at version {} is {}, but the fold is {}",
                                    seen.version, seen.text, sums[seen.version]));
            }
            count(seen.version > 1000 ? "states checked beyond a saved one" : "states checked");
        }
    }

    void check_at_end(bool all_healed) override {
        for (std::size_t i = 0; i < kEventStreams; ++i) {
            if (const auto& events = streams_[i].at_end) {
                check_appends(i, *events);
                check_states(streams_[i], *events);
            } else if (all_healed) {
                violate("an event stream could not be read");
            }
        }
    }

    std::vector<Append> appends_;
    std::array<Stream, kEventStreams> streams_;
    std::map<std::string, std::string> packs_;  // By their names.
};

}  // namespace

std::unique_ptr<Workload> make_event_streams(Testbed& bed) {
    return std::make_unique<EventStreams>(bed);
}

}  // namespace distkv::workloads

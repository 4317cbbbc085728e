// examples/chat: members write to two conversations, and send some messages twice. A device reads
// from the nearest copy, is offline for half of the time, and keeps its inbox through a crash.
// Another one is offline until the faults have ended.
//
// - All answers and inboxes agree on one number for each message, and one message for each number.
// - A message comes after all that its author had written or read.
// - A strong read brings every device all that was acknowledged before.

#include "workloads/support/example.h"

namespace distkv::workloads {

namespace {

constexpr std::size_t kConversations = 2;
constexpr std::uint64_t kMembersPerMachine = 2;
constexpr std::size_t kMessagesPerPage = 20;

class Chat final : public AuditedExample {
public:
    explicit Chat(Testbed& bed) : AuditedExample(bed, "chat") {}

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kMembersPerMachine; ++i) {
            tasks.spawn("member", be_member(world, fmt::format("member-{}-{}", world.node(), i)));
        }
        tasks.spawn("latecomer", keep_auditing(world));
    }

private:
    using Inboxes = std::array<std::vector<Event>, kConversations>;
    struct Conversation {
        std::map<std::string, std::int64_t> numbers;  // Of each message that was sent; 0: unknown.
        std::map<std::int64_t, std::string> messages;
        std::int64_t acknowledged = 0;  // The highest number.
    };

    static std::string name_of(std::size_t topic) { return key_on(topic, "conversation"); }

    Task<void> be_member(World& world, std::string name) {
        Caller member{.world = world, .level = "default"};
        Inboxes& inboxes = devices_[name];
        std::array<std::int64_t, kConversations> written{};
        for (std::uint64_t step = 0;; ++step) {
            co_await rest(world, 800ms);
            const std::size_t topic = world.rng().below(kConversations);
            if (step % 10 < 5) {
                co_await sync(member, topic, inboxes[topic]);
            }
            Conversation& conversation = conversations_[topic];
            const std::string id = fmt::format("message-{}", conversation.numbers.size());
            conversation.numbers[id] = 0;
            const Words send{"EAPPEND", name_of(topic), "ANY", id, name, "text of " + id};
            const std::int64_t number = (co_await insist(member, send)).integer;
            place(topic, id, number);
            if (number <= std::max<std::int64_t>(written[topic], std::ssize(inboxes[topic]))) {
                breaks(id + " comes before something that its author had written or read");
            }
            written[topic] = number;
            conversation.acknowledged = std::max(conversation.acknowledged, number);
            if (step % 3 == 0) {
                place(topic, id, (co_await insist(member, send)).integer);
            }
            count("chat messages checked");
        }
    }

    Task<void> sync(Caller& caller, std::size_t topic, std::vector<Event>& inbox) {
        co_await read_on(caller, name_of(topic), inbox, kMessagesPerPage);
        for (std::int64_t number = 0; const Event& message : inbox) {
            place(topic, message.id, ++number);
            if (message.data != "text of " + message.id) {
                breaks(fmt::format("{} has the text '{}'", message.id, message.data));
            }
        }
    }

    void place(std::size_t topic, const std::string& id, std::int64_t number) {
        Conversation& conversation = conversations_[topic];
        const auto sent = conversation.numbers.find(id);
        const std::string& first = conversation.messages.emplace(number, id).first->second;
        if (sent == conversation.numbers.end()) {
            breaks(id + " was never sent");
        } else if (sent->second != 0 && sent->second != number) {
            breaks(fmt::format("{} is there twice, as {} and {}", id, sent->second, number));
        } else if (first != id) {
            breaks(fmt::format("number {} is both {} and {}", number, first, id));
        } else {
            sent->second = number;
        }
    }

    // Members may still be reading, so the last audit goes on from copies of their inboxes.
    Task<void> audit(Caller& auditor) override {
        if (!is_healed()) {
            co_return;
        }
        co_await catch_up(auditor, devices_[fmt::format("late-{}", auditor.world.node())]);
        for (std::uint64_t i = 0; bed_.is_quiet() && i < kMembersPerMachine; ++i) {
            Inboxes copy = devices_[fmt::format("member-{}-{}", auditor.world.node(), i)];
            co_await catch_up(auditor, copy);
        }
    }

    Task<void> catch_up(Caller& auditor, Inboxes& inboxes) {
        for (std::size_t topic = 0; topic < kConversations; ++topic) {
            const std::int64_t due = conversations_[topic].acknowledged;
            co_await sync(auditor, topic, inboxes[topic]);
            if (std::ssize(inboxes[topic]) < due) {
                breaks(fmt::format("a device gets {} of {} messages", inboxes[topic].size(), due));
            }
            count("inboxes checked");
        }
    }

    std::array<Conversation, kConversations> conversations_;
    std::map<std::string, Inboxes> devices_;
};

}  // namespace

std::unique_ptr<Workload> make_chat(Testbed& bed) {
    return std::make_unique<Chat>(bed);
}

}  // namespace distkv::workloads

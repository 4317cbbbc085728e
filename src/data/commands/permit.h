// What each command needs, and whether a user's rights (access/rights.h) allow it in one keyspace.
// Keys and channels are judged as Redis 7 judges them; docs/guide/users.md lists the differences.
#pragma once

#include "access/rights.h"
#include "commands/table.h"

namespace distkv::commands {

struct Denial {
    enum class Reason : std::uint8_t { kCommand, kKey, kChannel, kKeyspace };
    Reason reason = Reason::kCommand;
    std::string object;  // The command, key, channel or keyspace; "*" if it needs all of them.

    [[nodiscard]] ByteView reason_name() const;
    // "has no permissions to run the 'get' command"
    [[nodiscard]] std::string text() const;
};

// The columns of a row that rights depend on.
struct CommandFacts {
    ByteView name;
    unsigned flags;
    const KeyWords& keys;
    ByteView group;
};

template <class How>
CommandFacts facts_of(const Row<How>& row) {
    return {row.name, row.flags, row.keys, row.group};
}

access::Categories categories_of(const CommandFacts& command);

// Whether a command that finds keys by itself, such as SCAN or FEED, may show this one. As with a
// key that a command names, one grant must allow both the command and the key.
bool may_show(const access::Rights& rights, const CommandFacts& command, ByteView keyspace,
              ByteView key);

// The rights of one user in one keyspace. It caches its verdicts by the index of a command's row,
// so all calls on one Permit must pass the same table.
class Permit {
public:
    Permit() = default;  // Allows everything.
    // `own_keyspace` is that of the user, if it has one. FLUSHALL then empties only that.
    Permit(const access::Rights& rights, ByteView keyspace, ByteView own_keyspace = {});

    [[nodiscard]] bool is_unlimited() const { return is_unlimited_; }

    // The words have the row's arity.
    template <class Each>
    std::optional<Denial> check(const Table<Each>& table, const Each& row,
                                wire::RespArguments words) {
        const auto index = static_cast<std::size_t>(&row - table.all().data());
        return allows_at_once(index, words) ? std::nullopt : judge(index, facts_of(row), words);
    }

    // The fast path of check(), for the row with that index. False means only that the full check
    // is needed.
    [[nodiscard]] bool allows_at_once(std::size_t index, wire::RespArguments words) const {
        if (is_unlimited_) {
            return true;
        }
        if (index >= rulings_.size() || words.size() > rulings_[index].plain_words_max) {
            return false;
        }
        const Ruling& ruling = rulings_[index];
        return rights_[ruling.plain_grant].allows_key(words[1], ruling.first_use);
    }

    // Returns what a script takes along to its partition (model::Call::rights), and reads it there.
    [[nodiscard]] const std::string& for_scripts();
    static Permit of_script(ByteView rights);

private:
    // The cached result of applying the user's rules to one row.
    struct Ruling {
        bool is_known = false;
        // For the fast path: if the command has at most `plain_words_max` words, it needs only the
        // key in its second word. `plain_grant` is the first grant that allows the command.
        std::uint8_t plain_grant = 0;
        std::uint8_t plain_words_max = 0;
        access::KeyUse first_use = access::KeyUse::kLook;
        access::KeyUse other_use = access::KeyUse::kLook;
        std::uint16_t grants = 0;  // A bit for each grant that allows the command here.
    };
    static_assert(access::kGrantsMax <= 16);

    // Returns the keyspace that a grant must cover for this command: "*" for all, "" for none.
    [[nodiscard]] ByteView reach_of(const CommandFacts& command) const;
    [[nodiscard]] Ruling rule_on(const CommandFacts& command) const;
    std::optional<Denial> judge(std::size_t index, const CommandFacts& command,
                                wire::RespArguments words);

    bool is_unlimited_ = true;
    access::Rights rights_;
    std::string keyspace_;
    std::string own_keyspace_;
    std::vector<Ruling> rulings_;  // By the index of the row.
    std::string for_scripts_;
};

}  // namespace distkv::commands

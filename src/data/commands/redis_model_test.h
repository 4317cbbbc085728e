// A model of Redis: a key has a text and an expiry, and commands work directly on them.
#pragma once

#include "model/op.h"

namespace distkv::commands {

// A key's state. A collection has no contents, because these commands only refuse or delete it.
struct Plain {
    bool collection = false;
    std::string text;
    std::optional<std::int64_t> expires_ms;

    bool operator==(const Plain&) const = default;
};

class RedisKey {
public:
    // Returns what a client sees at that moment.
    [[nodiscard]] std::optional<Plain> seen(std::int64_t now_ms) const;

    // Returns the answer as one line, like text_of() in key_test.h.
    std::string run(const model::Action& action, std::int64_t now_ms);

    void become_collection(std::int64_t now_ms);

private:
    class Run;
    std::optional<Plain> key_;
};

}  // namespace distkv::commands

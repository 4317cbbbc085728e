// Runs commands, as a person would type them, on one partition in memory.
#pragma once

#include "commands/source.h"
#include "time/hlc.h"
#include "wire/resp/resp_reply.h"

namespace distkv::commands {

class Client {
public:
    using Words = std::vector<std::string>;

    bool is_large = false;  // Its requests are evaluated as large ones.
    std::optional<std::uint64_t> feature_level;

    // Returns the reply as one line.
    std::string ask(std::string line) { return to_string(value(std::move(line))); }
    std::string ask_in_words(const Words& words) { return to_string(run({words}).front()); }
    wire::RespValue value(std::string line);
    // Runs the commands as one request, as EXEC does. Each request takes a millisecond.
    std::vector<wire::RespValue> run(const std::vector<Words>& commands);
    // For the commands of nodes, whose replies are not RESP.
    Bytes raw(const Words& words) {
        wait(std::chrono::milliseconds(1));
        return evaluate({words}).value();
    }
    void wait(Duration span) { now_ = now_.ahead_by(span); }
    [[nodiscard]] const crdt::KeyState& stored(const Bytes& key) const { return keys_.at(key); }
    // Counts the versions that a store would still have after trimming.
    [[nodiscard]] std::size_t rows() const { return rows_.size(); }
    // The change sets of all requests so far, as entries have them.
    [[nodiscard]] const Bytes& logged() const { return logged_; }

private:
    Result<Bytes> evaluate(const std::vector<Words>& commands);

    std::map<Bytes, crdt::KeyState> keys_;
    std::set<Bytes> rows_;
    Bytes logged_;
    model::VersionVector seen_;
    Hlc now_ = Hlc::at(WallTime(std::chrono::seconds(1'800'000'000)));
};

// Sends each line, and checks its reply.
using Dialogue = std::vector<std::pair<std::string, std::string>>;
void speak(Client& client, const Dialogue& dialogue);
void expect_dialogue(const Dialogue& dialogue);

}  // namespace distkv::commands

#include "commands/dialogue_test.h"

#include <gtest/gtest.h>

#include "commands/workspace.h"
#include "storage/version_key.h"
#include "wire/resp/resp_request.h"

namespace distkv::commands {

Result<Bytes> Client::evaluate(const std::vector<Words>& commands) {
    WholeKeys source([this](ByteView key) { return &keys_[Bytes(key)]; });
    Workspace workspace(source);
    workspace.begin(now_, {now_, {model::RegionId{1}, 1}}, seen_);
    workspace.set_feature_level(feature_level.value_or(model::kFeatureLevelKnown));
    if (is_large) {
        workspace.set_large();
    }
    Bytes replies;
    wire::RespWriter out(replies);
    for (const Words& command : commands) {
        const std::vector<ByteView> words(command.begin(), command.end());
        const Command& row = *row_for(words);
        Plan plan{.say = say::encoded};
        if (const auto* const make = std::get_if<MakePlan>(&row.how)) {
            TRY((*make)(words, plan));
        } else {
            plan.ops.push_back(call_of(words, row.flags, row.keys, wire::RespVersion::k2));
        }
        std::vector<model::OpReply> answers;
        for (const model::Op& op : plan.ops) {
            answers.push_back(TRY(workspace.run(op)));
        }
        plan.say({.of = answers, .at = now_}, out);
    }
    const Written written = TRY(workspace.finish());
    logged_ += written.changes;
    now_ = workspace.writer().dot.hlc;
    const storage::ChangeSet changes = storage::decode_change_set(written.changes, {}).value();
    for (const storage::KeyChange& change : changes.keys) {
        crdt::KeyState& state = keys_[change.name.key];
        const model::KeyName name{{1}, {0}, change.name.key};  // WholeKeys sets no space.
        for (const crdt::Effect& effect : change.effects) {
            state.put(effect);
            rows_.insert(storage::version_key(name, effect.field, effect.cell.dot));
            seen_.raise(effect.cell.dot);
        }
        for (const storage::RowName& row : change.superseded) {
            rows_.erase(storage::version_key(name, row.field, row.dot));
            if (const crdt::Cell* cell = state.find(row.field); cell && cell->dot == row.dot) {
                state.erase(row.field);
            }
        }
        state.summary = change.summary.value_or(state.summary);
    }
    return replies;
}

std::vector<wire::RespValue> Client::run(const std::vector<Words>& commands) {
    wait(std::chrono::milliseconds(1));
    const Result<Bytes> replies = evaluate(commands);
    if (!replies) {
        const std::string& text = replies.error().detail;
        return {{.kind = wire::RespValue::Kind::kError,
                 .text = text.starts_with("ERR ") ? text : "ERR " + text}};
    }
    wire::RespReplyDecoder decoder;
    decoder.feed(*replies);
    std::vector<wire::RespValue> values;
    while (auto value = decoder.next().value()) {
        values.push_back(*std::move(value));
    }
    return values;
}

wire::RespValue Client::value(std::string line) {
    wire::InlineWords splitter(line);
    Words words;
    for (ByteView word; splitter.next(word) == wire::InlineWords::Found::kWord;) {
        words.emplace_back(word);
    }
    return run({words}).at(0);
}

void speak(Client& client, const Dialogue& dialogue) {
    for (const auto& [line, reply] : dialogue) {
        EXPECT_EQ(client.ask(line), reply) << line;
    }
}

void expect_dialogue(const Dialogue& dialogue) {
    Client client;
    speak(client, dialogue);
}

}  // namespace distkv::commands

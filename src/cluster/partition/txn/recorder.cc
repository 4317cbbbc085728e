#include "partition/txn/recorder.h"

#include "commands/workspace.h"

namespace distkv::partition {

using crdt::KeyState;

namespace {

// A reply takes no further cells beyond this size. The first ones may be larger.
constexpr std::size_t kFetchedBytesMax = std::size_t{4} << 20;
constexpr std::size_t kFetchedCellBytes = 64;  // Beside its element and its value.
constexpr std::uint64_t kWholeBytesOfElement = 256;

// Reads keys of the store, and puts all that it is asked for into a reply.
class Recorder final : public commands::Source {
public:
    Recorder(commands::Source& store, const WantedKeys& wanted, Fetched& fetched)
        : store_(store), wanted_(wanted), fetched_(fetched) {}

    // A trial takes the keys that it does not hold for missing.
    Result<void> core(model::KeyName& name, KeyState& into) override {
        const auto wanted = wanted_.find(name.key);
        if (wanted == wanted_.end()) {
            return {};
        }
        TRY(store_.core(name, into));
        if (FetchedKey& key = fetched_.keys[name.key]; !wanted->second.has_core && !key.core) {
            TRY(count(name.key, into));
            key.core = into;
        }
        return {};
    }

    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         KeyState& into) override {
        TRY(store_.element(name, tag, element, into));
        auto& elements = fetched_.keys[name.key].elements;
        if (ElementName named{tag, element}; !elements.contains(named)) {
            TRY(count(element, into));
            elements.emplace(std::move(named), into);
        }
        return {};
    }

    lua::Interpreter& interpreter() override { return store_.interpreter(); }
    Result<void> spend(std::uint64_t work) override { return work_.spend(work); }
    void limit_work(std::uint64_t most) { work_ = {.most = most}; }

    [[nodiscard]] bool is_full() const { return is_full_; }

private:
    Result<void> count(ByteView name, const KeyState& cells) {
        std::size_t bytes = kFetchedCellBytes + name.size();
        for (const auto& [field, cell] : cells.all()) {
            bytes += kFetchedCellBytes + field.element.size() + cell.value.size();
        }
        is_full_ = is_full_ || (bytes_ > 0 && bytes_ + bytes > kFetchedBytesMax);
        bytes_ += bytes;
        return is_full_ ? fail(Errc::kRetry, "the reply is full") : Result<void>();
    }

    commands::Source& store_;
    const WantedKeys& wanted_;
    Fetched& fetched_;
    std::size_t bytes_ = 0;
    bool is_full_ = false;
    commands::Allowance work_;
};

// What was asked for by name comes first, so each reply brings the driver further.
Result<void> record_named(const WantedKeys& all, Recorder& recorder) {
    commands::Workspace keys(recorder);
    for (const auto& [name, wanted] : all) {
        const Result<commands::OpenKey*> key = keys.open(name);
        for (auto each = wanted.elements.begin(); key && each != wanted.elements.end(); ++each) {
            static_cast<void>(keys.part(**key, each->first, each->second));
        }
        if (recorder.is_full()) {
            return {};
        }
    }
    return keys.check_unspoiled();
}

// Adds what the driver is likely to need next. Errors do not matter: it would ask again.
void record_likely(const WantedKeys& all, Recorder& recorder, Fetched& fetched) {
    // The floor may be that of an earlier fetch, and so below the cells of a key locked later.
    const Hlc above = std::max(fetched.floor, fetched.seen.newest());
    for (const auto& [name, wanted] : all) {
        if (recorder.is_full()) {
            return;
        }
        if (const auto& core = fetched.keys[name].core; core && core->summary.written.empty()) {
            continue;  // It has no elements.
        }
        commands::Workspace keys(recorder);
        keys.begin(fetched.now, {Hlc{above.word + 1}, fetched.origin}, fetched.seen);
        const bool is_whole =
            keys.load_whole(name, wanted.whole_up_to, wanted.whole_up_to * kWholeBytesOfElement)
                .value_or(false);
        fetched.keys[name].is_whole = is_whole;
        // A snapshot cannot become a large request, so it needs all that a trial finds.
        recorder.limit_work(fetched.hold == Hold() ? UINT64_MAX : commands::kWorkAtOnce);
        for (auto op = wanted.trials.begin(); !is_whole && op != wanted.trials.end(); ++op) {
            static_cast<void>(keys.run(*op));
        }
        recorder.limit_work(UINT64_MAX);
    }
}

}  // namespace

Result<void> record(const WantedKeys& wanted, commands::Source& source, Fetched& fetched) {
    fetched.keys.clear();
    Recorder recorder(source, wanted, fetched);
    TRY(record_named(wanted, recorder));
    record_likely(wanted, recorder, fetched);
    return {};
}

}  // namespace distkv::partition

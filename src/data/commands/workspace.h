// The keys of one request while it is evaluated. Parts of keys are loaded when a command first asks
// for them, each command sees what those before it did, and finish() says what changes in the
// store.
//
// Nothing here waits. If a part is not in memory, or a limit is passed, the workspace is *spoiled*:
// its owner throws it away, so nothing has happened.
#pragma once

#include "base/rng.h"
#include "commands/active/branch.h"
#include "commands/collections/node_bytes.h"
#include "commands/labels.h"
#include "commands/source.h"
#include "commands/table.h"
#include "crdt/writer.h"
#include "model/event.h"
#include "model/feature_level.h"
#include "model/mode.h"
#include "storage/change_set.h"

namespace distkv::commands {

struct Part;

// A cached pointer to a node of an index. Parts never move in memory, so repeating the last descent
// through a tree needs no lookups.
struct KnownNode {
    Part* part = nullptr;
    std::uint64_t number = 0;
    crdt::Type type = crdt::Type::kNone;
};

// The cells of one element, or of one node of an index.
struct Part {
    crdt::KeyState cells;
    // The stored versions that it supersedes.
    std::vector<std::pair<crdt::Tag, model::Dot>> replaced;
    // The decoded node, which an index changes in place. finish() encodes it if it has changed.
    std::unique_ptr<NodeBytes> node;
    KnownNode last_child;
    bool is_node_changed = false;
    bool changed = false;
    bool may_lack_strays = false;  // The store may have dead cells that `cells` lacks.
};

// Parts sort by tag and element. `head` has the tag and the first seven bytes, and so decides most
// comparisons alone.
template <class Element>
struct PartOrder {
    std::uint64_t head = 0;
    crdt::Tag tag{};
    Element element;

    template <class Other>
    std::strong_ordering operator<=>(const PartOrder<Other>& other) const {
        if (head != other.head) {
            return head <=> other.head;
        }
        return element.size() < sizeof head ? element.size() <=> other.element.size()
                                            : ByteView(element) <=> other.element;
    }
};
using OpenParts = std::map<PartOrder<Bytes>, Part, std::less<>>;

struct OpenKey {
    model::KeyName name;
    crdt::KeyState core;
    crdt::Header header;  // Decoded from the core.
    OpenParts parts;
    std::optional<OpenParts::iterator> last_part;  // The one that was asked for last.
    KnownNode root;                                // Of the index that was used last.
    crdt::Summary stored;       // The summary after the changes that were noted so far.
    bool had_elements = false;  // The source may have elements of this key.
    bool changed = false;
    // Before its last notification. Tracked only for the event class `n`.
    bool was_missing = false;
    Hlc written;  // When a client last changed it.
    // The deadline of the value that the request builds on; see check_surely_lives().
    std::uint64_t opened_expires_ms = UINT64_MAX;
    bool is_active = false;  // Other regions write it too, so its dead cells stay (active/merge.h).
    Revealed revealed = Revealed::kOnlyCells;

    // Whether it holds no value, not even an expired one.
    [[nodiscard]] bool is_gone() const;
    // When it needs the reaper: for its expiry, or at once for its debris. UINT64_MAX: never.
    [[nodiscard]] std::uint64_t reap_at_ms() const;
};

struct Written {
    Bytes changes;                         // An encoded storage::ChangeSet.
    std::vector<crdt::Summary> summaries;  // For each change with a summary, the one it replaces.
    struct Increment {
        std::size_t place = 0;  // Index into the changes.
        std::int64_t by = 0;
        std::int64_t sum = 0;
    };
    std::vector<Increment> increments;
    std::vector<model::Event> messages;
    std::optional<std::vector<Label>> labels;  // Only after make_labels().
    std::uint64_t expired = 0;  // Keys that were removed or replaced after their expiry.
};

// The kInvalid of a request whose changes do not fit in one log entry.
std::unexpected<Error> too_many_changes();

class Workspace {
public:
    // Buffers that one workspace passes to the next, to save allocations. They are emptied in
    // between, so no request can inherit data from another.
    struct Buffers {
        storage::ChangeEncoder change;  // The change that is being made.
        crdt::Effects effects;
    };
    using Spare = std::unique_ptr<Buffers>;

    // It borrows the buffers of `spare` until its end, unless another workspace has them.
    explicit Workspace(Source& source, Spare* spare = nullptr);
    ~Workspace();
    Workspace(const Workspace&) = delete;
    Workspace& operator=(const Workspace&) = delete;

    // ---- For the owner

    // Expiry is judged as of `now`. Writes are stamped from `first` upwards, which must be above
    // all of `seen`. Without `first` the workspace only reads.
    void begin(Hlc now, model::Dot first = {}, model::VersionVector seen = {});
    // For a partition of an active keyspace. Call it before any key is opened.
    void set_active(const ActiveBranch& branch) { branch_ = branch; }
    // For a request that runs in steps, and so has higher limits.
    void set_large() { spent_by_scripts_.is_large = true; }
    void set_now(Hlc now) { now_ = now; }
    // A COMMIT runs its commands as of their BEGIN. Meanwhile this is the true time, and else 0.
    [[nodiscard]] Hlc& commit_time() { return commit_time_; }
    // Says that `now` may be this far behind the true time, as on a node that cannot check its
    // clock. New lifetimes are lengthened by the lag, and a key that may already have expired can
    // only be replaced or deleted.
    void set_lag(Duration lag) { lag_ms_ = lag / std::chrono::milliseconds(1); }

    // Sets the cluster's feature level. The owner must call it if other nodes will read what is
    // written.
    void set_feature_level(std::uint64_t level) { feature_level_ = level; }

    // The letters of notify-keyspace-events. They are not copied, and must stay valid.
    void set_notified(ByteView kinds) { notified_ = kinds; }
    // The client's previous message. The next one that is published refers to it, which lets
    // subscribers keep the order of one publisher across partitions.
    [[nodiscard]] std::optional<model::MessagePlace>& previous_message() {
        return previous_message_;
    }
    // For a keyspace with a journal. Call it before anything is written.
    void make_labels() { labelling_.emplace(); }
    // These two label the keys that a merge has changed; without make_labels() they do nothing.
    //
    // label_merges() returns the keys whose labels do not fit this entry, or every key if `all` is
    // set. Before such a key changes again, the caller must label it piece by piece with
    // label_piece(), which returns where the next piece begins, or nothing after the last.
    Result<std::vector<Bytes>> label_merges(bool all = false);
    Result<Bytes> label_piece(OpenKey& key, ByteView from, std::uint64_t elements_max);

    // A client's mistake is in the reply. An error means that the workspace is spoiled.
    Result<model::OpReply> run(const model::Op& op);

    // For the random choices of the next commands. Without a seed, the time is used.
    void set_seed(std::uint64_t seed) {
        seed_ = seed;
        rng_.reset();
    }

    // Loads all elements of a collection, unless it is larger than this. Returns whether it has.
    Result<bool> load_whole(ByteView name, std::uint64_t elements_max, std::uint64_t bytes_max);

    // Whether a field of the hash has expired after `then`, and by now.
    Result<bool> has_lost_fields_since(OpenKey& key, Hlc then);

    [[nodiscard]] bool has_changes() const { return steps_ > 0; }
    [[nodiscard]] std::size_t written_bytes() const { return bytes_; }
    // Afterwards keys() are as the store will have them, and writer() has the last stamp.
    Result<Written> finish();
    [[nodiscard]] std::map<Bytes, OpenKey, std::less<>>& keys() { return keys_; }

    // ---- For commands. Elements are reached through collection.h.

    // Runs any row whose arity fits. An error leaves a part of a reply in `call.out`.
    Result<void> run(const Command& command, Invocation& call);
    // Runs an action other than a Call. An error in its answer is returned as kInvalid.
    Result<model::OpReply> act(ByteView key, const model::Action& action);

    Result<OpenKey*> open(ByteView key);
    Result<crdt::Type> type_of(ByteView key);

    // Merges effects on the core, which were made with next_writer().
    Result<void> merge(OpenKey& key, crdt::Effects effects);
    crdt::Writer next_writer();
    [[nodiscard]] crdt::Writer writer() const {
        return {.dot = dot_,
                .seen = seen_,
                .now = now_,
                .marks_lives = branch_ && branch_->marks_lives};
    }

    [[nodiscard]] bool is_large() const { return spent_by_scripts_.is_large; }
    // Commands run alike in a primary and in a global keyspace.
    [[nodiscard]] const model::ModeRules& rules() const {
        return rules_of(branch_ ? model::Mode::kActive : model::Mode::kPrimary);
    }
    [[nodiscard]] std::uint64_t feature_level() const { return feature_level_; }
    [[nodiscard]] ActiveBranch& branch() { return branch_.value(); }
    [[nodiscard]] Hlc now() const { return now_; }
    [[nodiscard]] std::uint64_t now_ms() const { return now_.micros() / 1000; }
    // Returns the lag to add to a new lifetime of that length. A lifetime that is not positive
    // means "delete now", and is not lengthened.
    [[nodiscard]] std::int64_t lag_ms_for(std::int64_t length) const {
        return length > 0 ? std::min(lag_ms_, INT64_MAX - length) : 0;
    }
    base::Rng& rng();
    [[nodiscard]] Source& source() { return source_; }
    [[nodiscard]] lua::Spent& spent_by_scripts() { return spent_by_scripts_; }

    // Notes a keyspace notification. `kind` is its letter in notify-keyspace-events.
    void notify(char kind, ByteView event, ByteView key);
    Result<void> publish(model::Event message);

    // Tells the source of work (Source::spend), which may pause here.
    Result<void> spend(std::uint64_t work) {
        Result<void> spent = source_.spend(work);
        return spent ? spent : spoil(std::move(spent).error());
    }
    // Counts elements that were walked over, and spoils the workspace if they are too many.
    Result<void> count_walked(std::uint64_t elements);
    // The same for bytes of values that were read.
    Result<void> count_read(std::size_t bytes);
    std::unexpected<Error> spoil(Error why);
    [[nodiscard]] Result<void> check_unspoiled() const;

    // ---- For collections and their indexes

    // Loads the cells of one element. With `is_new` the caller promises that the store has none
    // that matter, which saves the read.
    Result<Part*> part(OpenKey& key, crdt::Tag tag, ByteView element, bool is_new = false);
    Result<void> write(OpenKey& key, Part& part, crdt::Effect&& effect);
    // Returns an empty list for the effects on one part. It is valid until the next call.
    crdt::Effects& fresh_effects() {
        buffers_->effects.clear();
        return buffers_->effects;
    }
    // Notes that the key changes, by about that many bytes of an entry.
    Result<void> count_written(OpenKey& key, std::size_t bytes);
    // Returns the writer of the key's index and debris.
    [[nodiscard]] crdt::Writer derived_writer(const OpenKey& key) const {
        return {{dot_.hlc, key.is_active ? model::kLocalOrigin : dot_.origin}, seen_, now_};
    }
    // Begins to sweep the collections that the key had in `before`, and no longer has.
    Result<void> sweep_deleted(OpenKey& key, const crdt::Summary& before);
    // Stores cells with earlier dots, which the caller has put into the key or its parts.
    Result<void> store(OpenKey& key, const storage::KeyChange& change);

private:
    Result<model::OpReply> evaluate(ByteView name, const model::Action& asked);
    [[nodiscard]] model::Action with_lag(model::Action action) const;
    Result<model::OpReply> reap(OpenKey& key, const model::Reap& what);
    Result<void> reap_strays(OpenKey& key, const model::Reap& what);
    bool merge_core(OpenKey& key, crdt::Effects&& effects);
    void overwrite_dead(std::span<const storage::RowName> dead);
    Result<model::OpReply> evaluate_and_notify(const model::Op& op);
    Result<model::OpReply> call(ByteView name, const model::Call& call);
    Result<void> run_plan(MakePlan make, Invocation& call);
    Result<void> count_written(std::size_t bytes);
    Result<void> check_surely_lives(const OpenKey& key);
    Result<void> finish_parts(OpenKey& key);
    void end_change(OpenKey& key);
    void finish(OpenKey& key, ByteView element, Part& part);
    void notify_if_new(ByteView name);
    void note_event(ByteView event, ByteView key);  // labels.cc
    Result<std::vector<Label>> labels();

    Source& source_;
    std::map<Bytes, OpenKey, std::less<>> keys_;
    OpenKey* last_opened_ = nullptr;  // A command asks for its key several times.
    Hlc now_;
    Hlc commit_time_;
    std::int64_t lag_ms_ = 0;
    std::uint64_t feature_level_ = model::kFeatureLevelKnown;
    Hlc first_;
    model::Dot dot_;
    model::VersionVector seen_;
    ByteView notified_;
    std::optional<model::MessagePlace> previous_message_;
    struct Labelling {
        std::map<Bytes, Bytes> events;          // Label::event, by key.
        std::map<Bytes, model::Change> pieces;  // Elements that labels have beside their cells.
    };
    std::optional<Labelling> labelling_;
    Written written_;
    Spare* spare_;
    Spare buffers_;
    storage::ChangeEncoder& change_ = buffers_->change;
    base::Encoder changes_;         // The changes that have ended,
    std::size_t change_count_ = 0;  // and their number.
    std::optional<Error> spoiled_;
    std::optional<base::Rng> rng_;
    std::optional<std::uint64_t> seed_;
    std::optional<ActiveBranch> branch_;
    lua::Spent spent_by_scripts_;
    bool sees_hidden_ = true;  // False while an action or command of a client runs.
    std::uint8_t depth_ = 0;   // Counts the commands that are running, one within the other.
    std::uint64_t steps_ = 0;  // Counts the steps that wrote something.
    std::uint64_t walked_ = 0;
    std::size_t read_bytes_ = 0;
    std::size_t bytes_ = 0;  // About what the changes take in an entry.
    std::size_t swept_bytes_ = 0;
};

// Whether a blocking command has waited, and finds no key of its type there (blocking.h).
inline Result<bool> waits_on(Invocation& call, ByteView key, crdt::Type type) {
    return call.has_waited && TRY(call.keys.type_of(key)) != type;
}

}  // namespace distkv::commands

// Views and indexes, as their readers and their runner know them (docs/decisions/0048-views.md).
#pragma once

#include "commands/copies/view_part.h"
#include "service/feed.h"

namespace distkv::service {

// The definition. It stands in the policy of the view's keyspace.
struct View {
    std::string source;
    std::string pattern = "*";
    // A view has these. It keeps the library as it was when the view was built.
    std::string reducer = {};
    std::string route = {};  // Empty: an event changes the key that has the name of its stream.
    Bytes sha = {};
    Bytes code = {};
    // An index has these.
    std::optional<std::string> field = {};  // nullopt: the term is the value of a string.
    bool is_text = false;
    // All runners must play the journal from the same moment, or one would skip what came between.
    FeedCursor start = {};

    [[nodiscard]] bool is_index() const { return reducer.empty(); }
    [[nodiscard]] Bytes encode() const;
    static Result<View> decode(ByteView bytes);
};

struct ViewCursor {
    FeedCursor feed;           // The partition has all changes before this position.
    Hlc newest = {};           // It has no change after this stamp.
    bool is_frozen = false;    // A successor is about to replace the view.
    std::string trouble = {};  // Why the view is stuck. Only its first partition records that.

    [[nodiscard]] Bytes encode() const;
    // Whether a failover of the source may have lost a change that the partition has.
    [[nodiscard]] bool is_lost(const model::Losses& losses, const View& view) const;
};

struct ViewPartition {
    model::SlotRange slots;
    Bytes name;  // See commands/copies/view_part.h.
    commands::ViewPart stored;
    ViewCursor cursor;
};

// All partitions of a view, each as of its own moment.
struct ViewState {
    std::vector<ViewPartition> partitions;
    Hlc at;  // The latest write to the view that the reads may show.

    // It has every change of the source up to the mark. nullopt: it is being built.
    [[nodiscard]] std::optional<Hlc> mark() const;
    [[nodiscard]] Hlc newest() const;
    [[nodiscard]] bool is_lost(const model::Losses& losses, const View& view) const;
};

// The context names the view's keyspace. `view` must outlive the task.
Task<Result<ViewState>> read_view(Cluster& cluster, model::Context context, const View& view,
                                  commands::EntryRange range = {});

// Returns kInvalid if the name is that of no view.
Result<std::pair<KeyspaceId, View>> find_view(Cluster& cluster, ByteView name);

// Reads until the view is built, has nothing that is lost, and has reached that stamp. It follows
// the name through a rebuild. `range_in` gets the definition before each read.
Task<Result<ViewState>> await_view(
    World& world, Cluster& cluster, model::Context context, Bytes name, Hlc stamp,
    std::function<Result<commands::EntryRange>(const View&)> range_in);

}  // namespace distkv::service

// Bounds by versions, at the leader of a home. With a replication batch the home *promises* a branch: "for a
// second, you will lack at most N acknowledged writes". It holds answers back to keep that.
#pragma once

#include "consistency/need.h"

namespace distkv::consistency {

class Backlog {
public:
    Backlog() = default;
    // An earlier leader or home may have made promises until `now`.
    explicit Backlog(MonoTime now);

    // The branch may rely on it once it has the writes up to `newest`. It counts the second from
    // its last reply, which arrived at `heard_at`. Returns false if no promise may be made.
    bool promise(GroupId branch, Hlc newest, MonoTime heard_at);
    void take_receipt(GroupId branch, Hlc newest);

    struct Write {
        Hlc at;
        std::uint64_t versions = 1;  // The most that it adds to one key.
    };
    // Counts the write as acknowledged, and returns nullopt. Or it must wait: for a receipt, or
    // until the time that is returned.
    std::optional<MonoTime> acknowledge(const Write& write, std::uint64_t bound, MonoTime now);

    // Stops promises for a while. Returns whether all have ended, so that the bound may change.
    bool retire(MonoTime now);

private:
    struct Promise {
        MonoTime ends;
        Hlc has;  // The branch answers nothing by this promise without the writes up to this.
    };
    void forget_ended(MonoTime now);

    MonoTime inherited_until_{};
    MonoTime retired_until_{};
    std::map<GroupId, Promise> promises_;
    // Invariant: has a stamp for each acknowledged version that is above some promise's `has`.
    std::multiset<Hlc> lacking_;
};

}  // namespace distkv::consistency

// Bounds staleness by a number of writes, at the leader of a home. A branch cannot count the writes
// that it has not heard of, so only the home can give that bound. With a replication batch it
// *promises* the branch: "for a second, you will lack at most N acknowledged writes". It keeps the
// promise by holding back the answer to a write that would exceed N, until the branch has sent a
// receipt or the promise has ended.
//
// The branch counts the second from when it sent its last reply. The home counts from when that
// reply arrived, which is later, and adds a twentieth for drift. So the home is bound for at least
// as long as the branch relies on it. A new leader does not know the promises of the one before, so
// it holds answers back until all of those must have ended.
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

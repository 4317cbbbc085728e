// Bounds by versions, at the leader of a home. With a parcel the home *promises* a branch: "for a
// second, you will lack at most N acknowledged writes". It holds answers back to keep that.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "base/id.h"
#include "consistency/need.h"

namespace distkv::consistency {

class Backlog {
public:
    Backlog() = default;
    // An earlier leader or home may have made promises until `now`.
    explicit Backlog(time::MonoTime now);

    // The branch may rely on it once it has the writes up to `newest`. It counts the second from
    // its last reply, which arrived at `heard_at`. Returns false if no promise may be made.
    bool promise(base::GroupId branch, time::Hlc newest, time::MonoTime heard_at);
    void take_receipt(base::GroupId branch, time::Hlc newest);

    struct Write {
        time::Hlc at;
        std::uint64_t versions = 1;  // The most that it adds to one key.
    };
    // Counts the write as acknowledged, and returns nullopt. Or it must wait: for a receipt, or
    // until the time that is returned.
    std::optional<time::MonoTime> acknowledge(const Write& write, std::uint64_t bound,
                                              time::MonoTime now);

    // Stops promises for a while. Returns whether all have ended, so that the bound may change.
    bool retire(time::MonoTime now);

private:
    struct Promise {
        time::MonoTime ends;
        time::Hlc has;  // The branch answers nothing by this promise without the writes up to this.
    };
    void forget_ended(time::MonoTime now);

    time::MonoTime inherited_until_{};
    time::MonoTime retired_until_{};
    std::map<base::GroupId, Promise> promises_;
    // Invariant: has a stamp for each acknowledged version that is above some promise's `has`.
    std::multiset<time::Hlc> lacking_;
};

}  // namespace distkv::consistency

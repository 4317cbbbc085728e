#include "time/interval.h"

namespace distkv::time {

void OverlapGauge::end() {
    CHECK(open_ > 0, "an interval ended that never began");
    --open_;
}

}  // namespace distkv::time

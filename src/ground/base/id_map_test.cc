#include "base/id_map.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::base {
namespace {

TEST(IdMap, BehavesLikeAMapWhenIdsCollide) {
    IdMap<GroupId, int> ours;
    std::map<GroupId, int> model;
    Rng rng(1);
    const auto any = [&rng] { return GroupId{rng.below(8) * 256}; };
    for (int step = 0; step < 2000; ++step) {
        const GroupId changed = any();
        if (step % 100 == 99) {
            ours.clear();
            model.clear();
        } else if (rng.below(2) == 0) {
            ASSERT_EQ(++ours[changed], ++model[changed]);
        } else {
            ASSERT_EQ(ours.erase(changed), model.erase(changed) == 1);
        }
        const GroupId asked = any();
        ASSERT_EQ(ours.contains(asked), model.contains(asked));
        ASSERT_TRUE(!model.contains(asked) || *ours.find(asked) == model.at(asked));
        ASSERT_TRUE(std::ranges::equal(ours, model));
    }
}

}  // namespace
}  // namespace distkv::base

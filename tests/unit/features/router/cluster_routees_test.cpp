#include "core/features/router/cluster_routees.h"

#include "core/cluster/state/available_nodes.h"
#include "tests/unit/features/router/fixture.h"

namespace motet {
namespace {

TEST_F(RouteTest, NewNodeIsAddedBeforeOldOneIsRemoved) {
    const Ptr<Cell> group = router({{"router", "broadcast-group"}, {"router.paths", ""}}, noting());
    auto &router = static_cast<Router &>(*group->routing());
    std::vector<size_t> present;  // recorded whenever a routee is created
    ClusterRoutees routees({}, 1, [&](Cell &, const Address &node, size_t) -> Result<Routee> {
        present.push_back(router.routees()->size());
        return Routee{.ref = system->spawn(*system->user_guardian(), noting(), node.host).value()};
    });
    for (const char *const host : {"one", "two"}) {
        AvailableNodes::of(*system).set({{{Address::tcp("Test", host, 1), 1}, {}}});
        routees.follow(*group, router);
    }
    EXPECT_EQ(present, (std::vector<size_t>{0, 1}));
    EXPECT_EQ(router.routees()->size(), 1u);
}

}  // namespace
}  // namespace motet

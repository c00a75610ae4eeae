#include "core/features/router/cluster_routees.h"

#include "core/cluster/state/available_nodes.h"
#include "tests/unit/features/router/simulated_routers.h"

namespace motet {
namespace {

using ClusterGroupTest = SimulatedRouterTest;

TEST_F(ClusterGroupTest, GroupHasEachPathOnEachPresentMember) {
    const Ptr<Cell> group = spawn({{"router", "broadcast-group"}, {"router.paths", ""}});
    ClusterRoutees routees({.paths = {"/user/a", "/user/b"}});
    for (const uint8_t number : {2, 3}) {
        AvailableNodes::of(system()).set({{{Simulation::address(number, "Sim"), 1}, {}}});
        routees.follow(*group, static_cast<Router &>(*group->routing()));
        std::vector<std::string> paths;
        for (const Routee &routee : routees_of(group)) {
            paths.push_back(routee.ref->path());
        }
        EXPECT_EQ(paths, (std::vector{address(number) + "/user/a", address(number) + "/user/b"}));
    }
}

}  // namespace
}  // namespace motet

#include "core/features/map/properties.h"

#include "core/features/map/maps.h"
#include "core/features/map/replicated_map.h"
#include "core/local/actor/context.h"
#include "core/local/actor/property_values.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

class MapStrategy final : public SpawnStrategy {
  public:
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override {
        const Ptr<Props> map = props.for_maker();
        map->stash_capacity = kMostWaitingForMap;
        map->stops_last = true;
        map->make_behavior = [](Context &context) -> Result<std::unique_ptr<Behavior>> {
            return make_replicated_map(context.self());
        };
        Result<Ptr<Cell>> created = parent.system().spawner().create(parent, map, std::move(name));
        if (Maps *maps = parent.system().extensions().find<Maps>(); maps && created.ok()) {
            patiently([&] { maps->add(*created.value()); });
        }
        return created;
    }
};

constexpr std::string_view kMapKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/features/map/properties.def"
#undef MOTET_PROPERTY
};

std::optional<Status> set_map_property(Props &props, const std::string &key, const std::string &value) {
    if (key != "replicated-map") {
        return std::nullopt;
    }
    bool on = false;
    Status set = property::set_switch(on, key, value);
    if (set.ok()) {
        props.strategies[SpawnStage::composition] = on ? std::make_shared<MapStrategy>() : nullptr;
    }
    return set;
}

Result<Ptr<Extension>> extend_with_maps(Config &) { return Ptr<Extension>(make_counted<Maps>()); }

}  // namespace

constinit const Module kMapModule{
    .keys = kMapKeys, .set = set_map_property, .extend = extend_with_maps, .extends_simulated = true};

}  // namespace motet

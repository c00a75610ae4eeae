#include "core/remote/peer/placement.h"

#include "core/local/actor/cell.h"
#include "core/local/actor/property_values.h"
#include "core/remote/peer/remoting.h"

namespace motet {

namespace {

constexpr std::string_view kPlacementKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/remote/peer/properties.def"
#undef MOTET_PROPERTY
};

class RemoteStrategy final : public SpawnStrategy {
  public:
    explicit RemoteStrategy(Address node) : node_(std::move(node)) {}

    const Address &node() const { return node_; }
    bool applies(const System &system) const override { return !system.is_own(node_); }

    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override {
        Remoting *const remoting = parent.system().extensions().find<Remoting>();
        if (!remoting) {
            return Status(Code::BAD_ADDRESS, "actor \"" + name.text() + "\": it is to be created at " + node_.text() +
                                                 ", but remote.enabled is off here");
        }
        return remoting->spawn(node_, parent, props, std::move(name));
    }

  private:
    const Address node_;
};

std::optional<Status> set_placement(Props &props, const std::string &key, const std::string &value) {
    if (key != "remote") {
        return std::nullopt;
    }
    if (value == "local") {
        props.strategies[SpawnStage::placement] = nullptr;
        return Status();
    }
    Result<Address> node = Address::parse(value);
    if (!node.ok() || !node.value().has_host()) {
        return property::refuse(key, value, "the address of a node, such as motet.tcp://System@host:2552, or local");
    }
    place_on(props, std::move(node.value()));
    return Status();
}

}  // namespace

constinit const Module kRemoteModule{.keys = kPlacementKeys, .set = set_placement};

void place_on(Props &props, Address node) {
    props.strategies[SpawnStage::placement] = std::make_shared<RemoteStrategy>(std::move(node));
}

const Address *node_of(const Props &props) {
    const auto *strategy = props.strategies.find<RemoteStrategy>(SpawnStage::placement);
    return strategy ? &strategy->node() : nullptr;
}

}  // namespace motet

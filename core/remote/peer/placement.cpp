#include "core/remote/peer/placement.h"

#include "core/base/config/value.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/spawn/properties.h"
#include "core/remote/peer/remoting.h"

namespace motet {

namespace {

class RemoteStrategy final : public SpawnStrategy {
  public:
    explicit RemoteStrategy(Address node) : node_(std::move(node)) {}

    const Address &node() const { return node_; }
    bool applies(const System &system) const override { return !system.is_own(node_); }

    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override {
        if (!parent.routing()) {  // a pool checks its props itself, because some of its routees can be local
            if (const Status idle = check_for_other_node(props); !idle.ok()) {
                return Status(idle.code(), "actor \"" + name.text() + "\": " + idle.message());
            }
        }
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

Status set_placement(Props &props, const PropertyValue &value) {
    if (is_spelling_of("local", value.text())) {
        props.strategies[SpawnStage::placement] = nullptr;
        return Status();
    }
    Result<Address> node = Address::parse(std::string(value.text()));
    if (!node.ok() || !node.value().has_host()) {
        return value.refusal();
    }
    place_on(props, std::move(node.value()));
    return Status();
}

constexpr Property kPlacementProperties[] = {
#include "core/remote/peer/properties.def"
};

}  // namespace

constinit const Module kRemoteModule{.properties = kPlacementProperties};

Status check_for_other_node(const Props &props) {
    return check_not_set(props, kExecutionKeys,
                         "on an actor on another node; set it on the props that are registered there");
}

void place_on(Props &props, Address node) {
    props.strategies[SpawnStage::placement] = std::make_shared<RemoteStrategy>(std::move(node));
}

const Address *node_of(const Props &props) {
    const auto *strategy = props.strategies.find<RemoteStrategy>(SpawnStage::placement);
    return strategy ? &strategy->node() : nullptr;
}

}  // namespace motet

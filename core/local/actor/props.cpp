#include "core/local/actor/props.h"

#include <algorithm>
#include <tuple>

#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/turn.h"

namespace motet {

// Functions and strategies cannot be compared.
static bool has_only_values(const Props &props) {
    const auto has_strategy = [&props](SpawnStage stage) { return props.strategies[stage] != nullptr; };
    return !props.make_behavior && !props.make_handler_observer && !props.make_routing && !props.input_gate &&
           !props.make_gates && !props.entities && !props.supervision.elsewhere &&
           std::none_of(std::begin(kSpawnStages), std::end(kSpawnStages), has_strategy);
}

static auto values_of(const Props &props) {
    const Supervision &supervision = props.supervision;
    return std::tie(props.dispatcher, props.mailbox, props.mailbox_capacity, props.mailbox_overflow, props.changed,
                    props.stash_capacity, props.type, props.arguments, props.polled_props, props.stops_last,
                    props.class_type, supervision.directive, supervision.by_code, supervision.all_for_one,
                    supervision.max_retries, supervision.within, supervision.backoff);
}

void Behavior::pass_on(Cell &self, Envelope *message) { handle_message(self, message); }
Ptr<Cell> Behavior::receiver_of(Cell &, std::string_view) { return {}; }

Props::Props() = default;
Props::~Props() = default;

Ptr<Props> Props::copy() const {
    auto result = make_counted<Props>();
    static_cast<PropsFields &>(*result) = *this;
    return result;
}

bool Props::differ_only_in_number(const Props &other) const {
    return has_only_values(*this) && has_only_values(other) && polled.get() == other.polled.get() &&
           values_of(*this) == values_of(other);
}

Ptr<Props> Props::for_maker() const {
    auto maker = make_counted<Props>();
    maker->supervision.max_retries = supervision.max_retries;
    maker->supervision.within = supervision.within;
    maker->supervision.elsewhere = supervision.elsewhere;
    maker->remote_family = remote_family;
    if (polled_number != 0) {
        maker->polled = polled;
        maker->polled_number = polled_number;
    }
    return maker;
}

Ptr<Props> Props::for_made() const {
    Ptr<Props> made = copy();
    made->supervision.elsewhere = nullptr;
    made->remote_family = {};
    if (polled_number != 0) {  // otherwise their maker was made itself
        made->polled_props = std::exchange(made->polled_number, 0);
    }
    return made;
}

}  // namespace motet

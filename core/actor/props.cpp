#include "core/actor/props.h"

#include "core/actor/polled_dispatcher.h"

namespace motet {

Props::Props() = default;
Props::~Props() = default;

Ptr<Props> Props::copy() const {
    auto result = make_counted<Props>();
    result->make_behavior = make_behavior;
    result->make_handler_observer = make_handler_observer;
    result->make_routing = make_routing;
    result->strategies = strategies;
    result->dispatcher = dispatcher;
    result->mailbox = mailbox;
    result->mailbox_capacity = mailbox_capacity;
    result->supervision = supervision;
    result->stash_capacity = stash_capacity;
    result->may_act = may_act;
    result->type = type;
    result->arguments = arguments;
    result->polled = polled;
    result->polled_number = polled_number;
    result->polled_props = polled_props;
    return result;
}

Ptr<Props> Props::for_maker() const {
    auto maker = make_counted<Props>();
    maker->supervision.max_retries = supervision.max_retries;
    maker->supervision.within = supervision.within;
    if (polled_number != 0) {
        maker->polled = polled;
        maker->polled_number = polled_number;
    }
    return maker;
}

Ptr<Props> Props::for_made() const {
    Ptr<Props> made = copy();
    made->polled_props = std::exchange(made->polled_number, 0);
    return made;
}

}  // namespace motet

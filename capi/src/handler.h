// Handler contains the C functions of an actor. Its props and all instances share it.
// Knows: pointers of the program. Must never know: actors.
#pragma once

#include <motet/actor.h>

#include <memory>

#include "core/base/ref_counted.h"

namespace motet::classes {
class Class;
}

namespace motet::capi {

struct Handler final : RefCounted {
    motet_receive_fn receive = nullptr;
    std::shared_ptr<const classes::Class> of_class;  // in place of that
    void *state = nullptr;
    motet_create_fn create = nullptr;
    motet_destroy_fn destroy = nullptr;
    void *argument = nullptr;
    motet_release_fn release_argument = nullptr;

    ~Handler() override {
        if (release_argument != nullptr) {
            release_argument(argument);
        }
    }
};

// Makes props run this handler.
void handle_with(motet_props_t &description, Ptr<Handler> handler);

}  // namespace motet::capi

// Props: the description from which actors are created.
//
//     motet::Props props = motet::supervised(motet::actor<Worker>(), {.max_retries = 3});
//     system.spawn(props, "worker");
#pragma once

#include <motet/actor.h>
#include <motet/error.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace motet {

// Describes an actor. motet::actor() creates props from a class or functions. Props can be used for any number of
// actors.
class Props {
  public:
    explicit Props(motet_props_t *owned) : props_(owned, motet_props_free) {
        if (props_ == nullptr) {
            throw std::bad_alloc();
        }
    }

    // Creates props for a type of actors that is registered by name, on this node or another one. arguments: bytes that
    // the actor reads with Context::arguments(), by convention MessagePack. See motet_props_of_type().
    static Props of_type(const std::string &type, const std::vector<std::uint8_t> &arguments = {}) {
        return Props(motet_props_of_type(detail::to_text(type), arguments.data(), arguments.size()));
    }

    // Props without a handler: for a singleton or partitions to which this node only sends.
    static Props none() { return Props(motet_props_new(nullptr, nullptr)); }

    // Sets a property whose key and value come from a configuration. motet_props_set() lists them. In code, use the
    // functions of motet/options.hpp.
    Props &set(const std::string &key, const std::string &value) & {
        detail::check(motet_props_set(props_.get(), detail::to_text(key), detail::to_text(value)));
        return *this;
    }
    Props &&set(const std::string &key, const std::string &value) && { return std::move(set(key, value)); }

    [[nodiscard]] const motet_props_t *get() const { return props_.get(); }

  private:
    std::unique_ptr<motet_props_t, decltype(&motet_props_free)> props_;
};

}  // namespace motet

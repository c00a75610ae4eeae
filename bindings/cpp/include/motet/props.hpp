// Props: the description from which actors are created.
//
//     motet::Props props = motet::supervised(motet::actor<Worker>(), {.max_retries = 3});
//     system.spawn(props, "worker");
#pragma once

#include <motet/actor.h>
#include <motet/error.hpp>
#include <motet/owned.hpp>

#include <cstdint>
#include <new>
#include <string>
#include <utility>
#include <vector>

namespace motet {

class Props;

namespace detail {
template <class Logic> Props pool(Props routee, const Logic &logic);
}

// Describes an actor. motet::actor() creates props from a class or functions. Props can be used for any number of
// actors, and can be copied.
class Props {
  public:
    explicit Props(motet_props_t *owned) : props_(owned) {
        if (!props_) {
            throw std::bad_alloc();
        }
    }

    Props(const Props &other) : Props(motet_props_copy(other.get())) { kind_ = other.kind_; }
    Props(Props &&) noexcept = default;
    Props &operator=(Props other) noexcept {
        props_ = std::move(other.props_);
        kind_ = other.kind_;
        return *this;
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
        for (const char *kind : {"router", "singleton", "partitions"}) {
            if (key == kind && (value != "off" || key == kind_)) {
                kind_ = value != "off" ? kind : "";
            }
        }
        return *this;
    }
    Props &&set(const std::string &key, const std::string &value) && { return std::move(set(key, value)); }

    [[nodiscard]] const motet_props_t *get() const { return props_.get(); }

  private:
    template <class Logic> friend Props detail::pool(Props routee, const Logic &logic);

    const char *kind_ = "";  // the property that makes it more than a plain actor
    detail::Owned<motet_props_t, motet_props_free> props_;
};

// The props of a class with methods (motet/entity.hpp). Spawning them returns a motet::RefTo that class.
template <class Class> class PropsOf : public Props {
  public:
    explicit PropsOf(Props props) : Props(std::move(props)) {}
};

}  // namespace motet

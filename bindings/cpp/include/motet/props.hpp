// Props: the description from which actors are created.
//
//     motet::Props props = motet::supervised(motet::actor<Worker>(), {.max_retries = 3});
//     system.spawn(props, "worker");
#pragma once

#include <motet/actor.h>
#include <motet/binding/support.h>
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
struct ClassProps;
}  // namespace detail

// Describes an actor. motet::actor() creates props from a class or functions. Props can be used for any number of
// actors, and can be copied.
class Props {
  public:
    explicit Props(motet_props_t *owned) : props_(owned) {
        if (!props_) {
            throw std::bad_alloc();
        }
    }

    Props(const Props &other) : Props(motet_props_copy(other.get())) {
        kind_ = other.kind_;
        declare_class_ = other.declare_class_;
        role_ = other.role_;
    }
    Props(Props &&) noexcept = default;
    Props &operator=(Props other) noexcept {
        props_ = std::move(other.props_);
        kind_ = other.kind_;
        declare_class_ = other.declare_class_;
        role_ = std::move(other.role_);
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
        const bool is_off = key == "singleton" && motet_is_on(value.c_str()) == 0;
        for (const char *kind : {"router", "singleton", "partitions"}) {
            if (key == kind && (!is_off || key == kind_)) {
                kind_ = is_off ? "" : kind;
            }
        }
        if (key == "singleton.role") {
            role_.clear();
        } else if (key == "singleton" && !is_off && !role_.empty()) {
            set("singleton.role", std::exchange(role_, {}));
        }
        return *this;
    }
    Props &&set(const std::string &key, const std::string &value) && { return std::move(set(key, value)); }

    [[nodiscard]] const motet_props_t *get() const { return props_.get(); }

  private:
    template <class Logic> friend Props detail::pool(Props routee, const Logic &logic);
    friend struct detail::ClassProps;

    const char *kind_ = "";  // the property that makes it more than a plain actor
    void (*declare_class_)(motet_system_t *) = nullptr;
    std::string role_;  // that of the class, until a singleton has taken it or named its own
    detail::Owned<motet_props_t, motet_props_free> props_;
};

namespace detail {

// What props remember of a class with methods, even after a function such as pool() has dropped its type.
struct ClassProps {
    static void mark(Props &props, void (*declare_class)(motet_system_t *)) { props.declare_class_ = declare_class; }

    static void keep_role(Props &props, const std::string &role) { props.role_ = role.empty() ? props.role_ : role; }

    // The engine needs the schemas before the first object exists, to check calls and to create the tables.
    static void declare(const Props &props, motet_system_t *system) {
        if (props.declare_class_ != nullptr) {
            props.declare_class_(system);
        }
    }

    static void expect_plain(const Props &props, const char *function) {
        if (props.declare_class_ != nullptr) {
            throw Error(Code::invalid,
                        function + std::string(" is for plain actors, but these are the props of a class "
                                               "with methods; declare its options with the class, in "
                                               "MOTET_OPTIONS, and host it without a name"));
        }
    }
};

}  // namespace detail

// The props of a class with methods (motet/entity.hpp). Spawning them returns a motet::RefTo that class.
template <class Class> class PropsOf : public Props {
  public:
    explicit PropsOf(Props props) : Props(std::move(props)) {}
};

}  // namespace motet

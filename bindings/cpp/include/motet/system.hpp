// System: a running node.
//
//     motet::System system(motet::Config().set("remote.port", "2551"));
//     motet::Ref actor = system.spawn(motet::actor<Worker>(), "worker");
//     actor.tell(Job{1}); // the destructor of the system lets the actor handle it
//
// Threads: every function may be called from any thread.
#pragma once

#include <motet/cluster.hpp>
#include <motet/config.hpp>
#include <motet/dead_letters.hpp>
#include <motet/duration.hpp>
#include <motet/entity.h>
#include <motet/events.hpp>
#include <motet/future.hpp>
#include <motet/invocation.hpp>
#include <motet/keys.h>
#include <motet/options.hpp>
#include <motet/props.hpp>
#include <motet/remoting.h>
#include <motet/remoting.hpp>
#include <motet/send.hpp>
#include <motet/shutdown.hpp>
#include <motet/signals.hpp>
#include <motet/stream.hpp>
#include <motet/system.h>
#include <motet/version.h>

#include <chrono>
#include <concepts>
#include <string>
#include <string_view>
#include <vector>

namespace motet {

namespace map {
class ReplicatedMap;
}
namespace topic {
class Service;
class Topic;
}  // namespace topic

// A system that another object owns. It can be copied. After the system has closed, functions throw or return
// Code::closed.
class SystemView {
  public:
    explicit SystemView(motet_system_t *system) : system_(system) {}

    [[nodiscard]] motet_system_t *get() const { return system_; }

    // The address, "motet.tcp://System@host:port".
    [[nodiscard]] std::string address() const {
        auto size = detail::check_number(motet_system_address(system_, nullptr, 0), "address");
        std::string address(static_cast<std::size_t>(size), '\0');
        motet_system_address(system_, address.data(), address.size() + 1);
        return address;
    }

    // The uid of this instance of the node; 0 if the system is closed.
    [[nodiscard]] std::uint64_t uid() const { return motet_system_uid(system_); }

    // The time on the clock that reminders use: that of the machine, or of a test kit. A method uses context().now().
    [[nodiscard]] std::chrono::system_clock::time_point now() const {
        return detail::to_time(detail::check_number(motet_system_now(system_), "now"));
    }

    // The stall time of a dispatcher: how long it has had work, but has finished none. See motet_system_stall_time().
    [[nodiscard]] std::chrono::nanoseconds stall_time(const std::string &dispatcher = "default") const {
        return std::chrono::nanoseconds(
            detail::check_number(motet_system_stall_time(system_, detail::to_text(dispatcher)), dispatcher.c_str()));
    }

    // The metrics of this node, as text for Prometheus. See motet_system_metrics().
    [[nodiscard]] std::string metrics() const {
        std::string text(4096, '\0');
        while (true) {
            const auto size = static_cast<std::size_t>(
                detail::check_number(motet_system_metrics(system_, text.data(), text.size()), "metrics"));
            const bool whole = size < text.size();
            text.resize(whole ? size : size + size / 8);
            if (whole) {
                return text;
            }
        }
    }

    // The schemas of the message types of this system, as the JSON file that `motet types --check` reads.
    [[nodiscard]] std::string schemas() const {
        return detail::made_text([&](motet_bytes_t **out) { return motet_system_schemas(system_, out); });
    }

    // Liveness probe: throws Code::invalid_state if the process must be restarted. See motet_system_check_alive().
    void check_alive() const { detail::check(motet_system_check_alive(system_)); }

    // Readiness probe: throws Code::invalid_state with the reason if this node should not receive work. See
    // motet_system_check_ready().
    void check_ready() const { detail::check(motet_system_check_ready(system_)); }

    // Reports a problem of a part of the program. The node is not ready until the problem is empty again.
    void report_health(const std::string &part, const std::string &problem) const {
        detail::check(motet_system_report_health(system_, detail::to_text(part), detail::to_text(problem)));
    }

    // All other nodes with which the system has exchanged data, or tried to.
    template <class = void> [[nodiscard]] std::vector<Peer> peers() const {
        return detail::read_report<std::vector<Peer>>(system_, motet_system_peers);
    }

    // Reads remote.curve.key-file and remote.curve.authorized-keys-file again. A node whose key was removed from the
    // authorized keys file is ignored from then on. A node whose key was added can connect.
    //
    // Throws an Error that names an invalid file. A valid authorized keys file is applied even if the key file is
    // invalid. With Code::invalid_state, the system has no keys, or the key file has a new key that it cannot use yet.
    // See motet_system_reload_keys().
    void reload_keys() const { detail::check(motet_system_reload_keys(system_)); }

    // Registers a type of actors by name. Then Props::of_type() can create such actors, on this node and from other
    // nodes.
    void register_actor(const std::string &type, const Props &props) const {
        detail::ClassProps::declare(props, system_);
        detail::check(motet_system_register_actor(system_, detail::to_text(type), props.get()));
    }

    // Creates an actor below /user. An empty name stands for a generated one.
    Ref spawn(const Props &props, const std::string &name = {}) const {
        detail::ClassProps::declare(props, system_);
        motet_ref_t *ref = nullptr;
        detail::check(motet_system_spawn(system_, props.get(), detail::to_name(name), nullptr, 0, &ref));
        return Ref(ref);
    }

    // Does the same, but the start of the actor belongs to this trace instead of that of the calling handler.
    Ref spawn(const Props &props, const std::string &name, const Trace &trace) const {
        detail::ClassProps::declare(props, system_);
        motet_ref_t *ref = nullptr;
        detail::check(
            motet_system_spawn(system_, props.get(), detail::to_name(name), trace.data(), MOTET_TRACE_SIZE, &ref));
        return Ref(ref);
    }

    // Does the same for a class with methods: system.spawn(motet::actor<Greeter>(), "greeter"). A durable class
    // needs a name, under which its fields are stored.
    template <class Class>
    RefTo<Class> spawn(const PropsOf<Class> &props, const std::string &name = {}, const Trace &trace = {}) const {
        const Props &plain = props;
        return RefTo<Class>(trace ? spawn(plain, name, trace) : spawn(plain, name));
    }

    // Makes this node a host of the entities of a class (motet/entity.hpp), under the name from its MOTET_METHODS. Each
    // key has an object of its own, which its first call creates on one of the hosts. The result is rarely
    // needed. Needs motet/actor.hpp.
    template <class Class> Ref host(const HostOptions &options = {}) const;

    // Does the same with props, which can have arguments for the constructor and further options:
    // system.host(motet::actor<Account>(rates)).
    template <class Class> Ref host(PropsOf<Class> props, const HostOptions &options = {}) const {
        if constexpr (detail::check_methods<Class>()) {
            detail::declare_class<Class>(system_);
            detail::use_options<Class>([&](const ClassOptions &own) {
                for (const std::string &entry : own.open_to_clients) {
                    detail::check_open(Class::motet_signatures, entry);
                }
                detail::set_hosted_options(props, own);
            });
            return host_as(std::string(Class::motet_name), props, options);
        } else {
            return {};
        }
    }

    // Makes this node a host of plain actors: each key has an actor of its own, which its first message creates on one
    // of the hosts. They are never durable. motet::entities() gives the props the options that all hosts must share.
    // See motet_system_host().
    Ref host(const std::string &name, Props props, const HostOptions &options = {}) const {
        detail::ClassProps::expect_plain(props, "host() with a name");
        return host_as(name, props, options);
    }

    // Makes this node run the tasks (motet/task_call.hpp) that call the methods of a plain struct. limit: how many run
    // at once. Each of these has an object of its own, which later tasks use again. The result is rarely needed. Needs
    // motet/actor.hpp.
    template <class Class> Ref serve(int limit, const ServeOptions &options = {}) const;

    // Does the same with props, which can have arguments for the constructor: serve(motet::actor<Mailer>(url), 10).
    template <class Class> Ref serve(PropsOf<Class> props, int limit, const ServeOptions &options = {}) const {
        if constexpr (detail::check_methods<Class, true>()) {
            props.set("tasks", std::to_string(limit));
            detail::use_options<Class>([&](const TaskClassOptions &own) { detail::set_options(props, own); });
            detail::set_options(props, options);
            return spawn(props, std::string(Class::motet_name));
        } else {
            return {};
        }
    }

    // Returns the lasting reference of the entity with a key, on any member or client. A number stands for its decimal
    // digits. Throws Code::bad_name for an empty or too long key. See motet_system_entity().
    [[nodiscard]] Ref entity(const std::string &name, std::string_view key) const {
        motet_ref_t *ref = nullptr;
        const auto *bytes = reinterpret_cast<const std::uint8_t *>(key.data());
        detail::check(motet_system_entity(system_, detail::to_text(name), bytes, key.size(), &ref));
        return Ref(ref);
    }
    template <std::integral Key> [[nodiscard]] Ref entity(const std::string &name, Key key) const {
        return entity(name, std::to_string(key));
    }

    // Does the same for the entities of a class with methods: system.entity<Account>("ada").
    template <class Class, class Key> [[nodiscard]] RefTo<Class> entity(const Key &key) const {
        if constexpr (detail::check_methods<Class>()) {
            return RefTo<Class>(entity(std::string(Class::motet_name), key));
        } else {
            return {};
        }
    }

    // Returns the future of a store::KeyPage, with the keys of durable entities that have a state. It works on any
    // member. If the entities are not durable, the page has the keys that are live.
    [[nodiscard]] Future<store::KeyPage> stored_keys(const std::string &name, const store::ListKeys &request = {},
                                                     Duration timeout = detail::usual_timeout) const {
        return entity(name, "keys").ask<store::KeyPage>(request, timeout);
    }

    // Stops an actor as Ref::stop() does. Its end belongs to this trace.
    Code stop(const Ref &actor, const Trace &trace) const {
        return static_cast<Code>(motet_ref_stop(actor.get(), trace.data(), MOTET_TRACE_SIZE));
    }

    // Returns a reference to the actor at a path, or to all actors that match a pattern. Does not check whether there
    // is one.
    [[nodiscard]] Ref ref(const std::string &path) const {
        motet_ref_t *ref = nullptr;
        detail::check(motet_system_ref(system_, detail::to_text(path), &ref));
        return Ref(ref);
    }

    // Returns a reference to the actor that exists at a path on any node. For a pattern, it is the first actor that
    // replies. Throws Code::not_found if there is none. Waits for the reply; in a handler, use Context::resolve().
    [[nodiscard]] Ref resolve(const std::string &path, Duration timeout = detail::usual_timeout) const {
        motet_ref_t *ref = nullptr;
        detail::check(motet_system_resolve(system_, detail::to_text(path), timeout.nanoseconds(), &ref));
        return Ref(ref);
    }

    // Returns the topic with a name, such as "orders" or "orders/eu". Every node has all topics. It drops a message
    // without subscribers; for required_topic(), that is a dead letter. These three functions throw Code::bad_name for
    // an invalid name, and need motet/topic.hpp.
    [[nodiscard]] motet::topic::Topic topic(const std::string &name) const;
    [[nodiscard]] motet::topic::Topic required_topic(const std::string &name) const;
    [[nodiscard]] motet::topic::Service service(const std::string &name) const;

    // Returns this node's copy of a replicated map. The first call with a name creates it, as /user/NAME. Throws
    // Code::bad_name if the name is not valid for an actor. Needs motet/replicated_map.hpp.
    map::ReplicatedMap replicated_map(const std::string &name) const;

    // Publish and subscribe within this system.
    [[nodiscard]] Events events() const { return Events(system_); }

    // The messages that were not delivered.
    [[nodiscard]] DeadLetters dead_letters() const { return DeadLetters(system_); }

    // Starts a span. Without a parent, it starts a new trace.
    [[nodiscard]] Span span(const std::string &name, const Trace &parent = {}) const {
        return Span(system_, name, parent);
    }

    // Returns the trace of a request from the values of its headers (W3C). It leaves out what is malformed.
    [[nodiscard]] Trace import_trace(const std::string &traceparent, const std::string &tracestate,
                                     const std::string &baggage = {}) const {
        const std::string bytes = detail::made_text([&](motet_bytes_t **out) {
            return motet_trace_import(system_, detail::to_text(traceparent), detail::to_text(tracestate),
                                      detail::to_text(baggage), out);
        });
        return bytes.empty() ? Trace() : Trace(reinterpret_cast<const std::uint8_t *>(bytes.data()));
    }

    // Returns the value for the tracestate header of a trace; empty if there is none.
    [[nodiscard]] std::string tracestate(const Trace &trace) const {
        return detail::made_text(
            [&](motet_bytes_t **out) { return motet_trace_state(system_, trace.data(), trace.size(), out); });
    }

    // Read the baggage of a trace: the value of one key, or all of it as the value of a header. Empty if there is none.
    [[nodiscard]] std::string baggage(const Trace &trace, const std::string &key) const {
        return detail::made_text([&](motet_bytes_t **out) {
            return motet_trace_baggage(system_, trace.data(), trace.size(), detail::to_text(key), out);
        });
    }
    [[nodiscard]] std::string baggage_header(const Trace &trace) const {
        return detail::made_text(
            [&](motet_bytes_t **out) { return motet_trace_baggage_header(system_, trace.data(), trace.size(), out); });
    }

    [[nodiscard]] Cluster cluster() const { return Cluster(system_); }

    // The shutdown of this system, and the tasks that run during it.
    [[nodiscard]] Shutdown shutdown() const { return Shutdown(system_); }

    // Closes the system in order: the node leaves its cluster, and the actors handle the messages that they already
    // have. Without a timeout, each phase of the shutdown has its own time. Throws Code::timeout if handlers still run
    // after that, and Code::timeout or unreachable if messages were lost. In a handler, it only starts the close. See
    // motet_system_close().
    void close() const { shutdown().run(ShutdownReason::actor_system_terminate); }
    void close(milliseconds timeout) const {
        detail::check(motet_system_close(system_, Duration(timeout).nanoseconds()));
    }

    // Waits until the system has closed, at most this time. Throws Code::timeout if it has not closed yet. Throws
    // Code::unreachable, join_refused or incompatible if the cluster ended it, and Code::stopped if the close has lost
    // messages. A service should then exit with a code other than 0. See motet_system_wait().
    void wait_closed() const { detail::check(motet_system_wait(system_, -1)); }
    void wait_closed(milliseconds timeout) const {
        detail::check(motet_system_wait(system_, Duration(timeout).nanoseconds()));
    }

  private:
    Ref host_as(const std::string &name, Props &props, const HostOptions &options) const {
        detail::set_options(props, options);
        motet_ref_t *ref = nullptr;
        detail::check(motet_system_host(system_, detail::to_text(name), props.get(), &ref));
        return Ref(ref);
    }

    motet_system_t *system_;
};

// Owns a running node. The destructor closes it in order, as close() does. So declare what the handlers use before the
// system. A destructor cannot throw: to learn that the close has lost work, call close() before.
class System : public SystemView {
  public:
    System() : System(Config()) {}
    explicit System(const Config &config) : SystemView(start(config.get())) {}
    // Takes the ownership of a system of the C interface.
    explicit System(motet_system_t *owned) : SystemView(owned) {}
    System(const System &) = delete;
    System &operator=(const System &) = delete;
    ~System() {
        motet_error_free(motet_shutdown_run(get(), MOTET_SHUTDOWN_ACTOR_SYSTEM_TERMINATE, nullptr, -1));
        motet_system_free(get());
    }

  private:
    static motet_system_t *start(const motet_config_t *config) {
        if (motet_version_abi() != MOTET_ABI_VERSION) {
            throw Error(Code::version_mismatch, std::string("libmotet ") + motet_version_string() +
                                                    " has ABI version " + std::to_string(motet_version_abi()) +
                                                    ", but this program was built for ABI version " +
                                                    std::to_string(MOTET_ABI_VERSION) + " (" MOTET_VERSION_STRING ")");
        }
        motet_system_t *system = nullptr;
        detail::check(motet_system_start(config, &system));
        return system;
    }
};

}  // namespace motet

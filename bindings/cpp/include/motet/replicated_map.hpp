// Replicated map: an eventually consistent store. Every node that uses it holds a full copy. docs/replicated-map.md
// has the guarantees and limits, and motet/handle.hpp what all handles share.
//
//     motet::map::ReplicatedMap shop = system.replicated_map("shop"); // on each node, under the same name
//     shop.put("bread", Price{250}).get();
//     std::optional<Price> price = shop.get<Price>("bread").get();
//     shop.counter("visits").add(1, motet::map::Consistency::majority).get();
#pragma once

#include <motet/handle.hpp>
#include <motet/map.hpp>
#include <motet/signals.hpp>
#include <motet/system.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace motet::detail {

// Returns the function with which an actor subscribes to a map.
template <Sendable Request> std::function<Code(Context &)> subscribing(const Ref &copy, Request request) {
    return [copy, request = std::move(request)](Context &context) {
        context.watch(copy);
        return copy.tell(request);
    };
}

}  // namespace motet::detail

namespace motet::map {

// A CRDT. Its consistency names the copies that have a change, or are merged, before the future completes.
template <class Self, class Value> class Crdt : public Handle<Self> {
  public:
    Crdt(motet::detail::Requests requests, std::string key) : Handle<Self>(std::move(requests)), key_(std::move(key)) {}

    // Returns the value.
    [[nodiscard]] Future<Value> get(Consistency consistency = Consistency::local) const {
        return this->requests_.template ask<MergedData>(GetData{key_, consistency}).read_with(read_reply);
    }

    // Calls a function with the present value, and then with each new one.
    Subscription changes(OnChange<Value> on_change) const {
        return motet::detail::ChangeReader<MergedData, Value>::spawn(
            this->requests_.system, {this->ref().path(), motet::detail::subscribing(this->ref(), SubscribeData{key_}),
                                     Self::template read<>, std::move(on_change)});
    }

  protected:
    std::string key_;

  private:
    static Value read_reply(const Message &reply) { return Self::read(reply.as<MergedData>()); }
};

// A counter of 64 bits, which starts at 0. Concurrent additions all count.
class Counter : public Crdt<Counter, std::int64_t> {
  public:
    using Crdt::Crdt;

    // Adds an amount; a negative one subtracts. Do not repeat it after a timeout, because both could count.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> add(std::int64_t amount, Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(AddToCounter{key_, amount, consistency});
    }

  private:
    friend Crdt;
    template <class = void> static std::int64_t read(const MergedData &data) {
        const auto found = data.counters.find(data.key);
        return found == data.counters.end() ? 0 : found->second;
    }
};

// A set of texts, which starts empty. An addition wins over a concurrent removal.
class ReplicatedSet : public Crdt<ReplicatedSet, std::set<std::string>> {
  public:
    using Crdt::Crdt;

    // Adds an element of up to 1,024 bytes.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> add(const std::string &element,
                                          Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(AddToSet{key_, element, consistency});
    }

    // Removes an element, if this copy has it.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> remove(const std::string &element,
                                             Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(RemoveFromSet{key_, element, consistency});
    }

  private:
    friend Crdt;
    template <class = void> static std::set<std::string> read(const MergedData &data) {
        const auto found = data.sets.find(data.key);
        return found == data.sets.end() ? std::set<std::string>()
                                        : std::set(found->second.begin(), found->second.end());
    }
};

// A flag, which starts off. Of concurrent changes, on wins.
class Flag : public Crdt<Flag, bool> {
  public:
    using Crdt::Crdt;

    // Switches the flag on or off.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> set(bool on, Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(SetFlag{key_, on, consistency});
    }

  private:
    friend Crdt;
    template <class = void> static bool read(const MergedData &data) {
        return std::find(data.flags.begin(), data.flags.end(), data.key) != data.flags.end();
    }
};

// A register with a text; empty until it is set. The last writer wins.
class LwwRegister : public Crdt<LwwRegister, std::optional<std::string>> {
  public:
    using Crdt::Crdt;

    // Stores a text of up to 1 MiB.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> set(const std::string &value,
                                          Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(SetRegister{key_, value, consistency});
    }

  private:
    friend Crdt;
    template <class = void> static std::optional<std::string> read(const MergedData &data) {
        const auto found = data.registers.find(data.key);
        return found == data.registers.end() ? std::nullopt : std::optional(found->second);
    }
};

// All counters, sets, flags and registers at a key and below it.
class Data : public Crdt<Data, MergedData> {
  public:
    using Crdt::Crdt;

    // Removes those that this copy has. The keys can be used again.
    template <class = void>
    [[nodiscard]] Future<DataUpdated> remove(Consistency consistency = Consistency::local) const {
        return requests_.ask<DataUpdated>(RemoveData{key_, consistency});
    }

  private:
    friend Crdt;
    template <class = void> static MergedData read(const MergedData &data) { return data; }
};

// A copy of a replicated map: SystemView::replicated_map(). It has entries, whose values are messages, and data that
// merges: counters, sets, flags and registers.
class ReplicatedMap : public Handle<ReplicatedMap> {
  public:
    // The copy that a reference refers to, on any node.
    ReplicatedMap(SystemView system, Ref copy) : Handle({system, std::move(copy)}) {}

    // Stores a message under a key of 1 to 1,024 bytes. Completes when all reachable nodes have stored it.
    template <Sendable T> [[nodiscard]] Future<Entry> put(const std::string &key, const T &value) const {
        return requests_.ask<Entry>(PutEntry(key, value));
    }

    // Does the same, but the entry is removed when this node is no longer a member of the cluster.
    template <Sendable T> [[nodiscard]] Future<Entry> put_ephemeral(const std::string &key, const T &value) const {
        return requests_.ask<Entry>(PutEntry(key, value, true));
    }

    // Removes an entry, if there is one. Completes when all reachable nodes have removed it.
    template <class = void> [[nodiscard]] Future<Entry> remove(const std::string &key) const {
        return requests_.ask<Entry>(PutEntry(key));
    }

    // Returns the value of an entry in this copy; nothing if there is none. Fails as Entry::value() does.
    template <Sendable T> [[nodiscard]] Future<std::optional<T>> get(const std::string &key) const {
        return requests_.ask<Entry>(GetEntry{key}).read_with(+[](const Message &reply) {
            return reply.as<Entry>().value<T>();
        });
    }

    // Returns the entries whose keys start with a prefix, in the order of their keys. Fails with Code::too_large if
    // they have more than 16 MiB.
    template <class = void> [[nodiscard]] Future<std::vector<Entry>> entries(const std::string &prefix = {}) const {
        return requests_.ask<Entries>(GetEntries{prefix}).read_with(+[](const Message &reply) {
            return reply.as<Entries>().entries;
        });
    }

    // Calls a function with the entries whose keys start with a prefix: first the present ones, then each change. A
    // removed entry has no value. The function receives an Error if the map rejects the subscription or stops.
    template <class = void> Subscription changes(const std::string &prefix, OnChange<Entry> on_change) const {
        return motet::detail::ChangeReader<Entry, Entry>::spawn(
            requests_.system, {ref().path(), motet::detail::subscribing(ref(), SubscribeEntries{prefix}),
                               [](const Entry &entry) { return entry; }, std::move(on_change)});
    }

    // Return the values at a key: 1 to 1,024 bytes, without a slash at the end. They have the timeout and the trace of
    // this handle.
    [[nodiscard]] Counter counter(std::string key) const { return {requests_, std::move(key)}; }
    [[nodiscard]] ReplicatedSet set(std::string key) const { return {requests_, std::move(key)}; }
    [[nodiscard]] Flag flag(std::string key) const { return {requests_, std::move(key)}; }
    [[nodiscard]] LwwRegister lww_register(std::string key) const { return {requests_, std::move(key)}; }

    // Returns all counters, sets, flags and registers at a key and below it, as one value. Empty: all keys.
    [[nodiscard]] Data data(std::string key = {}) const { return {requests_, std::move(key)}; }
};

}  // namespace motet::map

namespace motet {

inline map::ReplicatedMap SystemView::replicated_map(const std::string &name) const {
    if (name.empty()) {
        throw Error(Code::bad_name, "a replicated map needs a name");
    }
    return {*this, spawn(Props::none().set("replicated-map", "on"), name)};
}

}  // namespace motet

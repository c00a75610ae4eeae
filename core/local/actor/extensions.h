// An Extension is the state that a higher module keeps for one system. A SpawnStrategy finds it by its class.
// Knows: when extensions start and close. Must never know: their work.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class EntityProvider;
class MethodRules;
class System;
struct OpenCall;

class Extension : public RefCounted {
  public:
    // Called for the result of Module::extend, when the rest of the node runs.
    virtual Status start(System &) { return {}; }

    // Returns false while the members lack data of this node that they need as soon as it is up. A wait for the node to
    // be up then takes a moment longer. Takes no lock.
    virtual bool is_ready() const { return true; }

    // Returns why the node should get no work now; empty: no reason. Any thread can call it.
    virtual std::string hindrance() const { return {}; }

    // Returns why messages wait at the proxy with a local path, or for the entity with a lasting path; empty: it does
    // not know. in_detail: as for InputGate::describe_wait(). Any thread can call it.
    virtual std::string explain_wait(const std::string & /*path*/, bool /*in_detail*/) { return {}; }

    // Returns the ref that gives an ask to the next host of its receiver, because it could not be sent to the actor
    // with this path on the last one; nullptr: that actor has no next host. Any thread can call it.
    virtual Ptr<ActorRef> find_next_host(const Envelope & /*unsent*/, std::string_view /*path*/) { return {}; }

    // Adds the open calls that only this extension knows of; see GracePeriod. Any thread can call it.
    virtual void list_calls(std::vector<OpenCall> & /*calls*/) {}

    // Called before the membership ends, and before and after the actors of users stop. The shutdown continues
    // when the extension releases the hold. It keeps it while it has accepted messages that it has not passed on.
    virtual void drain(std::shared_ptr<void> /*hold*/) {}

    // Called when the actors of users have stopped, while remoting still works. Blocks for at most the given time.
    virtual void close(Nanos) {}
};

class Extensions {
  public:
    // Keeps an extension until the system is destroyed.
    void add(Ptr<Extension> extension);

    // Returns nullptr if the system has no extension of this class.
    template <typename Class> Class *find() const {
        const std::lock_guard lock(mutex_);
        return find_locked<Class>();
    }

    // Returns the extension of this class, and creates it at its first use.
    template <typename Class> Class &get() {
        const std::lock_guard lock(mutex_);
        Class *found = find_locked<Class>();
        return found ? *found : static_cast<Class &>(**all_.insert(all_.begin(), make_counted<Class>()));
    }

    // The extension that finds entities, or nullptr. A program can ask for an entity with each request, so this takes
    // no lock.
    EntityProvider *entities() const { return entities_.load(std::memory_order_acquire); }
    void set_entities(EntityProvider *provider) { entities_.store(provider, std::memory_order_release); }

    // The rules for actors of a class with methods, or nullptr. They are set before the first such actor is spawned.
    const MethodRules *methods() const { return methods_; }
    void set_methods(const MethodRules *rules) { methods_ = rules; }

    bool are_ready() const;

    // Returns the first hindrance of an extension; empty: none has one.
    std::string hindrance() const;

    // Returns the first result of Extension::explain_wait() that is not empty.
    std::string explain_wait(const std::string &path, bool in_detail = true) const;

    // Returns the first result of Extension::find_next_host() that is not nullptr.
    Ptr<ActorRef> find_next_host(const Envelope &unsent, std::string_view path) const;

    void list_calls(std::vector<OpenCall> &calls) const;

    // Calls done when all are drained.
    void drain(std::function<void()> done) const;

    // Closes all, the newest first. deadline: a time of clock.
    void close(const Clock &clock, Nanos deadline);

  private:
    std::vector<Ptr<Extension>> all() const;

    template <typename Class> Class *find_locked() const MOTET_REQUIRES(mutex_) {
        for (const Ptr<Extension> &extension : all_) {
            if (auto *found = dynamic_cast<Class *>(extension.get())) {
                return found;
            }
        }
        return nullptr;
    }

    std::atomic<EntityProvider *> entities_{nullptr};
    const MethodRules *methods_ = nullptr;
    mutable std::mutex mutex_;
    std::vector<Ptr<Extension>> all_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet

#include "core/local/actor/extensions.h"

#include <algorithm>

namespace motet {

void Extensions::add(Ptr<Extension> extension) {
    const std::lock_guard lock(mutex_);
    all_.insert(all_.begin(), std::move(extension));
}

std::vector<Ptr<Extension>> Extensions::all() const {
    const std::lock_guard lock(mutex_);
    return all_;
}

bool Extensions::are_ready() const {
    const std::lock_guard lock(mutex_);
    return std::all_of(all_.begin(), all_.end(), [](const Ptr<Extension> &extension) { return extension->is_ready(); });
}

std::string Extensions::hindrance() const {
    for (const Ptr<Extension> &extension : all()) {
        if (std::string found = extension->hindrance(); !found.empty()) {
            return found;
        }
    }
    return {};
}

std::string Extensions::explain_wait(const std::string &path, bool in_detail) const {
    for (const Ptr<Extension> &extension : all()) {
        if (std::string text = extension->explain_wait(path, in_detail); !text.empty()) {
            return text;
        }
    }
    return {};
}

Ref Extensions::find_next_host(const Envelope &unsent, std::string_view path) const {
    for (const Ptr<Extension> &extension : all()) {
        if (Ref next = extension->find_next_host(unsent, path)) {
            return next;
        }
    }
    return {};
}

void Extensions::list_calls(std::vector<OpenCall> &calls) const {
    for (const Ptr<Extension> &extension : all()) {
        extension->list_calls(calls);
    }
}

void Extensions::drain(std::function<void()> done) const {
    const std::shared_ptr<void> hold(nullptr, [done = std::move(done)](void *) { done(); });
    for (const Ptr<Extension> &extension : all()) {
        extension->drain(hold);
    }
}

void Extensions::close(const Clock &clock, Nanos deadline) {
    for (const Ptr<Extension> &extension : all()) {
        extension->close(std::max<Nanos>(deadline - clock.now().mono, 0));
    }
}

}  // namespace motet

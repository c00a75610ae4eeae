#include "core/actor/extensions.h"

#include <algorithm>

namespace motet {

void Extensions::add(Ptr<Extension> extension) {
    const std::lock_guard lock(mutex_);
    all_.insert(all_.begin(), std::move(extension));
}

void Extensions::close(const Clock &clock, Nanos deadline) {
    std::vector<Ptr<Extension>> all;
    {
        const std::lock_guard lock(mutex_);
        all = all_;
    }
    for (const Ptr<Extension> &extension : all) {
        extension->close(std::max<Nanos>(deadline - clock.now().mono, 0));
    }
}

}  // namespace motet

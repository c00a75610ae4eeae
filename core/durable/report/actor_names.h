// How errors, the log and the console name a durable actor.
#pragma once

#include <string>

#include "core/local/actor/monitor/report.h"
#include "core/local/actor/path.h"
#include "core/store/store.h"

namespace motet::durable {

// Returns "accounts/ada" for an entity, and the path of another actor.
inline std::string name_in_text(const store::ActorId &actor) {
    return ActorId{actor.path, actor.path, actor.key}.text();
}

inline ActorId id_in_console(const store::ActorId &actor) { return {name_in_text(actor), actor.path, actor.key}; }

}  // namespace motet::durable

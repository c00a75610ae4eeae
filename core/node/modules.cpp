#include "core/node/modules.h"

#include "core/durable/properties.h"
#include "core/features/load/load_actor.h"
#include "core/features/map/properties.h"
#include "core/features/router/properties.h"
#include "core/features/ticket/tickets.h"
#include "core/features/topic/topics.h"
#include "core/local/actor/spawn/properties.h"
#include "core/remote/peer/placement.h"
#include "core/sharding/properties.h"

namespace motet {

Modules all_modules() {
    static constexpr const Module *kAll[] = {
        &kActorModule,             //
        &kRemoteModule,            //
        &kTicketModule,            //
        &kEntityModule,            //
        &durable::kDurableModule,  //
        &kMapModule,               //
        &kRouterModule,            //
        &kTopicModule,             //
        &kLoadModule,              //
    };
    return kAll;
}

}  // namespace motet

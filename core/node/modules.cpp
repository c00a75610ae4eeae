#include "core/node/modules.h"

#include "core/actor/properties.h"
#include "core/data/replicated_map.h"
#include "core/load/load_actor.h"
#include "core/process/properties.h"
#include "core/remote/placement.h"
#include "core/route/properties.h"
#include "core/singleton/properties.h"
#include "core/ticket/tickets.h"
#include "core/topic/topics.h"

namespace motet {

Modules all_modules() {
    static constexpr const Module *kAll[] = {
        &kActorModule,      //
        &kRemoteModule,     //
        &kTicketModule,     //
        &kSingletonModule,  //
        &kMapModule,        //
        &kRouterModule,     //
        &kProcessModule,    //
        &kTopicModule,      //
        &kLoadModule,       //
    };
    return kAll;
}

}  // namespace motet

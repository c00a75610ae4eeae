#include "core/node/modules.h"

#include "core/actor/properties.h"
#include "core/data/replicated_map.h"
#include "core/process/properties.h"
#include "core/remote/placement.h"
#include "core/route/properties.h"
#include "core/singleton/properties.h"

namespace motet {

Modules all_modules() {
    static constexpr const Module *kAll[] = {
        &kActorModule,      //
        &kRemoteModule,     //
        &kSingletonModule,  //
        &kMapModule,        //
        &kRouterModule,     //
        &kProcessModule,    //
    };
    return kAll;
}

}  // namespace motet

// PeerSettings has the settings for the parts of a peer, and the memory that all peers share.
#pragma once

#include <memory>

#include "core/base/config/config.h"
#include "core/remote/lane/large_receiver.h"
#include "core/remote/lane/large_sender.h"
#include "core/remote/lane/outbound_lane.h"
#include "core/remote/lane/shared_buffer.h"
#include "core/remote/peer/association.h"
#include "core/remote/peer/reliable_delivery.h"

namespace motet {

struct PeerSettings {
    static PeerSettings of(const Config &config);

    AssociationSettings association;
    ReliableSettings reliable;
    OutboundLane::Settings lane;
    LargeSender::Settings large_out;
    LargeReceiver::Settings large_in;
    Nanos idle_timeout;                   // after which unused connections are closed; 0: never
    size_t max_watchers;                  // the most watches of local actors by one peer
    std::shared_ptr<SharedBuffer> names;  // that all peers have defined
    std::shared_ptr<SharedBuffer> sent;   // frames that peers have not acknowledged
};

}  // namespace motet

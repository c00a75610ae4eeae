// The settings of ZmqTransport, which its parts share.
// Knows: values. Must never know: the configuration, sockets.
#pragma once

#include <string>

#include "core/base/clock.h"
#include "core/local/message/address.h"
#include "core/local/message/wire.h"
#include "core/remote/keys/authorized_keys.h"
#include "core/remote/keys/key_board.h"
#include "core/remote/transport/name_lookup.h"

namespace motet {

struct ZmqTransportSettings {
    size_t max_frame = 256 * 1024 + wire::kHeaderSize;  // a peer that sends a larger frame is disconnected
    int max_queued_frames = 64;                         // in ZeroMQ, for one connection and direction
    Nanos hello_timeout = 20 * kSecond;                 // for a peer that has opened a connection
    std::string thread_name = "motet-io";
    bool shares_thread = true;  // whether threads that wait may do the work of that thread
    NameLookup::Resolver resolver = look_up_host;
    std::string ipc_directory;   // of local sockets
    uint64_t unix_uid = 0;       // of this instance, which names its Unix socket; 0: all frames use ZeroMQ
    bool only_own_user = false;  // whether the TCP port refuses other users; only without curve
    CurveSettings curve;
    Ptr<KeyBoard> board;  // with the keys of the table of members; nullptr: all keys are in files
};

}  // namespace motet

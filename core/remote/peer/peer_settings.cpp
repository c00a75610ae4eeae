#include "core/remote/peer/peer_settings.h"

#include "core/base/config/keys.h"
#include "core/base/machine.h"

namespace motet {

namespace {

AssociationSettings association_settings(const Config &config) {
    AssociationSettings settings;
    settings.handshake_timeout = config.duration("remote.handshake-timeout");
    settings.reconnect_backoff = config.duration("remote.reconnect-backoff");
    return settings;
}

ReliableSettings reliable_settings(const Config &config) {
    ReliableSettings settings;
    settings.resend_interval = config.duration("remote.system-message-resend-interval");
    settings.buffer = static_cast<size_t>(config.integer("remote.system-message-buffer"));
    return settings;
}

size_t size_of(const Config &config, KeyOf<Kind::size> key) { return static_cast<size_t>(config.size(key)); }

}  // namespace

PeerSettings PeerSettings::of(const Config &config) {
    constexpr size_t kPeersAtOnce = 4;                        // peers that can have full queues at the same time
    constexpr size_t kMaxNamesOfAllPeers = size_t{16} << 20;  // bytes that the names of all peers take
    constexpr size_t kMaxSent = size_t{16} << 20;             // bytes of frames that peers have not acknowledged
    const size_t max_frame = size_of(config, "remote.max-frame-size");
    const size_t max_message = size_of(config, "remote.max-message-size");
    const size_t queue = size_of(config, "remote.queue-size");
    const size_t large_queue = std::max(size_of(config, "remote.large-queue-size"), max_message);
    // A message that is not large must fit in a frame with all its names.
    const size_t large = std::min(size_of(config, "remote.large-message-size"), max_frame / 2);
    // A quarter of the memory at most, but so much that the half for clients takes the largest message.
    const size_t all_large = std::min(kPeersAtOnce * large_queue, std::max(memory_limit() / 4, 2 * max_message));
    PeerSettings settings{association_settings(config),
                          reliable_settings(config),
                          {max_frame, queue, std::make_shared<SharedBuffer>(kPeersAtOnce * queue)},
                          {large, max_message, large_queue, max_frame, std::make_shared<SharedBuffer>(all_large)},
                          {max_message, large_queue},
                          config.duration("remote.idle-timeout"),
                          static_cast<size_t>(config.integer("remote.watch.max-watchers")),
                          std::make_shared<SharedBuffer>(kMaxNamesOfAllPeers),
                          std::make_shared<SharedBuffer>(kMaxSent)};
    settings.large_in.buffer = std::make_shared<SharedBuffer>(all_large);
    return settings;
}

}  // namespace motet

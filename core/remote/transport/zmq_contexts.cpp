#include "core/remote/transport/zmq_contexts.h"

#include <cerrno>
#include <cstdlib>
#include <zmq.hpp>

#include "core/base/machine.h"

namespace motet {

namespace {

constexpr int kIoThreads = 2;  // with a single one, the other lanes would wait while it receives megabytes

// What ZeroMQ needs, with a reserve.
constexpr int kFilesToStart = 32;   // with the lanes to the first peer
constexpr int kThreadsToStart = 8;  // with the thread for large messages
constexpr int kFilesOfLane = 8;     // a socket and its monitor
constexpr int kFilesOfContext = 8;
constexpr int kThreadsOfContext = 4;

// ZMQ_ZERO_COPY_RECV, which zmq.h defines only for builds with drafts. If it is off, a connection needs one page less.
// A small frame is then copied, which costs less than a new buffer for the next frame.
constexpr int kZeroCopyReceive = 10;

// ZeroMQ calls malloc() for each frame that arrives. glibc would return that memory to the operating system, which
// clears each page again for the next frame. After one large free(), glibc keeps such memory, unless the user has
// configured it otherwise: see M_MMAP_THRESHOLD in mallopt(3).
void keep_memory_of_frames() {
    constexpr size_t kLarge = size_t{4} * 1024 * 1024;
    void *volatile large = std::malloc(kLarge);  // without volatile, the compiler removes both calls
    std::free(large);
}

std::unique_ptr<zmq::context_t> make_context(int threads) {
    auto context = std::make_unique<zmq::context_t>(threads);
    context->set(zmq::ctxopt::blocky, 0);
    zmq_ctx_set(context->handle(), kZeroCopyReceive, 0);
    return context;
}

// Throws what ZeroMQ throws if no socket is left.
void require_free(int files, int threads) {
    if (const Status free = check_free(files, threads); !free.ok()) {
        errno = free.code() == Code::NO_THREAD ? EAGAIN : EMFILE;
        throw zmq::error_t();
    }
}

}  // namespace

ZmqContexts::ZmqContexts() = default;

ZmqContexts::~ZmqContexts() = default;

Result<zmq::context_t *> ZmqContexts::open() {
    if (Status free = check_free(kFilesToStart, kThreadsToStart); !free.ok()) {
        return free;
    }
    keep_memory_of_frames();
    main_ = make_context(kIoThreads);
    return main_.get();
}

zmq::context_t &ZmqContexts::for_lane(wire::Lane lane) {
    if (lane == wire::Lane::large && !large_) {
        require_free(kFilesOfLane + kFilesOfContext, kThreadsOfContext);
        large_ = make_context(1);
    } else {
        require_free(kFilesOfLane, 0);
    }
    return lane == wire::Lane::large ? *large_ : *main_;
}

void ZmqContexts::close() {
    main_.reset();
    large_.reset();
}

}  // namespace motet

// motet_future is the handle of a future.
// Knows: the future, and the view of its reply. Must never know: what it waits for.
#pragma once

#include <motet/ask.h>

#include <optional>

#include "capi/src/objects.h"
#include "core/base/spin_lock.h"
#include "core/local/actor/ask/future.h"

struct motet_future : motet::capi::OfProcess, motet::Pooled {
    const motet::Ptr<motet::Future> future;
    mutable motet::SpinLock lock;                     // not std::call_once, which makes a system call in glibc
    mutable std::optional<motet_message> reply = {};  // created when it is read

    explicit motet_future(motet::Ptr<motet::Future> of) : future(std::move(of)) {}
};

namespace motet::capi {

inline std::optional<motet_message> view_of_reply(const Envelope *envelope) {
    return envelope == nullptr ? std::nullopt
                               : std::optional<motet_message>(std::in_place, envelope, envelope->trace());
}

// Calls a function with the result of a future: code, message, reply.
template <typename Call> auto with_outcome(const Future &future, Call &&call) {
    const Status &status = future.status();
    std::optional<motet_message> reply = view_of_reply(future.reply());
    return call(to_number(status.code()), status.ok() ? nullptr : status.message().c_str(), reply ? &*reply : nullptr);
}

// Passes a future to the caller.
inline Status give(Result<Ptr<Future>> future, motet_future_t **out) {
    if (!future.ok()) {
        return std::move(future.status());
    }
    *out = new motet_future(std::move(future.value()));
    return {};
}

}  // namespace motet::capi

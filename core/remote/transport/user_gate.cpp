#include "core/remote/transport/user_gate.h"

#include <unistd.h>

#include "core/base/user.h"
#include "core/remote/transport/socket_info.h"

namespace motet {

void UserGate::closed(int file) {
    File &known = files_[file];
    known.closed_at = ++ended_;
    known.is_checked = false;
    if (known.own_until == kStillOpen) {
        known.own_until = ended_;
    }
    unchecked_.erase(file);
    silent_.erase(file);
    strangers_.erase(file);
}

// The answer of the kernel counts only if the descriptor has kept its connection meanwhile.
void UserGate::check(int file) {
    const File before = files_[file];
    if (before.is_checked) {
        return;
    }
    const Result<uid_t> owner = owner_of_(file);
    read_events_();
    File &known = files_[file];
    if (known.closed_at != before.closed_at || owner.status().code() == Code::CLOSED) {
        return;
    }
    known.is_checked = true;
    if (owner.ok() && owner.value() == geteuid()) {
        known.own_from = known.own_until == known.closed_at ? known.own_from : known.closed_at;
        known.own_until = kStillOpen;
        silent_.insert(file);
        return;
    }
    strangers_.insert(file);
    refused_.push_back("a connection from " + remote_place(file) +
                       (owner.ok() ? " of the user " + name_of_user(owner.value())
                                   : ", whose user is unknown (" + owner.status().message() + ')') +
                       ": a node without keys accepts only its own user; set cluster.url or remote.curve.key-file, or "
                       "accept all users with remote.curve.enabled = off");
}

// A caller waits for the answer, so the kernel still knows its user even if it will leave right after its frames. Only
// on_frame() protects the node. A refusal here merely tells a stranger the reason.
std::optional<uint64_t> UserGate::stamp() {
    read_events_();
    for (const int file : std::exchange(unchecked_, {})) {
        check(file);
    }
    if (silent_.empty() && unchecked_.empty() && !strangers_.empty()) {
        strangers_.erase(strangers_.begin());
        return std::nullopt;
    }
    return ended_;
}

UserGate::Verdict UserGate::on_frame(int file, uint64_t stamp) {
    const File &known = files_[file];
    if (!known.is_own(stamp) && known.closed_at <= stamp) {
        check(file);
    }
    if (known.closed_at > stamp) {
        return known.is_own(stamp) ? Verdict::admit : Verdict::drop;
    }
    silent_.erase(file);
    strangers_.erase(file);
    return known.is_own(stamp) ? Verdict::admit : Verdict::disconnect;
}

}  // namespace motet

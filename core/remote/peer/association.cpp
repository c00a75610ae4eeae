#include "core/remote/peer/association.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet {

using EffectKind = Association::Effect::Kind;

const char *Association::name(State state) {
    switch (state) {
    case State::idle:
        return "idle";
    case State::handshaking:
        return "handshaking";
    case State::active:
        return "active";
    case State::gated:
        return "gated";
    case State::quarantined:
        return "quarantined";
    }
    return "";
}

Association::Effects Association::start_handshake(Now now) {
    state_ = State::handshaking;
    await_welcome(now);
    return {{EffectKind::connect, {}}, {EffectKind::send_hello, {}}};
}

void Association::await_welcome(Now now) {
    last_failure_.clear();
    connected_at_ = now.mono;
    until_ = now.mono + timeout();
    pause_ = settings_.handshake_retry;
    retry_at_ = now.mono + pause_;
}

Nanos Association::timeout() const {
    return state_ == State::active && contact_ == Contact::outage ? kOutage : settings_.handshake_timeout;
}

// Returns whether the association is active and waits for the answer to a HELLO.
bool Association::is_confirming() const {
    return state_ == State::active && contact_ != Contact::called && contact_ != Contact::confirmed;
}

Association::Effects Association::activate(uint64_t uid, uint64_t session_generation, bool inbound) {
    Effects effects;
    bool has_connection = !inbound;  // on which the WELCOME has arrived
    // An instance that has missed the acknowledgment of its shutdown notice calls again, but it reads no messages.
    has_shut_down_ = has_shut_down_ && !is_another(uid, session_generation);
    if (uid_ != 0 && is_another(uid, session_generation)) {
        const char *reason = uid == uid_ ? "the node has ended its session with this one" : "the node was restarted";
        const bool had_answered = is_confirmed() || is_renewing();  // otherwise, queued messages are for any instance
        if (state_ == State::active && had_answered) {
            effects.push_back({EffectKind::reset, reason});
            has_connection = false;
        }
        if (state_ == State::active) {
            effects.push_back({EffectKind::disassociated, reason, inbound_});
        }
        effects.push_back({EffectKind::new_instance, {}});
    }
    if (session_generation != 0 && is_another(uid, session_generation)) {
        effects.push_back({EffectKind::send_hello, {}});  // frames must follow a HELLO that names their session
    }
    session_generation_ = uid == uid_ ? std::max(session_generation_, session_generation) : session_generation;
    if (uid != uid_) {
        if (history_.replace(uid_, uid)) {
            effects.push_back({EffectKind::new_session, {}});
        }
        secret_ = 0;
        proved_ = false;
        verifying_since_.reset();
    }
    answered_ = !inbound;
    uid_ = uid;
    has_ended_session_ = false;
    contact_ = has_connection                                          ? Contact::confirmed
               : inbound && (state_ == State::handshaking || probing_) ? Contact::asked
                                                                       : Contact::called;
    until_ = probing_ ? retry_at_ + settings_.handshake_timeout : until_;
    renewable_at_ = 0;
    state_ = State::active;
    inbound_ = inbound;
    probing_ = false;
    effects.push_back({EffectKind::associated, {}, inbound});
    return effects;
}

Association::Effects Association::gate(Now now, Effect::Kind event, const std::string &reason) {
    state_ = is_quarantined(uid_) ? State::quarantined : State::gated;
    until_ = now.mono + settings_.reconnect_backoff;
    probing_ = false;
    refused_ = false;
    return {{EffectKind::reset, reason}, {event, reason, inbound_ && event == EffectKind::disassociated}};
}

Association::Effects Association::unused(const std::string &reason) {
    if (state_ != State::active) {
        return {};
    }
    state_ = State::idle;
    return {{EffectKind::close, reason}, {EffectKind::disassociated, reason, inbound_}};
}

Association::Effects Association::wanted(Now now) {
    constexpr Nanos kShortestProbe = 5 * kSecond;
    if (state_ == State::idle || (state_ == State::gated && now.mono >= until_)) {
        return start_handshake(now);
    }
    if ((state_ == State::quarantined || (state_ == State::gated && !refused_)) && !probing_) {
        // A handshake follows the probe of a gated peer. After a quarantine, the probe is the only way to meet a new
        // instance.
        const Nanos duration = std::max(settings_.reconnect_backoff, kShortestProbe);
        probing_ = true;
        connected_at_ = now.mono;
        until_ = state_ == State::gated ? until_ : now.mono + duration;
        pause_ = settings_.handshake_retry;
        retry_at_ = now.mono + pause_;
        return {{EffectKind::connect, {}}, {EffectKind::send_hello, {}}};
    }
    return {};
}

Association::Effects Association::hello(Now now, uint64_t uid, uint64_t session_generation, const Caller &caller) {
    if (const std::string *reason = history_.quarantine_reason(uid)) {
        return {{EffectKind::send_reject, *reason}};
    }
    const bool is_known = caller.secret != 0 && caller.secret == secret_;
    // A replaced instance has proved its address at an earlier time. That counts only if the current one is silent.
    const bool is_late = state_ == State::active && history_.was_replaced(uid) && !is_verification_overdue(now);
    if (!has_shut_down_ && (is_late || (answered_ && !caller.there && !is_known))) {
        return verify_instance(now);
    }
    if (secret_ != 0 && !is_known && !proved_ && uid == uid_) {  // the previous sender may have invented its generation
        session_generation_ = std::min(session_generation_, session_generation);
    }
    const bool answered = caller.there || (answered_ && is_known);
    const bool proved = caller.there || (proved_ && is_known);
    Effects effects;
    // An instance that has shut down gets its WELCOME, but no association: that would keep it known for minutes.
    if ((state_ != State::active && !has_shut_down_) || is_another(uid, session_generation)) {
        effects = activate(uid, session_generation, true);
    }
    answered_ = answered;
    secret_ = caller.secret;
    proved_ = proved;
    effects.push_back({EffectKind::send_welcome, {}});
    return effects;
}

// Sends a HELLO to find out which instance is at the address. If none answers on the open connections, the address may
// belong to another host by now.
Association::Effects Association::verify_instance(Now now) {
    if (state_ == State::active) {
        if (is_confirmed() && is_verification_overdue(now)) {
            verifying_since_.reset();
            return renew(now, Contact::outage);
        }
        verifying_since_ = verifying_since_.value_or(now.mono);
    } else if (state_ != State::handshaking && !probing_) {
        refused_ = false;
        return wanted(now);
    }
    return {{EffectKind::ask, {}}};
}

bool Association::is_verification_overdue(Now now) const {
    return verifying_since_ && now.mono - *verifying_since_ >= settings_.handshake_retry;
}

Association::Effects Association::welcome(Now now, uint64_t uid, uint64_t session_generation) {
    const bool confirming = is_confirming() || verifying_since_;
    verifying_since_.reset();
    if (state_ != State::handshaking && !probing_ && !confirming) {
        return {};
    }
    const std::string *quarantined = history_.quarantine_reason(uid);
    if (quarantined && probing_) {
        return {};  // the quarantined instance still runs: the node waits for its successor
    }
    if (quarantined) {
        const bool another = uid_ != 0 && uid_ != uid;
        if (another) {
            history_.replace(uid_, uid);
        }
        uid_ = uid;
        Effects effects = gate(now, EffectKind::association_error, "the node there is quarantined: " + *quarantined);
        if (another) {
            effects.push_back({EffectKind::new_instance, {}});
        }
        return effects;
    }
    if (confirming && !is_another(uid, session_generation)) {
        contact_ = Contact::confirmed;
        answered_ = true;
        return {};
    }
    return activate(uid, session_generation, false);
}

void Association::confirm(Now now) {
    if (contact_ == Contact::called) {
        contact_ = Contact::asked;
        await_welcome(now);
    }
}

Association::Effects Association::renew(Now now, Contact why) {
    if (is_confirmed()) {
        contact_ = why;
        await_welcome(now);
    }
    return {{EffectKind::renew, {}}};
}

Association::Effects Association::rejected(Now now, wire::RejectCode code, const std::string &reason) {
    if (state_ == State::active && code == wire::RejectCode::no_handshake) {
        // The peer does not know this node, is not the expected instance, or has received no HELLO since the link
        // broke.
        return is_confirmed() ? link_lost(now, reason) : Effects();
    }
    const bool by_quarantine = code == wire::RejectCode::quarantined;
    Effects effects;
    if (state_ == State::active && by_quarantine) {
        effects = gate(now, EffectKind::disassociated, reason);
    } else if (state_ == State::handshaking && code != wire::RejectCode::no_handshake) {
        effects = gate(now, EffectKind::association_error, reason);
    } else {
        return {};
    }
    refused_ = true;
    informs_until_ = 0;
    if (by_quarantine) {
        effects.push_back({EffectKind::quarantined_by_peer, reason});
        end_session(effects);
    }
    return effects;
}

void Association::end_session(Effects &effects) {
    if (has_session()) {
        has_ended_session_ = true;
        effects.push_back({EffectKind::new_instance, {}});
        effects.push_back({EffectKind::new_session, {}});
    }
}

Association::Effects Association::link_lost(Now now, const std::string &reason) {
    // During a handshake or an outage, the transport retries until the timeout. The peer may be about to start.
    if (state_ != State::active || contact_ == Contact::outage) {
        last_failure_ = reason;
        return {};
    }
    // Each lane reports a break by itself. ZeroMQ can do that so late that the report seems to be about the next
    // connection.
    if (!is_confirmed() || now.mono + Nanos{wire::kLanes - 1} * settings_.reconnect_backoff < renewable_at_) {
        return gate(now, EffectKind::disassociated, reason);
    }
    renewable_at_ = std::max(renewable_at_, now.mono) + settings_.reconnect_backoff;
    return renew(now, Contact::renewing);
}

Association::Effects Association::link_mistrusted(Now now, const std::string &reason) {
    if (!is_confirming()) {
        return link_lost(now, reason);
    }
    renewable_at_ = 0;  // as in link_outdated()
    last_failure_ = reason;
    return {};
}

Association::Effects Association::link_outdated(Now now) {
    renewable_at_ = 0;  // a loss just before had the same harmless cause
    return renew(now, Contact::renewing);
}

Association::Effects Association::link_silent(Now now) {
    MOTET_ASSERT(state() == State::active);
    return is_confirmed() || is_renewing() ? renew(now, Contact::outage) : Effects();
}

Association::Effects Association::evict(Now now, const std::string &reason) {
    return state_ == State::active ? gate(now, EffectKind::disassociated, reason) : Effects();
}

Association::Effects Association::on_shutdown_notice(Now now, const std::string &reason) {
    has_shut_down_ = true;
    return evict(now, reason);
}

Association::Effects Association::lose_contact(Now now, const std::string &reason) {
    if (!has_session()) {
        return {};
    }
    const bool was_active = state_ == State::active;
    Effects effects = gate(now, EffectKind::quarantined, reason);
    effects.back().inbound = inbound_;
    informs_until_ = now.mono + kInforming;
    if (was_active) {
        effects.push_back({EffectKind::disassociated, reason, inbound_});
    }
    end_session(effects);
    return effects;
}

Association::Effects Association::quarantine(uint64_t uid, const std::string &reason) {
    if (uid == 0 || is_quarantined(uid)) {
        return {};
    }
    history_.quarantine(uid, reason);
    if (uid != uid_) {
        return {};
    }
    Effects effects = {{EffectKind::quarantined, reason, inbound_}, {EffectKind::reset, reason}};
    if (state_ == State::active) {
        effects.push_back({EffectKind::disassociated, reason, inbound_});
    }
    effects.push_back({EffectKind::new_instance, {}});
    state_ = State::quarantined;
    probing_ = false;
    return effects;
}

bool Association::expect(uint64_t uid) {
    const bool readmitted = history_.end_quarantine(uid) && uid == uid_;
    if (state_ == State::gated || state_ == State::quarantined) {
        state_ = State::idle;
        probing_ = false;
    }
    has_ended_session_ = has_ended_session_ || readmitted;
    return readmitted;
}

Association::Effects Association::tick(Now now, bool is_lossless) {
    if (state_ == State::gated && now.mono >= until_) {
        state_ = State::idle;
    }
    if (probing_ && now.mono >= until_) {
        probing_ = false;
        return {{EffectKind::reset, "no valid node has answered"}};
    }
    const bool confirming = is_confirming();
    if (state_ != State::handshaking && !confirming && !probing_) {
        return {};
    }
    if (now.mono >= until_) {
        return gate(now, confirming ? EffectKind::disassociated : EffectKind::association_error,
                    "no answer to the handshake within " + std::to_string(timeout() / kMillisecond) + " ms" +
                        (last_failure_.empty() ? "" : "; at last: " + last_failure_));
    }
    if (now.mono >= retry_at_) {
        // After an outage, a new connection works at once. An old one may stay silent for as long as the outage lasted.
        // But if nothing is lost, the peer is probably overloaded, and each new connection would cost it another
        // exchange of keys, which it might never finish in time. Only a proxy can acknowledge what it then loses.
        pause_ += pause_ / 4;
        retry_at_ = now.mono + pause_;
        if (is_lossless && now.mono - connected_at_ < settings_.handshake_timeout / 2) {
            return {{EffectKind::send_hello, {}}};
        }
        connected_at_ = now.mono;
        return {{EffectKind::renew, {}}};
    }
    return {};
}

void Association::forget() {
    MOTET_ASSERT(state() == State::idle);
    uid_ = 0;
    session_generation_ = 0;
    has_shut_down_ = false;
    has_ended_session_ = false;
    answered_ = false;
    secret_ = 0;
    proved_ = false;
}

std::optional<Nanos> Association::deadline() const {
    switch (state_) {
    case State::handshaking:
        return std::min(until_, retry_at_);
    case State::active:
        return is_confirming() ? std::optional(std::min(until_, retry_at_)) : std::nullopt;
    case State::gated:
        return probing_ ? std::min(until_, retry_at_) : until_;
    case State::quarantined:
        return probing_ ? std::optional(std::min(until_, retry_at_)) : std::nullopt;
    default:
        return std::nullopt;
    }
}

}  // namespace motet

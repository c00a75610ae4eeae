#include "core/sharding/partition/proxy_machine.h"

#include <algorithm>
#include <utility>

#include "core/base/assertion.h"

namespace motet {

ProxyMachine::Effects ProxyMachine::on_change(const Facts &facts) {
    Effects effects;
    if (state_ == State::finished) {
        return effects;
    }
    const Assignment &assignment = facts.assignment;
    const bool has_other_nodes = follow_nodes(facts);
    awaits_owner_ = must_await_owner(facts);
    advance_actor(facts, effects);
    const bool is_local = assignment.is_owned_by(self_) || (has_actor() && !facts.has_stragglers && !facts.is_void);
    Route route = is_local ? route_to_local(facts, effects) : route_to_others(facts, effects);
    if (!assignment.fits) {
        route = assignment.postponed > 0 ? Route::wait : Route::incompatible;
    } else if (assignment.over && is_singleton_) {
        route = Route::ended;
    } else if (route == Route::wait) {
        ask_keeper(facts, effects);
    }
    MOTET_ASSERT(route != Route::local || (has_actor() && !is_ending()));
    if (std::exchange(route_, route) != route || has_other_nodes) {
        effects.list.push_back(Effect::reroute);
    }
    if (facts.backlog != Backlog::empty && route != Route::wait && route != Route::stranded &&
        route != Route::successor) {
        effects.list.push_back(Effect::release);
    }
    if (!transfers_.empty()) {  // the question or its answer can be lost with a connection
        effects.list.push_back(Effect::ask_arrival);
        effects.check_in = effects.check_in > 0 ? std::min(effects.check_in, kAskAgain) : kAskAgain;
    }
    if (assignment.postponed > 0 && (effects.check_in == 0 || assignment.postponed < effects.check_in)) {
        effects.check_in = assignment.postponed;
    }
    return effects;
}

// Returns whether the owner or the successor has changed.
bool ProxyMachine::follow_nodes(const Facts &facts) {
    const UniqueAddress owner = facts.assignment.owner.value_or(UniqueAddress());
    const UniqueAddress successor = facts.assignment.successor.value_or(UniqueAddress());
    const bool has_other_owner = !(owner_ == owner);
    const bool has_other_successor = !(std::exchange(successor_, successor) == successor);
    if (has_other_owner) {
        keeper_ = host_.value_or(owner_);
        owner_ = owner;
        question_ = facts.secret;
        owner_since_ = facts.now;
    }
    // The owner may still run the actor in an older state, and stop it for a state between that one and this one. Later
    // any state will do, because two nodes rarely have the same one while member data change all the time.
    question_state_ = facts.now - owner_since_ < kSpread ? facts.assignment.state : 0;
    const bool reaches_host = sends_to_keeper() ? host_->uid == facts.reached_keeper : facts.assignment.reachable;
    if (has_other_owner || !reaches_host || facts.is_adrift) {
        host_.reset();  // another instance can be at the address of an unreachable host later
    }
    if (facts.hurries) {
        std::erase_if(transfers_, [this](const auto &entry) { return !(entry.first == successor_); });
    }
    return has_other_owner || has_other_successor;
}

// The actor continues until all members know the next owner, and their last messages have arrived. These can be far
// behind the gossip, in a queue or at a broken connection. Later messages wait on their nodes until the actor has
// started there. So no message is forwarded twice, and they arrive in order.
void ProxyMachine::advance_actor(const Facts &facts, Effects &effects) {
    const Assignment &assignment = facts.assignment;
    if (!has_actor()) {
        return;
    }
    if (facts.is_void) {
        if (std::exchange(state_, State::aborting) != State::aborting) {
            effects.list.push_back(Effect::abort);
        }
        return;
    }
    if (assignment.is_owned_by(self_)) {
        state_ = is_ending() ? state_ : State::running;  // a stop cannot be taken back
        return;
    }
    const bool awaits_member = assignment.is_blocked && !assignment.leaves && !facts.hurries && !is_ending();
    if (state_ == State::running || awaits_member) {
        state_ = awaits_member ? State::lingering : State::outgoing;
        // A handler that begins at this moment gets its grace period too, and the move still ends within two of these.
        linger_until_ = facts.now + facts.grace_period - std::min(facts.grace_period / 4, 2 * kSecond);
    }
    const bool may_linger = facts.is_held_up && assignment.successor && facts.now < linger_until_ && !facts.hurries;
    if (state_ == State::stopping && may_linger) {
        effects.list.push_back(Effect::resume);
    } else if (state_ == State::lingering && facts.hurries) {
        effects.list.push_back(Effect::recall);  // there is no time to wait for the answers
    }
    if ((state_ == State::outgoing && !assignment.keeps) ||
        (state_ == State::lingering && !may_linger && !awaits_member)) {
        state_ = State::draining;
        deadline_ = facts.now + kPatience;
        stop_at_ = facts.now + kInFlight;
        recall_at_ = find_at_ = facts.now;
    }
    advance_stop(facts, effects);
}

void ProxyMachine::advance_stop(const Facts &facts, Effects &effects) {
    if (state_ == State::draining && facts.has_senders && !facts.hurries) {
        ask_senders(facts.now, effects);
    } else if (state_ == State::draining && (facts.now >= stop_at_ || facts.hurries)) {
        state_ = State::stopping;
        deadline_ = facts.now + kPatience;
        interrupt_at_ = facts.now + facts.grace_period;
        effects.list.push_back(Effect::stop);
    }
    if (state_ == State::stopping && facts.hurries) {
        state_ = State::aborting;
        effects.list.push_back(Effect::abort);
    } else if (state_ == State::stopping && facts.now >= interrupt_at_) {
        interrupt_at_ = INT64_MAX;
        effects.list.push_back(Effect::interrupt);
    }
    if (state_ != State::outgoing && state_ != State::lingering && facts.now >= deadline_) {
        deadline_ = INT64_MAX;
        effects.list.push_back(Effect::report_slow);
    }
}

// A proxy that has stopped cannot answer a recall. The search for it is rare, because it leaves a dead letter if its
// node has crashed.
void ProxyMachine::ask_senders(Nanos now, Effects &effects) {
    if (now >= recall_at_) {
        recall_at_ = now + kAskAgain;
        effects.list.push_back(Effect::recall);
    }
    if (now >= find_at_) {
        find_at_ = now + kPatience;
        effects.list.push_back(Effect::find_senders);
    }
}

// This node is the owner, or still has the whole actor.
ProxyMachine::Route ProxyMachine::route_to_local(const Facts &facts, Effects &effects) const {
    switch (state_) {
    case State::running:
        return Route::local;
    case State::outgoing:
    case State::lingering:
    case State::draining:
        effects.check_in = state_ == State::draining && facts.now < stop_at_ ? stop_at_ - facts.now : kAskAgain;
        return Route::local;
    case State::stopping:
    case State::aborting:
        if (facts.has_stragglers && transfers_.empty() && !facts.is_void) {
            effects.list.push_back(Effect::reacquire);
        } else if (state_ == State::stopping && facts.is_held_up && facts.assignment.is_owned_by(self_)) {
            effects.list.push_back(Effect::resume);
        }
        effects.check_in = kStoppingTick;
        break;
    case State::absent:
        if (facts.assignment.wait == 0 && transfers_.empty()) {  // else these messages come back later
            effects.list.push_back(Effect::acquire);
        }
        effects.check_in = std::max(facts.assignment.wait, kAskAgain);
        return host_ ? Route::owner : Route::wait;  // the previous owner may linger
    case State::finished:
        break;
    }
    return Route::wait;
}

// The own messages of this node wait until the actor runs, because older ones of them may still be with other nodes.
ProxyMachine::Route ProxyMachine::route_to_others(const Facts &facts, Effects &effects) {
    const Assignment &assignment = facts.assignment;
    // What the actor has left must be handed over, so that the owner knows that it is older than other messages.
    const bool hands_over =
        facts.backlog == Backlog::inherited && !facts.is_void && (has_actor() || !transfers_.empty());
    if (host_ && !hands_over) {
        return Route::owner;
    }
    if (assignment.leaves && !awaits_owner_ && (!has_actor() || facts.hurries)) {
        transfer(Effect::transfer, facts, effects);
        return assignment.successor ? Route::successor : Route::stranded;
    }
    if (facts.backlog == Backlog::empty && !awaits_owner_) {
        return Route::wait;
    }
    if (facts.is_adrift) {
        effects.check_in = kAskAgain;
    } else if (assignment.owner && assignment.reachable) {
        if (facts.backlog == Backlog::inherited) {
            transfer(Effect::pass_on, facts, effects);
        }
        effects.list.push_back(Effect::ask_owner);
        effects.check_in = awaits_owner_ ? kInFlight : kAskAgain;
    } else if (!assignment.owner && assignment.fits) {
        effects.list.push_back(Effect::report_unowned);
    }
    return Route::wait;
}

// While no partition can start, the previous owner lingers, unless it had already stopped the actor.
void ProxyMachine::ask_keeper(const Facts &facts, Effects &effects) const {
    if (!facts.assignment.is_blocked || facts.backlog != Backlog::own || has_actor() || keeper_.uid == 0 ||
        keeper_ == owner_ || !transfers_.empty() || facts.is_adrift) {
        return;
    }
    if (facts.reached_keeper == keeper_.uid) {
        effects.list.push_back(Effect::ask_keeper);
    }
    effects.check_in = effects.check_in > 0 ? std::min(effects.check_in, kAskAgain) : kAskAgain;
}

// A node that has ended cannot answer whether it holds the partition. From then on no actor starts until it is removed
// and a quorum knows the next epoch. In a quick rolling restart the next node has ended by then. So each node stays
// until all actors run.
bool ProxyMachine::must_await_owner(const Facts &facts) {
    if (facts.assignment.leaves && !stay_until_) {
        stay_until_ = facts.now + kLongestStay;
    }
    return facts.assignment.awaits_start && !host_ && !facts.hurries && facts.now < stay_until_.value_or(INT64_MAX);
}

// The successor handles these messages before its own. If it is no longer the owner when they arrive, it passes them
// on. Until then no node may start the actor.
void ProxyMachine::transfer(Effect how, const Facts &facts, Effects &effects) {
    if (facts.assignment.successor && facts.backlog != Backlog::empty) {
        transfers_[successor_] = facts.secret;
        effects.list.push_back(how);
    }
}

ProxyMachine::Effects ProxyMachine::on_started(const Facts &facts) {
    MOTET_ASSERT((state_ == State::absent || is_ending()) && transfers_.empty());
    state_ = is_ending() && !facts.assignment.is_owned_by(self_) ? State::lingering : State::running;
    host_.reset();
    return on_change(facts);
}

// A partition that has stopped by itself starts again after a pause, or with its next message.
ProxyMachine::Effects ProxyMachine::on_stopped(const Facts &facts) {
    MOTET_ASSERT(has_actor());
    const bool was_handed_over = is_ending();
    route_ = Route::wait;
    if (!was_handed_over && is_singleton_) {
        state_ = State::finished;
        return {{Effect::reroute, Effect::finish}};
    }
    state_ = State::absent;
    Effects effects{{Effect::reroute}, was_handed_over ? 1 : kAskAgain};
    follow_nodes(facts);
    if (was_handed_over && !facts.is_void) {
        transfer(Effect::transfer, facts, effects);
    }
    stay_until_.reset();  // the next owner can start only now
    awaits_owner_ = must_await_owner(facts);
    return effects;
}

ProxyMachine::Effects ProxyMachine::on_answer(const HandoverMark &mark, const Facts &facts) {
    if (host_ || mark.node == 0 || mark.number != question_ || (mark.node != owner_.uid && mark.node != keeper_.uid)) {
        return {};
    }
    host_ = mark.node == owner_.uid ? owner_ : keeper_;
    keeper_ = sends_to_keeper() ? keeper_ : UniqueAddress();
    return on_change(facts);
}

HandoverMark ProxyMachine::question_for(const UniqueAddress &keeper) {
    keeper_ = keeper;
    return {keeper.uid, question_};
}

// The owner can be asked while it still sees an earlier state. A node that lingers knows that it is not the owner, so
// its recall is the only sign that it is about to stop.
ProxyMachine::Effects ProxyMachine::on_recall(uint64_t node, const Facts &facts) {
    return sends_to(node) && owner_.uid != node ? on_owner_lost(facts) : on_change(facts);
}

void ProxyMachine::become(UniqueAddress self) {
    self_ = std::move(self);
    owner_ = keeper_ = {};
    host_.reset();
    transfers_.clear();
}

ProxyMachine::Effects ProxyMachine::on_owner_lost(const Facts &facts) {
    host_.reset();
    question_ = facts.secret;  // an earlier answer can be from before the loss
    return on_change(facts);
}

void ProxyMachine::on_arrival(uint64_t secret) {
    std::erase_if(transfers_, [secret](const auto &entry) { return entry.second == secret; });
}

bool ProxyMachine::confirms(const HandoverMark &question, const Assignment &assignment) const {
    const bool is_owner = state_ == State::running && assignment.is_owned_by(self_) &&
                          (question.state == 0 || question.state == assignment.state);
    return question.node == self_.uid && (is_owner || state_ == State::lingering);
}

ProxyMachine::Holds ProxyMachine::holds(Backlog backlog) const {
    const Backlog deliverable = route_ == Route::stranded ? Backlog::empty : backlog;
    return {.actor = has_actor(),
            .older_messages = !transfers_.empty() || deliverable == Backlog::inherited,
            .leave = awaits_owner_ || deliverable != Backlog::empty};
}

}  // namespace motet

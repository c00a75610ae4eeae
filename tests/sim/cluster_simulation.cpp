#include "tests/sim/cluster_simulation.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace motet {

Nanos LocalClock::true_time(Nanos local) const {
    const double ahead = std::ceil(static_cast<double>(local - base_) / rate_);
    return since_ + static_cast<Nanos>(ahead) + (rate_ == 1 ? 0 : 1);
}

void LocalClock::set_rate(double rate, Nanos now) {
    base_ = local(now);
    since_ = now;
    rate_ = rate;
}

ClusterSimulation::ClusterSimulation(uint64_t seed, uint32_t nodes, ClusterSettings settings,
                                     NetworkSettings network_settings)
    : network(scheduler, network_settings, Random::keyed(seed, 1)), seed_(seed), settings_(std::move(settings)),
      lives_(nodes), wall_ahead_(nodes) {
    settings_.seeds = {address(0)};
    if (nodes > 1) {
        settings_.seeds.push_back(address(1));
    }
}

Address ClusterSimulation::address(uint32_t slot) const {
    return Address::tcp("Sim", "10.0.0.1", static_cast<uint16_t>(1000 + slot));
}

void ClusterSimulation::start(uint32_t slot, uint64_t uid) {
    if (active(slot)) {
        return;
    }
    crash(slot);
    Random random = Random::keyed(seed_, 1000 + lives_begun_++);
    const uint64_t fresh = random.next();
    uid = uid != 0 ? uid : fresh;
    const Nanos now = scheduler.now().mono;
    const LocalClock clock(static_cast<Nanos>(random.below(static_cast<uint64_t>(1000 * kSecond))), now);
    auto machine = std::make_unique<Membership>(UniqueAddress{address(slot), uid}, settings_, random, versions_);
    lives_[slot] =
        std::make_unique<Life>(Life{.slot = slot, .machine = std::move(machine), .clock = clock, .begun = now});
    const auto take_part = [](Membership &membership, Now time) {
        (void)membership.update_reserved_data(time, kPathsKey,
                                              [](std::string &value) { return kSingleton.write_to(value); });
    };
    const bool is_late = some_are_late && uid % 4 == 0;
    feed(*lives_[slot], [&](Membership &membership, Now time) {
        if (!is_late) {
            take_part(membership, time);
        }
        membership.start(time);
    });
    if (some_have_data && uid % 3 == 0) {
        lives_[slot]->data_changes_left = 4;
        change_data(slot, uid);
    }
    if (is_late) {
        scheduler.after(static_cast<Nanos>(uid % 20) * kSecond,
                        [this, slot, uid, take_part] { reach(slot, uid, take_part); });
    }
}

static MemberData data_of_program(const Member &member) {
    MemberData data = member.data;
    data.erase(kPathsKey);
    return data;
}

// The program on a node sets two values, removes the first one, and changes the second one.
void ClusterSimulation::change_data(uint32_t slot, uint64_t uid) {
    reach(slot, uid, [this, slot, uid](Membership &machine, Now now) {
        Life &life = *lives_[slot];
        const int left = --life.data_changes_left;
        const std::string key = "key" + std::to_string(left % 2);
        const std::optional<std::string> value =
            left == 1 ? std::nullopt : std::optional(std::string(static_cast<size_t>(left), 'x'));
        life.data.erase(key);
        if (machine.set_data(now, key, value).ok() && value) {
            life.data[key] = *value;
        }
        if (left > 0) {
            scheduler.after(static_cast<Nanos>(1 + uid % 3) * kSecond, [this, slot, uid] { change_data(slot, uid); });
        }
    });
}

void ClusterSimulation::set_data(uint32_t slot, const std::string &key, const std::string &value) {
    reach(slot, lives_[slot]->machine->self().uid, [this, slot, key, value](Membership &machine, Now now) {
        if (machine.set_data(now, key, value).ok()) {
            lives_[slot]->data[key] = value;
        }
    });
}

void ClusterSimulation::crash(uint32_t slot) { lives_[slot] = nullptr; }

void ClusterSimulation::kill(uint32_t slot, const std::vector<uint32_t> &witnesses, Nanos after) {
    if (!alive(slot)) {
        return;
    }
    const auto prove = [instance = lives_[slot]->machine->self()](Membership &machine, Now now) {
        (void)machine.confirm_dead(now, instance);  // fails if it does not know that node
    };
    crash(slot);
    scheduler.after(after, [this, witnesses, prove] {
        for (uint32_t witness = 0; witness < size(); ++witness) {
            if (active(witness) && (witnesses.empty() || std::count(witnesses.begin(), witnesses.end(), witness) > 0)) {
                reach(witness, lives_[witness]->machine->self().uid, prove);
            }
        }
    });
}

void ClusterSimulation::pause(uint32_t slot) {
    if (alive(slot) && !lives_[slot]->paused) {
        lives_[slot]->paused = true;
        lives_[slot]->paused_at = scheduler.now().mono;
    }
}

void ClusterSimulation::resume(uint32_t slot) {
    if (!alive(slot) || !lives_[slot]->paused) {
        return;
    }
    Life &life = *lives_[slot];
    life.paused = false;
    life.resumed_at = scheduler.now().mono;
    // After a pause, the operating system decides whether timers or packets come first. Here the seed decides.
    if (Random::keyed(seed_, static_cast<uint64_t>(life.resumed_at)).below(2) == 0) {
        wake(slot, life.machine->self().uid);
    }
    for (const auto &input : std::exchange(life.waiting, {})) {
        input();
    }
    wake(slot, life.machine->self().uid);
}

void ClusterSimulation::leave(uint32_t slot) {
    if (!active(slot)) {
        return;
    }
    command(slot, slot, &Membership::leave);
    scheduler.after(most_waiting_to_exit, [this, slot, uid = lives_[slot]->machine->self().uid] {
        reach(slot, uid, [](Membership &machine, Now now) {
            const Member *own = machine.state().own();
            if (!own || own->status < MemberStatus::exiting) {
                machine.confirm_exit(now);
            }
        });
    });
}

void ClusterSimulation::command(uint32_t slot, uint32_t by, Status (Membership::*what)(Now, const Address &)) {
    if (active(by)) {
        reach(by, lives_[by]->machine->self().uid, [this, slot, what](Membership &machine, Now now) {
            const Status status = (machine.*what)(now, address(slot));  // fails if it does not know that node
            (void)status;
        });
    }
}

void ClusterSimulation::prepare_for_shutdown(uint32_t by) {
    if (active(by)) {
        reach(by, lives_[by]->machine->self().uid, [](Membership &machine, Now now) {
            (void)machine.prepare_for_shutdown(now);  // fails if it is not a member
        });
    }
}

void ClusterSimulation::set_lag(uint32_t slot, Nanos lag) {
    if (alive(slot)) {
        lives_[slot]->lag = lag;
        plan_wake(*lives_[slot]);
    }
}

void ClusterSimulation::set_clock_rate(uint32_t slot, double rate) {
    if (alive(slot)) {
        lives_[slot]->clock.set_rate(rate, scheduler.now().mono);
        lives_[slot]->wake_at = INT64_MAX;
        plan_wake(*lives_[slot]);
    }
}

void ClusterSimulation::feed(Life &life, const Input &input, bool timer) {
    for (Checker *checker : checkers_) {
        checker->before(life, timer);
    }
    const Now now = scheduler.now();
    input(*life.machine, {life.clock.local(now.mono), now.wall + wall_ahead_[life.slot]});
    const std::vector<Effect> effects = life.machine->take_effects();
    for (const Effect &effect : effects) {
        carry_out(life, effect);
    }
    for (Checker *checker : checkers_) {
        checker->after(life, effects);
    }
    plan_wake(life);
}

void ClusterSimulation::reach(uint32_t slot, uint64_t uid, const Input &input) {
    const auto arrive = [this, slot, uid, input] {
        if (is(slot, uid)) {
            feed(*lives_[slot], input);
        }
    };
    if (!is(slot, uid)) {
        return;
    }
    Life &life = *lives_[slot];
    if (life.paused) {
        life.waiting.push_back(arrive);
    } else if (life.lag > 0) {
        scheduler.after(life.lag, arrive);
    } else {
        arrive();
    }
}

void ClusterSimulation::plan_wake(Life &life) {
    const Nanos deadline = life.machine->next_deadline();
    if (deadline == INT64_MAX) {
        return;
    }
    const Nanos time = std::max(life.clock.true_time(deadline) + life.lag, scheduler.now().mono);
    if (time < life.wake_at) {
        life.wake_at = time;
        scheduler.at(time, [this, slot = life.slot, uid = life.machine->self().uid, time] {
            if (is(slot, uid) && lives_[slot]->wake_at == time) {
                wake(slot, uid);
            }
        });
    }
}

void ClusterSimulation::wake(uint32_t slot, uint64_t uid) {
    if (!is(slot, uid) || lives_[slot]->paused) {
        return;
    }
    Life &life = *lives_[slot];
    life.wake_at = INT64_MAX;
    if (life.clock.local(scheduler.now().mono) >= life.machine->next_deadline()) {
        feed(life, [](Membership &machine, Now now) { machine.on_timer(now); }, true);
    } else {
        plan_wake(life);
    }
}

void ClusterSimulation::carry_out(Life &life, const Effect &effect) {
    record(static_cast<uint64_t>(scheduler.now().mono));
    record(life.slot * 8 + effect.index());
    if (const auto *event = std::get_if<EmitEvent>(&effect)) {
        note(life, event->event);
    } else if (const auto *packet = std::get_if<SendPacket>(&effect)) {
        transmit(life, *packet);
    } else if (const auto *line = std::get_if<WriteLog>(&effect)) {
        if (on_log) {
            on_log(life, *line);
        }
    } else if (std::holds_alternative<BeginExit>(effect)) {
        const uint64_t uid = life.machine->self().uid;
        const uint64_t busy = Random::keyed(seed_, uid).below(static_cast<uint64_t>(most_to_do_at_exit));
        scheduler.after(static_cast<Nanos>(busy), [this, slot = life.slot, uid, busy] {
            reach(slot, uid, [busy](Membership &machine, Now now) {
                machine.set_acts(busy % 4 == 0);  // sometimes a handler still runs; the membership must end anyway
                machine.confirm_exit(now);
            });
        });
    }
}

void ClusterSimulation::note(Life &life, const ClusterEvent &event) {
    record(static_cast<uint64_t>(event.kind) ^ event.member.uid());
    if (on_event) {
        on_event(life, event);
    }
    if (checkers_.empty() || (swallow && swallow(event))) {
        return;
    }
    if (event.kind == ClusterEvent::Kind::member_removed) {
        life.told.erase(event.member.uid());
        life.told_unreachable.erase(event.member.uid());
    } else if (event.of_member()) {
        life.told[event.member.uid()] = event.member.status;
    } else if (event.kind == ClusterEvent::Kind::member_unreachable) {
        life.told_unreachable.insert(event.member.uid());
    } else if (event.kind == ClusterEvent::Kind::member_reachable) {
        life.told_unreachable.erase(event.member.uid());
    } else if (event.kind == ClusterEvent::Kind::leader_changed) {
        life.told_leader = event.address;
    }
}

void ClusterSimulation::transmit(Life &life, const SendPacket &packet) {
    ++packets;
    bytes_sent += packet.bytes.size();
    const auto *text = reinterpret_cast<const char *>(packet.bytes.data());
    record(std::hash<std::string_view>()({text, packet.bytes.size()}));
    const uint32_t to = slot_of(packet.to);
    const auto shared = std::make_shared<const PacketBytes>(tamper ? tampered(packet.bytes) : packet.bytes);
    network.send(life.slot, to, [this, from = life.slot, to, shared] {
        if (alive(to)) {
            reach(to, lives_[to]->machine->self().uid, [this, from, shared](Membership &machine, Now now) {
                machine.on_packet(now, address(from), *shared);
            });
        }
    });
}

PacketBytes ClusterSimulation::tampered(const PacketBytes &bytes) const {
    Result<Packet> packet = decode(bytes);
    Gossip *gossip = packet.ok() ? std::get_if<Gossip>(&packet.value().body) : nullptr;
    if (!gossip) {
        return bytes;
    }
    tamper(*gossip);
    return encode(packet.value());
}

void ClusterSimulation::record(uint64_t value) { history = Random::mix(history ^ value); }

bool ClusterSimulation::agreed() const {
    const Membership *first = nullptr;
    size_t count = 0;
    for (uint32_t slot = 0; slot < size(); ++slot) {
        if (!active(slot)) {
            continue;
        }
        const Membership &machine = *lives_[slot]->machine;
        first = first ? first : &machine;
        ++count;
        const Member *own = machine.state().own();
        if (!own || own->status != MemberStatus::up || data_of_program(*own) != lives_[slot]->data ||
            lives_[slot]->data_changes_left > 0 || !machine.view().unreachable.empty() ||
            !(machine.state().fingerprint() == first->state().fingerprint())) {
            return false;
        }
    }
    return first && first->state().members().size() == count;
}

std::string ClusterSimulation::picture() const {
    constexpr uint32_t kFew = 10;
    std::map<std::string, std::string> nodes;  // by their view of the cluster
    for (uint32_t slot = 0; slot < size(); ++slot) {
        if (alive(slot) || size() <= kFew) {
            nodes[alive(slot) ? view_of(slot, size() > kFew) : " crashed"] += " " + std::to_string(slot);
        }
    }
    std::string text;
    for (const auto &[view, who] : nodes) {
        text += "node" + who + ":" + view + "\n";
    }
    return text;
}

// brief: only the number of members that are up, have seen the state and suspect no member.
std::string ClusterSimulation::view_of(uint32_t slot, bool brief) const {
    const Membership &machine = *lives_[slot]->machine;
    if (machine.ended()) {
        return " ended";
    }
    std::string text;
    size_t plain = 0;
    for (const MemberRef &member : machine.state().members()) {
        const uint64_t uid = member->uid();
        const bool missing = machine.view().unreachable.count(uid) != 0;
        const bool unaware = !machine.state().has_seen(uid);
        if (brief && member->status == MemberStatus::up && !missing && !unaware && member->suspicions.empty()) {
            ++plain;
            continue;
        }
        text += " " + std::to_string(slot_of(member->node.address)) + "=" + status_name(member->status) +
                (member->dead ? "+" : "") + (missing ? "!" : "") + (unaware ? "?" : "");
        for (const SuspicionRecord &suspicion : member->suspicions) {
            if (const Member *subject = machine.state().find(suspicion.subject)) {
                text += ">" + std::to_string(slot_of(subject->node.address));
            }
        }
    }
    return plain > 0 ? text + " and " + std::to_string(plain) + " up" : text;
}

}  // namespace motet

// Wire connects membership machines without a network and without a running clock.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/cluster/membership/membership.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {

// A few machines whose packets arrive at once. Only the test advances the time.
class Wire {
  public:
    Membership &add(uint64_t number, ClusterSettings settings = {}, std::string system = "Unit") {
        return add(number, std::move(settings), std::move(system), address_of(number));
    }

    // Adds a machine with this uid. number: determines its address.
    Membership &add(uint64_t number, ClusterSettings settings, std::string system, Address address) {
        address.system = std::move(system);
        nodes_.push_back(
            {std::make_unique<Membership>(UniqueAddress{address, number}, std::move(settings), Random(number)), {}});
        nodes_.back().machine->start(now);
        pump();
        return *nodes_.back().machine;
    }

    void crash(uint64_t number) {
        std::erase_if(nodes_, [number](const Node &node) { return node.machine->self().uid == number; });
    }

    void run(Nanos duration) {
        const Nanos end = now.mono + duration;
        while (now.mono < end) {
            now.mono += 10 * kMillisecond;
            now.wall += 10 * kMillisecond;
            for (Node &node : nodes_) {
                if (node.machine->next_deadline() <= now.mono) {
                    node.machine->on_timer(now);
                }
            }
            pump();
        }
    }

    void pump() {
        for (bool busy = true; busy;) {
            busy = false;
            for (Node &node : nodes_) {
                const Address from = node.machine->self().address;
                for (Effect &effect : node.machine->take_effects()) {
                    busy = true;
                    if (auto *packet = std::get_if<SendPacket>(&effect)) {
                        deliver(from, *packet);
                    } else {
                        node.effects.push_back(std::move(effect));
                    }
                }
            }
        }
    }

    void deliver(const Address &from, const SendPacket &packet) {
        if (sent) {
            sent(packet);
        }
        for (Node &node : nodes_) {
            const Address &self = node.machine->self().address;
            if (self.port == packet.to.port && !(cut && cut(from, packet.to))) {
                node.machine->on_packet(now, from, packet.bytes);
            }
        }
    }

    // Counts the lines of the log above the level debug.
    size_t count_complaints(const Membership &machine) {
        size_t count = 0;
        for (const Node &node : nodes_) {
            for (const Effect &effect : node.effects) {
                const auto *line = std::get_if<WriteLog>(&effect);
                count += node.machine.get() == &machine && line && line->level > LogLevel::debug ? 1 : 0;
            }
        }
        return count;
    }

    template <typename Wanted> size_t count(const Membership &machine) {
        size_t count = 0;
        for (const Node &node : nodes_) {
            for (const Effect &effect : node.effects) {
                count += node.machine.get() == &machine && std::holds_alternative<Wanted>(effect) ? 1 : 0;
            }
        }
        return count;
    }

    std::vector<ClusterEvent> events(const Membership &machine) {
        std::vector<ClusterEvent> events;
        for (Node &node : nodes_) {
            for (const Effect &effect : node.effects) {
                const auto *event = std::get_if<EmitEvent>(&effect);
                if (event && node.machine.get() == &machine) {
                    events.push_back(event->event);
                }
            }
        }
        return events;
    }

    Now now;
    std::function<bool(const Address &from, const Address &to)> cut;  // whether packets are lost on the way
    std::function<void(const SendPacket &packet)> sent;

  private:
    struct Node {
        std::unique_ptr<Membership> machine;
        std::vector<Effect> effects;
    };
    std::vector<Node> nodes_;
};

inline ClusterSettings seeded(std::initializer_list<uint64_t> seeds) {
    ClusterSettings settings;
    settings.join.listening = 0;
    for (const uint64_t seed : seeds) {
        settings.seeds.push_back(address_of(seed));
    }
    return settings;
}

inline MemberStatus status_at(const Membership &machine, uint64_t uid) {
    const Member *member = machine.state().find(uid);
    return member ? member->status : MemberStatus::removed;
}

}  // namespace motet

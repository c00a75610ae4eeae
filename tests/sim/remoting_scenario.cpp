#include "tests/sim/remoting_scenario.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <numeric>

#include "core/local/actor/context.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

// The start of a letter. The rest only makes it large.
struct Head {
    uint32_t from;
    uint32_t to;
    uint32_t number;
};

// Whether a Terminated message says that the whole node has gone.
bool is_about_node(Bytes terminated) {
    return std::ranges::equal(terminated, encode_terminated(true, true)) ||
           std::ranges::equal(terminated, encode_terminated(false, true));
}

constexpr const char *kSystem = "Sim";
constexpr size_t kLarge = 4096;  // larger messages are sent in parts

Config configuration(bool cluster) {
    const char *level = std::getenv("MOTET_SIM_SEED") == nullptr ? "off" : "info";  // a single run shows more
    const std::string seeds = Simulation::address(1, kSystem).text() + "," + Simulation::address(2, kSystem).text();
    Config config;
    for (const auto &[key, value] :
         {std::pair("system.name", kSystem), std::pair("log.level", level),
          std::pair("cluster.enabled", cluster ? "on" : "off"), std::pair("cluster.seed-nodes", seeds.c_str()),
          std::pair("remote.max-frame-size", "8KiB"), std::pair("remote.large-message-size", "4KiB")}) {
        (void)config.set(key, value);
    }
    return config;
}

}  // namespace

class RemotingScenario::Mind final : public Behavior {
  public:
    using Receive = std::function<void(const Envelope &)>;
    explicit Mind(Receive receive) : receive_(std::move(receive)) {}

    Code receive(Context &, const Envelope &envelope) override {
        receive_(envelope);
        return Code::OK;
    }

    static Ptr<Cell> spawn(Node &node, const std::string &name, const Receive &receive) {
        auto props = make_counted<Props>();
        props->make_behavior = [receive](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(new Mind(receive));
        };
        Result<Ptr<Cell>> cell = node.system().spawn(*node.system().user_guardian(), std::move(props), name);
        return cell.ok() ? cell.value() : Ptr<Cell>();
    }

  private:
    Receive receive_;
};

RemotingScenario::RemotingScenario(const RemotingScenarioSettings &settings)
    : settings_(settings), simulation_(settings.seed), random_(Random::keyed(settings.seed, 31)) {
    for (uint8_t place = 1; place <= kPlaces; ++place) {
        start(place);
    }
}

RemotingScenario::~RemotingScenario() = default;

std::vector<std::string> RemotingScenario::run() {
    const auto now = [this] { return simulation_.scheduler.now().mono; };
    constexpr Nanos kLongestPause = 2 * 3600 * kSecond;
    Nanos next_trouble = 5 * kSecond;
    Nanos paused = 0;
    while (now() - paused < settings_.duration) {
        simulation_.scheduler.run_for(static_cast<Nanos>(random_.below(50 * kMillisecond)));
        see_who_closed();
        act();
        if (now() >= next_trouble) {
            trouble();
            if (settings_.pauses && random_.below(3) == 0) {
                const auto pause = static_cast<Nanos>(random_.below(kLongestPause));
                simulation_.scheduler.run_for(pause);
                paused += pause;
            }
            next_trouble = now() + static_cast<Nanos>(random_.below(10 * kSecond));
        }
    }
    simulation_.network.mend_all();
    simulation_.scheduler.run_for(150 * kSecond);
    see_who_closed();
    add_up();
    check_company();
    check_watches();
    return violations_;
}

void RemotingScenario::start(uint8_t place) {
    Result<Ptr<Node>> node = simulation_.start(place, configuration(settings_.cluster));
    if (!node.ok()) {
        violated("start: " + node.status().message());
        return;
    }
    Life &life = lives_.emplace_back();
    life.place = place;
    life.node = node.value();
    life.letter = life.node->system().types().intern("test.Letter").value();
    life.listener = Mind::spawn(*life.node, "listener", [this, &life](const Envelope &event) {
        if (event.type() >= types::associated) {
            told_event(life, event);
        }
    });
    life.node->system().events().subscribe(kRemotingEvents, *life.listener);
    present_[place] = &life;
    for (size_t i = 0; i < kWriters; ++i) {
        spawn(life, "writer-" + std::to_string(i));
    }
}

void RemotingScenario::spawn(Life &life, const std::string &name) {
    Writer &writer = writers_.emplace_back();
    writer.number = static_cast<uint32_t>(writers_.size());
    writer.life = &life;
    writer.cell = Mind::spawn(*life.node, name, [this, &writer](const Envelope &envelope) {
        if (envelope.type() == types::post_stop) {
            writer.ended = true;
        } else if (envelope.type() == types::terminated) {
            told_end(writer, envelope.sender()->full_path(), is_about_node(envelope.payload()));
        } else if (envelope.type() == writer.life->letter) {
            handle(writer, envelope.payload());
        }
    });
    if (!writer.cell) {  // the previous writer has not stopped completely
        writers_.pop_back();
        return;
    }
    writer.path = writer.cell->full_path();
}

void RemotingScenario::end(Life &life, bool killed) {
    life.ended = true;
    present_.erase(life.place);
    if (killed) {
        simulation_.crash(life.place);
    } else if (const Status closed = life.node->close(30 * kSecond);
               !closed.ok() && closed.code() != Code::UNREACHABLE) {  // its letters can be on a broken link
        violated("close: " + closed.message());
    }
    life.node = {};
}

// A node closes by itself if other nodes declare it down.
void RemotingScenario::see_who_closed() {
    for (uint8_t place = 1; place <= kPlaces; ++place) {
        if (present_.count(place) > 0 && life_at(place).node->closed()) {
            end(life_at(place), true);
        }
    }
    if (present_.empty()) {
        start(1);
    }
}

RemotingScenario::Writer &RemotingScenario::any_writer(bool also_dead) {
    for (;;) {
        Writer &writer = writers_[random_.below(writers_.size())];
        if (!writer.life->ended && (!writer.ended || (also_dead && random_.below(20) == 0))) {
            return writer;
        }
    }
}

void RemotingScenario::act() {
    Writer &one = any_writer(false);
    Writer &other = any_writer(true);
    const uint64_t what = random_.below(100);
    if (what < 85 || (what < 95 && settings_.pauses)) {
        const uint64_t letters = 1 + random_.below(8);
        for (uint64_t i = 0; i < letters; ++i) {
            const bool large = random_.below(20) == 0;
            write(one, other, sizeof(Head) + random_.below(large ? 10 * kLarge : 100));
        }
    } else if (what < 92) {
        watch(one, other);
    } else if (what < 95) {
        const auto found = std::find_if(watches_.begin(), watches_.end(), [&](const Watch &watch) {
            return watch.watcher == &one && !watch.taken_back && watch.told == 0;
        });
        if (found != watches_.end()) {
            one.cell->unwatch(*found->target);
            found->taken_back = true;
        }
    } else if (what < 97) {
        const auto neighbours = std::count_if(writers_.begin(), writers_.end(), [&](const Writer &writer) {
            return writer.life == one.life && !writer.cell->stopped() && &writer != &one;
        });
        if (neighbours > 0) {  // so that one node is always there
            one.cell->deliver_system(new SystemMessage{SystemKind::stop, {}});
        }
    } else {
        spawn(*one.life, "writer-" + std::to_string(random_.below(kWriters)));
    }
}

// Causes a temporary problem between two nodes.
void RemotingScenario::trouble() {
    const uint64_t kind = random_.below(settings_.lives_end ? 7 : 5);
    const auto one = static_cast<uint8_t>(1 + random_.below(kPlaces));
    const auto other = static_cast<uint8_t>(1 + (one + random_.below(kPlaces - 1)) % kPlaces);
    const auto lasting = [this](Nanos most, Disturbance disturbance) {
        const uint64_t number = simulation_.network.disturb(std::move(disturbance));
        simulation_.scheduler.after(static_cast<Nanos>(random_.below(static_cast<uint64_t>(most))),
                                    [this, number] { simulation_.network.calm(number); });
    };
    const Nanos longest_cut = settings_.lives_end ? 60 * kSecond : 4 * kSecond;
    switch (kind) {
    case 0:
        return lasting(longest_cut, {.from = {one}, .to = {other}, .both_ways = true, .loss = 1});
    case 1:
        return lasting(longest_cut, {.from = {one}, .to = {other}, .loss = 1});
    case 2:
        return lasting(10 * kSecond, {.from = {one}, .both_ways = true, .loss = random_.unit() * 0.3});
    case 3:
        return lasting(10 * kSecond, {.from = {one}, .both_ways = true, .most_lateness = kSecond});
    case 4:
        // A connection between the first two keeps breaking, which ends its association.
        for (Nanos later = 1; one == 1 && other == 2 && later <= 6; ++later) {
            simulation_.scheduler.after(later * 200 * kMillisecond, [=, this] { simulation_.reset(one, other); });
        }
        return simulation_.reset(one, other);
    default:
        if (present_.count(one) == 0) {
            start(one);
        } else if (present_.size() > 1) {
            end(life_at(one), random_.below(2) == 0);
        }
    }
}

void RemotingScenario::write(Writer &writer, Writer &reader, size_t size) {
    Ref &address = writer.addresses[reader.number];
    if (!address) {
        address = writer.life->node->system().resolve(reader.path).value();
    }
    const Head head{writer.number, reader.number, ++writer.sent[reader.number]};
    std::vector<uint8_t> letter(size, static_cast<uint8_t>(head.number));
    std::memcpy(letter.data(), &head, sizeof head);
    ++sent;
    (void)address->tell(writer.life->letter, letter, writer.cell.get(), {});
}

void RemotingScenario::handle(Writer &reader, Bytes letter) {
    Head head{};
    std::memcpy(&head, letter.data(), sizeof head);
    if (settings_.forgery == Forgery::all_unread || strikes(Forgery::unread)) {
        return;
    }
    ++handled;
    const uint32_t to = strikes(Forgery::another_reader) ? head.to + 1 : head.to;
    if (to != reader.number) {
        violated("address: " + reader.path + " got what was sent to " + std::to_string(to));
    }
    if (reader.mourned.contains(head.from)) {
        violated("last words: " + reader.path + " got a letter of " + writers_[head.from - 1].path + " after its end");
    }
    uint32_t &last = reader.handled[head.from];
    if (head.number <= last) {
        violated("order: " + reader.path + " got letter " + std::to_string(head.number) + " of " +
                 writers_[head.from - 1].path + " after letter " + std::to_string(last));
    }
    last = std::max(last, head.number);
    if (strikes(Forgery::read_twice)) {
        handle(reader, letter);
    }
}

void RemotingScenario::watch(Writer &watcher, Writer &watched) {
    const bool already = std::any_of(watches_.begin(), watches_.end(), [&](const Watch &watch) {
        return watch.watcher == &watcher && watch.watched == &watched && !watch.taken_back && watch.told == 0;
    });
    if (&watcher != &watched && !already && !watcher.cell->stopped()) {
        Ref target = watcher.life->node->system().resolve(watched.path).value();
        watcher.cell->watch(*target);
        watches_.push_back({&watcher, &watched, std::move(target)});
    }
}

void RemotingScenario::told_end(Writer &watcher, const std::string &path, bool node_is_gone) {
    if (settings_.forgery == Forgery::no_end_told) {
        return;
    }
    ++ends_told;
    // Of several watches of the same actor, all but the last were cancelled.
    const auto found = std::find_if(watches_.rbegin(), watches_.rend(), [&](const Watch &watch) {
        return watch.watcher == &watcher && watch.watched->path == path;
    });
    if (found == watches_.rend() || found->taken_back || ++found->told > 1) {
        violated("terminated: " + watcher.path + " was told of the end of " + path + ", " +
                 (found == watches_.rend() ? "whom it never watched"
                  : found->taken_back      ? "whom it does not watch any more"
                                           : "again"));
        return;
    }
    Writer &watched = *found->watched;
    // An actor that was stopped before it started has sent nothing at its end.
    if (!watched.ended && !watched.cell->stopped() && !watched.life->ended && !node_is_gone) {
        violated("terminated: " + watcher.path + " was told of the end of " + path + ", who lives");
    }
    if (breaks == 0 && !node_is_gone && watched.sent[watcher.number] > watcher.handled[watched.number]) {
        violated("last words: " + watcher.path + " was told of the end of " + path + " before letter " +
                 std::to_string(watched.sent[watcher.number]));
    }
    if (!node_is_gone) {
        watcher.mourned.insert(watched.number);
    }
    if (strikes(Forgery::end_told_twice)) {
        told_end(watcher, path, node_is_gone);
    }
}

void RemotingScenario::told_event(Life &life, const Envelope &event) {
    const std::string remote = decode_field<std::string>(event.payload(), "remote").value();
    bool &associated = life.associated[remote];
    const bool begins = event.type() == types::associated;
    if (begins || event.type() == types::disassociated) {
        if (associated == begins) {
            violated("events: " + life.node->system().address().text() + " was told twice that " + remote +
                     (begins ? " is associated" : " is no longer associated"));
        }
        associated = begins;
        breaks += begins ? 0 : 1;
        if (begins && strikes(Forgery::association_told_twice)) {
            told_event(life, event);
        }
    } else if (event.type() == types::quarantined) {
        ++quarantines;
    }
}

// Sends one more letter of each kind in each direction. It tells the receiver how many earlier letters were lost.
void RemotingScenario::add_up() {
    for (const auto &[from, one] : present_) {
        for (const auto &[to, other] : present_) {
            write(first_writer(*one), first_writer(*other), sizeof(Head));
            write(first_writer(*one), first_writer(*other), 2 * kLarge);
        }
    }
    simulation_.scheduler.run_for(30 * kSecond);
    uint64_t lost = strikes(Forgery::lost_with_connection) ? 1 : 0;
    for (const auto &[place, life] : present_) {
        for (const auto &[cause, count] : life->node->system().dead_letters().counts()) {
            // The sender reports a letter without an acknowledgment too, but its receiver handles or counts it.
            dead += cause == Code::UNREACHABLE ? 0 : count;
            lost += cause == Code::TRANSPORT || cause == Code::UNREACHABLE || cause == Code::GATED ? count : 0;
        }
    }
    if (breaks == 0 && lost > 0) {
        violated("kept: " + std::to_string(lost) + " letters were lost with connections");
    }
    const bool whole = !settings_.pauses && lives_.size() == kPlaces && present_.size() == kPlaces && quarantines == 0;
    if (handled + dead > sent || (whole && handled + dead != sent)) {
        violated("sum: of " + std::to_string(sent) + " letters " + std::to_string(handled) + " were handled and " +
                 std::to_string(dead) + " are dead");
    }
}

RemotingScenario::Writer &RemotingScenario::first_writer(const Life &life) {
    return *std::ranges::find_if(writers_, [&](const Writer &writer) { return writer.life == &life && !writer.ended; });
}

// Uses the last letters of add_up().
void RemotingScenario::check_company() {
    for (const auto &[from, one] : present_) {
        for (const auto &[to, other] : present_) {
            Writer &writer = first_writer(*one);
            Writer &reader = first_writer(*other);
            const bool together = !settings_.cluster || one->node->cluster()->snapshot().cluster ==
                                                            other->node->cluster()->snapshot().cluster;
            if (together && !reader.cell->stopped() && reader.handled[writer.number] != writer.sent[reader.number]) {
                violated("company: " + reader.path + " does not hear " + writer.path);
            }
        }
    }
}

// Stops half of the living actors. The other half must have got a Terminated message for each watched actor that
// stopped.
void RemotingScenario::check_watches() {
    for (Writer &writer : writers_) {
        if (!writer.life->ended && writer.number % 2 == 0) {
            writer.cell->deliver_system(new SystemMessage{SystemKind::stop, {}});
        }
    }
    simulation_.scheduler.run_for(60 * kSecond);
    for (const Watch &watch : watches_) {
        const Writer &watcher = *watch.watcher;
        const Writer &watched = *watch.watched;
        const bool gone = watched.ended || watched.life->ended;
        if (watch.told == 0 && !watch.taken_back && gone && !watcher.ended && !watcher.life->ended) {
            violated("terminated: " + watcher.path + " was not told of the end of " + watched.path);
        }
    }
}

bool RemotingScenario::strikes(Forgery forgery) {
    return settings_.forgery == forgery && !std::exchange(struck_, true);
}

void RemotingScenario::violated(const std::string &what) {
    if (violations_.size() < 10) {
        violations_.push_back(std::to_string(simulation_.scheduler.now().mono / kMillisecond) + " ms: " + what);
    }
}

}  // namespace motet

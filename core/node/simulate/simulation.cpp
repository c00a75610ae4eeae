#include "core/node/simulate/simulation.h"

#include "core/base/config/cluster_use.h"
#include "core/durable/durables.h"
#include "core/store/memory/memory_store.h"

namespace motet {

namespace {

constexpr uint16_t kPort = 2551;

std::string host_of(uint8_t number) { return "10.0.0." + std::to_string(number); }

NetworkSettings in_order(NetworkSettings settings) {
    settings.in_order = true;
    return settings;
}

}  // namespace

// The clocks of one node: both are ahead of those of the simulation by the same time.
class OffsetClock final : public Clock {
  public:
    OffsetClock(const Clock &base, Nanos offset) : base_(base), offset_(offset) {}

    Now now() const override {
        const Now base = base_.now();
        return {base.mono + offset_, base.wall + offset_};
    }
    Nanos offset() const { return offset_; }

  private:
    const Clock &base_;
    const Nanos offset_;
};

struct Simulation::World {
    World(uint64_t seed, NetworkSettings settings)
        : network(scheduler, settings, Random::keyed(seed, 1)), internet(scheduler, network),
          ready(scheduler, Random::keyed(seed, 3)), table(scheduler, Random::keyed(seed, 4)) {}

    Scheduler scheduler;
    SimulatedNetwork network;
    SimulatedInternet internet;
    ReadyPool ready;
    SimulatedTable table;
};

// The simulated interfaces of a node. Its system owns it.
class Simulation::NodeInstance final : public Driver, public std::enable_shared_from_this<NodeInstance> {
  public:
    NodeInstance(std::shared_ptr<World> world, Nanos clock_offset)
        : world_(std::move(world)), clock_(world_->scheduler, clock_offset) {}

    bool run_until(Nanos timeout, const std::function<bool()> &condition) override {
        return killed_ ? condition() : world_->scheduler.run_until(world_->scheduler.elapsed() + timeout, condition);
    }
    bool inside() const override { return !killed_ && world_->scheduler.stepping(); }
    void later(std::function<void()> what) override { world_->scheduler.after(0, std::move(what)); }

    Status begin(uint8_t number, uint64_t uid, const Config &config, bool has_table, std::shared_ptr<LogQueue> log) {
        Seams seams;
        seams.clock = &clock_;
        seams.driver = shared_from_this();
        seams.uid = uid;
        seams.log = std::move(log);
        seams.dispatcher = [world = world_.get()](const std::string &, int, Slice) {
            return Result<std::unique_ptr<Dispatcher>>(std::make_unique<SimulatedDispatcher>(world->ready));
        };
        auto transport = std::make_unique<SimulatedTransport>(world_->internet, number, clock_.offset());
        if (config.boolean("remote.enabled")) {
            transport_ = transport.get();
        }
        std::shared_ptr<TableLink> link;
        if (has_table) {
            link = world_->table.connect(number, config.text("system.name"),
                                         config.duration("cluster.quorum-lease.duration"));
        }
        Result<Ptr<Node>> node = Node::start(config, std::move(seams), std::move(transport), std::move(link));
        if (!node.ok()) {
            return std::move(node.status());
        }
        node_ = std::move(node.value());
        node_->system().timers().on_earlier([this] { pump_timers(); });
        pump_timers();
        return {};
    }

    const Ptr<Node> &node() const { return node_; }

    void kill() {
        if (transport_ && !node_->closed()) {
            transport_->cut_off();
        }
        killed_ = true;
        std::exchange(node_, {})->kill();
    }

  private:
    // Runs the timers when the next one is due.
    void pump_timers() {
        const std::optional<Nanos> deadline = node_ ? node_->system().timers().next_deadline() : std::nullopt;
        if (!deadline || *deadline >= next_pump_) {
            return;
        }
        next_pump_ = *deadline;
        world_->scheduler.at(*deadline - clock_.offset(), [weak = weak_from_this(), time = *deadline] {
            const std::shared_ptr<NodeInstance> instance = weak.lock();
            if (instance && instance->node_ && instance->next_pump_ == time) {
                instance->next_pump_ = INT64_MAX;
                instance->node_->system().timers().advance();
                instance->pump_timers();
            }
        });
    }

    const std::shared_ptr<World> world_;
    const OffsetClock clock_;
    Ptr<Node> node_;  // until it is killed
    SimulatedTransport *transport_ = nullptr;
    Nanos next_pump_ = INT64_MAX;
    bool killed_ = false;
};

Simulation::Simulation(uint64_t seed, NetworkSettings network_settings)
    : world_(std::make_shared<World>(seed, in_order(network_settings))), scheduler(world_->scheduler),
      network(world_->network), internet(world_->internet), database(std::make_shared<store::MemoryDatabase>(seed)),
      table(world_->table), random_(Random::keyed(seed, 2)) {}

Simulation::~Simulation() {
    while (!instances_.empty()) {
        crash(instances_.begin()->first);
    }
    scheduler.close();
}

Address Simulation::address(uint8_t number, const std::string &system) {
    return Address::tcp(system, host_of(number), kPort);
}

bool Simulation::is_running(int number) const {
    const auto found = instances_.find(static_cast<uint8_t>(number));
    return found != instances_.end() && !found->second->node()->closed();
}

std::vector<Ptr<Node>> Simulation::nodes() const {
    std::vector<Ptr<Node>> running;
    for (const auto &[number, instance] : instances_) {
        if (is_running(number)) {
            running.push_back(instance->node());
        }
    }
    return running;
}

int Simulation::free_number() const {
    int number = 1;
    while (number <= UINT8_MAX && is_running(number)) {
        ++number;
    }
    return number;
}

Result<Ptr<Node>> Simulation::start(uint8_t number, Config config, std::shared_ptr<LogQueue> log) {
    if (is_running(number)) {
        return Status(Code::ADDRESS_IN_USE, "node " + std::to_string(number) + " of the simulation is already running");
    }
    const bool has_table = uses_member_table(config) || has_cluster_of_store(config);  // before it gets a fixed port
    for (const auto &[key, value] : {std::pair<std::string, std::string>("remote.host", host_of(number)),
                                     std::pair<std::string, std::string>("remote.port", std::to_string(kPort))}) {
        if (Status set = config.set(key, value); !set.ok()) {
            return set;
        }
    }
    auto instance = std::make_shared<NodeInstance>(world_, clock_offsets_[number]);
    if (Status begun = instance->begin(number, random_.next(), config, has_table, std::move(log)); !begun.ok()) {
        return begun;
    }
    durable::Durables::of(instance->node()->system()).use(store::connect(database), database->thresholds());
    crash(number);
    instances_[number] = instance;
    return instance->node();
}

void Simulation::reset(uint8_t one, uint8_t other) { world_->internet.reset(one, other); }

bool Simulation::crash(uint8_t number, const std::vector<uint8_t> &neighbors) {
    const auto found = instances_.find(number);
    if (found == instances_.end()) {
        return false;
    }
    const std::shared_ptr<NodeInstance> instance = std::move(found->second);
    instances_.erase(found);
    for (const uint8_t neighbor : neighbors) {
        internet.report_end({instance->node()->system().address(), instance->node()->system().uid()}, neighbor);
    }
    instance->kill();
    return true;
}

}  // namespace motet

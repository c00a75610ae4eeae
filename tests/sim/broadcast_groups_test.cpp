// Publish and subscribe with two broadcast groups, on simulated nodes that leave, crash, restart and lose contact.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/local/actor/context.h"
#include "core/local/message/scanner.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// Each member has some readers, which subscribe there, and news for all of them.
class BroadcastCluster final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 4;

    explicit BroadcastCluster(uint64_t seed) : TroubledCluster(seed, kNodes) { start_all(); }
    ~BroadcastCluster() override { end_all(); }

    void publish(uint8_t number) {
        ++published;
        const auto *bytes = reinterpret_cast<const uint8_t *>(&published);
        (void)news_[number]->deliver(Envelope::make(item_, Bytes(bytes, sizeof published), nullptr, {}));
    }

    // Adds a reader, or makes one cancel its subscription or stop.
    void change_readers(uint8_t number) {
        std::vector<Reader *> here;
        for (Reader &reader : readers) {
            if (reader.subscribed && reader.node == number) {
                here.push_back(&reader);
            }
        }
        if (here.size() < 2 || random.below(3) == 0) {
            subscribe(number);
            return;
        }
        Reader &reader = *here[random.below(here.size())];
        reader.subscribed = false;
        if (random.below(2) == 0) {
            tell_about(types::remove_routee, reader);
        } else {
            reader.cell->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        }
    }

    struct Reader {
        uint8_t node;
        Ptr<Cell> cell;
        bool subscribed = true;
        std::map<uint32_t, int> heard;
    };
    std::list<Reader> readers;
    uint32_t published = 0;

  private:
    void subscribe(uint8_t number) {
        Reader &reader = readers.emplace_back(Reader{number, nullptr});
        System &system = nodes[number]->system();
        const Ptr<Props> listens = props([this, &reader](Context &, const Envelope &envelope) {
            if (envelope.type() == item_) {
                uint32_t item = 0;
                std::memcpy(&item, envelope.payload().data(), sizeof item);
                EXPECT_EQ(++reader.heard[item], 1) << "item " << item << " on node " << int{reader.node};
            }
            return Code::OK;
        });
        Result<Ptr<Cell>> made =
            system.spawn(*system.user_guardian(), listens, "reader" + std::to_string(readers.size()));
        if (!made.ok()) {  // the node closes, because it was declared down
            readers.pop_back();
            return;
        }
        reader.cell = std::move(made.value());
        tell_about(types::add_routee, reader);
    }

    void tell_about(TypeId what, const Reader &reader) {
        msgpack::sbuffer body;
        msgpack::packer<msgpack::sbuffer> packer(body);
        const std::string path = reader.cell->full_path();
        packer.pack_map(1);
        packer.pack("routee");
        packer.pack_ext(path.size(), kRefExtension);
        packer.pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
        const Bytes bytes(reinterpret_cast<const uint8_t *>(body.data()), body.size());
        (void)local_[reader.node]->deliver(Envelope::make(what, bytes, nullptr, {}));
    }

    void furnish(uint8_t number, System &system) override {
        for (Reader &reader : readers) {
            reader.subscribed &= reader.node != number;
        }
        item_ = system.types().intern("test.Item").value();
        local_[number] = group(system, "readers", {{"router.paths", ""}});
        news_[number] = group(system, "news", {{"router.paths", "/user/readers"}, {"router.cluster", "on"}});
        subscribe(number);
    }

    static Ptr<Cell> group(System &system, const char *name, std::map<std::string, std::string> properties) {
        const auto props = make_counted<Props>();
        properties["router"] = "broadcast-group";
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(*props, key, value).ok()) << key;
        }
        return system.spawn(*system.user_guardian(), Ptr<const Props>(props), name).value();
    }

    TypeId item_ = 0;
    std::map<uint8_t, Ptr<Cell>> local_;
    std::map<uint8_t, Ptr<Cell>> news_;
};

TEST(BroadcastGroups, EachSubscriberGetsEachMessageOnce) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        BroadcastCluster nodes(seed);
        for (int i = 0; i < 5; ++i) {
            for (int step = 0; step < 10; ++step) {
                nodes.change_readers(nodes.any());
                nodes.publish(nodes.any());
                nodes.run_for(nodes.some(kSecond));
            }
            nodes.trouble();
        }
        nodes.calm_down();
        const uint32_t before = nodes.published;
        for (uint8_t number = 1; number <= BroadcastCluster::kNodes; ++number) {
            nodes.publish(number);
        }
        nodes.run_for(kSecond);
        for (const BroadcastCluster::Reader &reader : nodes.readers) {
            const auto news = std::distance(reader.heard.upper_bound(before), reader.heard.end());
            EXPECT_EQ(news, reader.subscribed ? BroadcastCluster::kNodes : 0) << "on node " << int{reader.node};
        }
    }
}

}  // namespace
}  // namespace motet

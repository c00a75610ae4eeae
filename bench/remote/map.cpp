#include "bench/remote/map.h"

#include <cstring>

#include "bench/remote/peer.h"
#include "bench/system.h"

namespace motet::bench {
namespace {

constexpr int kEntries = 50'000;  // fewer than a mailbox holds
constexpr int64_t kPatience = MOTET_MINUTE;

motet_ref_t *spawn_map(const System &node) {
    motet_props_t *props = motet_props_new(nullptr, nullptr);
    motet_ref_t *map = nullptr;
    check(motet_props_set(props, "replicated-map", "on"));
    check(motet_system_spawn(node.get(), props, "map", nullptr, 0, &map));
    motet_props_free(props);
    return map;
}

// A node that shares a replicated map with a node of another process.
class Sharer {
  public:
    Sharer()
        : peer_("map"), node_({{"remote.host", "127.0.0.1"},
                               {"remote.port", "0"},
                               {"cluster.seed-nodes", peer_.lines().front().c_str()}}) {
        check(motet_cluster_wait_up(node_.get(), kPatience));
        map_ = spawn_map(node_);
    }
    ~Sharer() {
        motet_ref_free(map_);
        node_.close();
    }

    // Puts kEntries values of 100 bytes and waits until the other node has them. Returns entries per second.
    double put() {
        const auto start = std::chrono::steady_clock::now();
        for (int i = 1; i < kEntries; ++i) {
            const std::string body = entry(i);
            check(int64_t{motet_ref_tell(map_, nullptr, MOTET_TYPE_PUT_ENTRY, bytes(body), body.size())});
        }
        ask(MOTET_TYPE_PUT_ENTRY, entry(0));
        return kEntries / seconds_since(start);
    }

    // Stops the local replica and starts a new one. Returns the seconds until the new replica answers.
    double copy() {
        motet_future_t *stopped = nullptr;
        check(motet_ref_graceful_stop(map_, MOTET_TYPE_POISON_PILL, nullptr, 0, kPatience, &stopped));
        check(motet_future_wait(stopped));
        motet_future_free(stopped);
        motet_ref_free(map_);
        const auto start = std::chrono::steady_clock::now();
        map_ = spawn_map(node_);
        ask(MOTET_TYPE_GET_ENTRY, "\x81" + key(0));
        return seconds_since(start);
    }

  private:
    static const uint8_t *bytes(const std::string &text) { return reinterpret_cast<const uint8_t *>(text.data()); }

    // Parts of a map in MessagePack.
    static std::string key(int number) {
        char digits[16];
        std::snprintf(digits, sizeof digits, "%08d", number);
        return std::string("\xa3key\xa8") + digits;
    }
    static std::string entry(int number) {
        constexpr char kSize = 100;
        return "\x83" + key(number) + "\xa4type\xabtest.Number\xa7payload\xc4" + kSize + std::string(kSize, 'x');
    }

    void ask(motet_type_t type, const std::string &body) {
        motet_future_t *answer = nullptr;
        check(motet_ref_ask(map_, type, bytes(body), body.size(), kPatience, &answer));
        check(motet_future_wait(answer));
        motet_future_free(answer);
    }

    Peer peer_;
    System node_;
    motet_ref_t *map_ = nullptr;
};

}  // namespace

void serve_map(const std::string &) {
    System node({{"remote.host", "127.0.0.1"}, {"remote.port", "0"}});
    char address[256];
    check(motet_system_address(node.get(), address, sizeof address));
    check(motet_cluster_join(node.get(), address));
    check(motet_cluster_wait_up(node.get(), kPatience));
    motet_ref_free(spawn_map(node));
    serve_until_closed({address});
    node.close();
}

void print_map_put(const char *name) {
    Sharer sharer;
    print_median(name, "entries/s", [&] { return sharer.put(); });
}

void print_map_copy(const char *name) {
    Sharer sharer;
    sharer.put();
    print_median(name, "s", [&] { return sharer.copy(); });
}

}  // namespace motet::bench

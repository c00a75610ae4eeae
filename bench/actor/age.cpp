// actor.map.churn and actor.topic.subscribe: whether a change costs more in an old set or a large topic.
#include "bench/actor/figures.h"
#include "bench/actor/stage.h"

namespace motet::bench {
namespace {

constexpr int kMany = 10'000;

const uint8_t *bytes_of(const std::string &text) { return reinterpret_cast<const uint8_t *>(text.data()); }

// Returns a short string in MessagePack.
std::string packed(const std::string &text) { return static_cast<char>(0xa0 + text.size()) + text; }

int32_t ignore_all(motet_context_t *, const motet_message_t *, void *) { return MOTET_OK; }

void ask_and_wait(const motet_ref_t *target, motet_type_t type, const std::string &body) {
    motet_future_t *reply = nullptr;
    check(motet_ref_ask(target, type, bytes_of(body), body.size(), 60 * MOTET_SECOND, &reply));
    check(motet_future_wait(reply));
    motet_future_free(reply);
}

// Returns the microseconds for one element that is added and one that is removed.
double churn_time(int past) {
    constexpr int kPresent = 20;
    constexpr int kMeasured = 500;
    Stage stage;
    motet_props_t *props = motet_props_new(nullptr, nullptr);
    motet_ref_t *map = nullptr;
    check(motet_props_set(props, "replicated-map", "on"));
    check(motet_system_spawn(stage.get(), props, "map", nullptr, 0, &map));
    motet_props_free(props);
    const std::string key = packed("key") + packed("online");
    const auto come_and_go = [&](int first, int end) {
        for (int user = first; user < end; ++user) {
            for (const auto &[type, number] :
                 {std::pair(MOTET_TYPE_ADD_TO_SET, user), std::pair(MOTET_TYPE_REMOVE_FROM_SET, user - kPresent)}) {
                const std::string body = "\x82" + key + packed("element") + packed(std::to_string(number));
                check(motet_ref_tell(map, nullptr, type, bytes_of(body), body.size()));
            }
        }
        ask_and_wait(map, MOTET_TYPE_GET_DATA, "\x81" + key);
    };
    come_and_go(0, kPresent + past);
    motet_ref_t *subscriber = stage.spawn(ignore_all, nullptr);
    const std::string subscribe = "\x81" + key;
    check(motet_ref_tell(map, subscriber, MOTET_TYPE_SUBSCRIBE_DATA, bytes_of(subscribe), subscribe.size()));
    const auto start = std::chrono::steady_clock::now();
    come_and_go(kPresent + past, kPresent + past + kMeasured);
    const double time = seconds_since(start) / kMeasured / kMicrosecond;
    stage.close();
    motet_ref_free(subscriber);
    motet_ref_free(map);
    return time;
}

// Subscribes a new actor. Returns the microseconds from the request to its reply.
double subscribe_time(Stage &stage, const motet_ref_t *topic) {
    motet_ref_t *actor = stage.spawn(ignore_all, nullptr);
    char buffer[200];
    check(motet_ref_path(actor, buffer, sizeof buffer));
    motet_ref_free(actor);
    const std::string path = buffer;
    const std::string request = "\x81" + packed("subscriber") + '\xc7' + static_cast<char>(path.size()) +
                                static_cast<char>(MOTET_EXTENSION_REF) + path;
    const auto start = std::chrono::steady_clock::now();
    ask_and_wait(topic, MOTET_TYPE_SUBSCRIBE, request);
    return seconds_since(start) / kMicrosecond;
}

}  // namespace

void print_map_churn(const char *name) {
    print_median(name, "us", [] { return churn_time(kMany); }, "new-set", [] { return churn_time(0); });
}

// The two topics take turns in one system, because the time to wake a thread depends on where it runs.
void print_topic_subscribe(const char *name) {
    constexpr int kFew = 100;
    Stage stage;
    motet_ref_t *small = nullptr;
    motet_ref_t *large = nullptr;
    check(motet_system_ref(stage.get(), "/topics/small", &small));
    check(motet_system_ref(stage.get(), "/topics/large", &large));
    for (int i = 0; i < kFew + kMany; ++i) {
        subscribe_time(stage, i < kFew ? small : large);
    }
    std::vector<double> in_small, in_large;
    for (int i = 0; i < kFew; ++i) {
        in_small.push_back(subscribe_time(stage, small));
        in_large.push_back(subscribe_time(stage, large));
    }
    print_figure(name, median(in_large), "us", {"small-topic", median(in_small)});
    stage.close();
    motet_ref_free(small);
    motet_ref_free(large);
}

}  // namespace motet::bench

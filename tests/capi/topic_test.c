/* Topics, services and the load on one node. Other tests cover several nodes. */
#include "check.h"

#include <msgpack.h>

static motet_ref_t *ref_at(motet_system_t *system, const char *path) {
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_ref(system, path, &ref));
    return ref;
}

static void subscribe(const motet_ref_t *topic, probe_t *subscriber) {
    char path[256];
    const size_t size = (size_t)motet_ref_path(subscriber->ref, path, sizeof path);
    msgpack_sbuffer body;
    msgpack_packer packer;
    msgpack_sbuffer_init(&body);
    msgpack_packer_init(&packer, &body, msgpack_sbuffer_write);
    msgpack_pack_map(&packer, 1);
    msgpack_pack_str(&packer, strlen("subscriber"));
    msgpack_pack_str_body(&packer, "subscriber", strlen("subscriber"));
    msgpack_pack_ext(&packer, size, MOTET_EXTENSION_REF);
    msgpack_pack_ext_body(&packer, path, size);
    CHECK_CODE(MOTET_OK,
               motet_ref_tell(topic, subscriber->ref, MOTET_TYPE_SUBSCRIBE, (const uint8_t *)body.data, body.size));
    msgpack_sbuffer_destroy(&body);
    const record_t *reply = probe_expect(subscriber, 0);
    CHECK_CODE(MOTET_TYPE_SUBSCRIBED, reply->type);
    CHECK(motet_ref_equal(reply->sender, topic));
}

static void subscribers_receive_messages(void) {
    motet_system_t *system = start_system(NULL);
    const motet_type_t word = motet_system_type(system, "test.Word");
    motet_ref_t *news = ref_at(system, "/topics/news");
    probe_t *readers[] = {probe_new(system), probe_new(system)};
    subscribe(news, readers[0]);
    subscribe(news, readers[1]);
    CHECK_CODE(MOTET_OK, tell(news, word, "rain"));
    CHECK_TEXT("rain", probe_expect(readers[0], 1)->data);
    CHECK_TEXT("rain", probe_expect(readers[1], 1)->data);
    end_system(system);
    CHECK_CODE(MOTET_E_CLOSED, tell(news, word, "late"));
    motet_ref_free(news);
    probe_free(readers[0]);
    probe_free(readers[1]);
}

static void any_text_is_a_name(void) {
    static const char *const names[][2] = {{"orders/eu:1.5", "/topics/orders/eu:1.5"},
                                           {"General Chat", "/topics/General%20Chat"},
                                           {"General%20Chat", "/topics/General%2520Chat"},
                                           {"C#? 5*;local", "/topics/C%23%3F%205%2A%3Blocal"},
                                           {"\xc3\xa4", "/topics/%C3%A4"},
                                           {"https://a/", "/topics/https:/%2Fa%2F"},
                                           {"/a/../b", "/topics/%2Fa/%2E./b"}};
    motet_system_t *system = start_system(NULL);
    motet_ref_t *named = NULL;
    motet_ref_t *by_path = NULL;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[256];
        CHECK_OK(motet_system_topic(system, names[i][0], 0, &named));
        motet_ref_path(named, path, sizeof path);
        CHECK(strcmp(strstr(path, "/topics/"), names[i][1]) == 0);
        motet_ref_free(named);
    }
    CHECK_OK(motet_system_service(system, "front desk", &named));
    CHECK_OK(motet_system_ref(system, "/services/front%20desk", &by_path));
    CHECK(motet_ref_equal(named, by_path) == 1);
    motet_ref_free(named);
    motet_ref_free(by_path);
    CHECK_ERROR(MOTET_E_BAD_NAME, "no wildcards", motet_system_topic(system, "news/*", 0, &named));
    CHECK_ERROR(MOTET_E_BAD_NAME, "needs a name", motet_system_topic(system, "", 1, &named));
    CHECK_ERROR(MOTET_E_INVALID, "name", motet_system_service(system, NULL, &named));
    end_system(system);
}

static void invalid_names_are_rejected_with_their_rule(void) {
    motet_system_t *system = start_system(NULL);
    motet_ref_t *ref = NULL;
    char long_path[300];
    snprintf(long_path, sizeof long_path, "/topics/%0250d", 0);
    CHECK_ERROR(MOTET_E_BAD_NAME, "accepts 255", motet_system_ref(system, long_path, &ref));
    CHECK_ERROR(MOTET_E_BAD_NAME, "no wildcards", motet_system_ref(system, "/topics/news/*", &ref));
    CHECK_ERROR(MOTET_E_BAD_NAME, "accepts ;required", motet_system_ref(system, "/topics/news;requierd", &ref));
    CHECK_ERROR(MOTET_E_BAD_NAME, "needs a name", motet_system_ref(system, "/services", &ref));
    end_system(system);
}

static void loads_can_be_read(void) {
    motet_system_t *system = start_system("cluster.load.interval", "1s", NULL);
    motet_ref_t *load = ref_at(system, "/system/load");
    probe_t *asker = probe_new(system);
    static const char request[] = "\x81\xa6"
                                  "metric\xa3"
                                  "cpu";
    CHECK_CODE(MOTET_OK,
               motet_ref_tell(load, asker->ref, MOTET_TYPE_GET_LOADS, (const uint8_t *)request, sizeof request - 1));
    CHECK_CODE(MOTET_TYPE_LOADS, probe_expect(asker, 0)->type);
    motet_ref_free(load);
    end_system(system);
    probe_free(asker);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {TEST(subscribers_receive_messages), TEST(invalid_names_are_rejected_with_their_rule),
                                   TEST(any_text_is_a_name), TEST(loads_can_be_read)};
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}

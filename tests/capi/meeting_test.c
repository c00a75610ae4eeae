/* Nodes compare their message types when they meet. Each test runs with several seeds. */
#include "check.h"

#include <motet/testkit.h>

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define ORDER(language, field)                                                                                         \
    "{\"name\":\"shop.Order\",\"language\":\"" language "\",\"type\":{\"record\":\"O\"},\"records\":{\"O\":[" field    \
    "]}}"
#define COUNT(type, more) "{\"name\":\"count\",\"type\":\"" type "\"" more "}"

static const char *const numbered = ORDER("go", COUNT("i32", ",\"default\":1"));
static const char *const wider = ORDER("python", COUNT("int", ",\"default\":1"));
static const char *const other_default = ORDER("java", COUNT("i32", ",\"default\":2"));
static const char *const worded = ORDER("python", COUNT("text", ""));
static const char *const unrelated = "{\"name\":\"shop.Ping\",\"type\":\"any\"}";
static const char *const first_address = "motet.tcp://motet@10.0.0.1:2551";

static motet_testkit_t *kit;
static motet_system_t *systems[8];
static probe_t *probes[8];
static int nodes;

/* Starts a node with a schema or NULL, and with settings: key, value, ..., NULL. */
static motet_system_t *start(const char *mode, const char *schema, ...) {
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "messages.contracts", mode));
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    va_list settings;
    va_start(settings, schema);
    for (const char *key; (key = va_arg(settings, const char *)) != NULL;) {
        CHECK_OK(motet_config_set(config, key, va_arg(settings, const char *)));
    }
    va_end(settings);
    if (schema != NULL) {
        CHECK_OK(motet_config_declare(config, schema));
    }
    CHECK_OK(motet_testkit_start(kit, 0, config, &systems[nodes]));
    motet_config_free(config);
    probes[nodes] = probe_new(systems[nodes]);
    CHECK_OK(motet_system_subscribe(systems[nodes], probes[nodes]->ref, "contracts"));
    return systems[nodes++];
}

static motet_error_t *join(motet_system_t *system) {
    CHECK_OK(motet_cluster_join(system, first_address));
    return motet_cluster_wait_up(system, PATIENCE_NS);
}

static void settle(void) { CHECK_CODE(MOTET_OK, motet_testkit_advance(kit, 10000000000)); }

static int mismatches(int node) { return probe_count(probes[node], MOTET_TYPE_CONTRACT_MISMATCH); }

static void expect_field(probe_t *probe, const char *field, const char *expected) {
    char *text = record_text(probe_expect(probe, 0), field);
    CHECK_TEXT(expected, text);
    free(text);
}

/* Associates a node with the first one. */
static void call_first(motet_system_t *system) {
    motet_ref_t *actor = NULL;
    CHECK_OK(motet_system_ref(system, "motet.tcp://motet@10.0.0.1:2551/user/any", &actor));
    CHECK_CODE(MOTET_OK, tell(actor, MOTET_TYPE_IDENTIFY, NULL));
    motet_ref_free(actor);
    settle();
}

static void with_seeds(void (*test)(void)) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        kit = motet_testkit_new(seed);
        test();
        for (; nodes > 0; --nodes) {
            motet_error_free(motet_system_close(systems[nodes - 1], PATIENCE_NS));
            probe_free(probes[nodes - 1]);
            motet_system_free(systems[nodes - 1]);
        }
        motet_testkit_free(kit);
    }
}

#define SEEDED(name)                                                                                                   \
    static void name##_once(void);                                                                                     \
    static void name(void) { with_seeds(name##_once); }                                                                \
    static void name##_once(void)

SEEDED(both_members_report_a_mismatch_once) {
    CHECK_OK(join(start("warn", NULL, NULL)));
    CHECK_OK(join(start("warn", numbered, NULL)));
    CHECK_OK(join(start("warn", worded, NULL)));
    CHECK_OK(join(start("off", other_default, NULL)));
    settle();
    CHECK(mismatches(0) == 0 && mismatches(1) == 1 && mismatches(2) == 1 && mismatches(3) == 0);
    expect_field(probes[1], "type", "shop.Order");
    expect_field(probes[1], "node", "motet.tcp://motet@10.0.0.3:2551");
    expect_field(probes[1], "description",
                 "shop.Order.count: the writer has i32, and the reader has text (writer: this node, in go; reader: "
                 "motet.tcp://motet@10.0.0.3:2551, in python)");

    probe_t *late = probe_new(systems[2]);
    CHECK_OK(motet_system_subscribe(systems[2], late->ref, "contracts"));
    settle();
    expect_field(late, "node", "motet.tcp://motet@10.0.0.2:2551");
    CHECK_OK(motet_system_close(systems[2], PATIENCE_NS));
    probe_free(late);
}

SEEDED(only_incompatible_types_are_refused) {
    CHECK_OK(join(start("refuse", numbered, NULL)));
    CHECK_OK(join(start("refuse", wider, NULL)));
    settle();
    CHECK(mismatches(0) == 0 && mismatches(1) == 0);
    CHECK_OK(join(start("refuse", other_default, NULL)));
    settle();
    CHECK(mismatches(0) == 1 && mismatches(2) == 2);
    CHECK_ERROR(MOTET_E_JOIN_REFUSED, "a message type is incompatible: shop.Order.count: the writer has text",
                join(start("warn", worded, NULL)));
    CHECK_ERROR(MOTET_E_INCOMPATIBLE, "is incompatible: shop.Order.count", motet_system_wait(systems[3], PATIENCE_NS));
    CHECK(members_of(systems[0]) == 3);
}

/* The seed has no types. It refuses if any of the three nodes has this setting. */
SEEDED(seed_refuses_for_other_members) {
    static int turn;
    const int refusing = turn++ % 3;
    CHECK_OK(join(start(refusing == 0 ? "refuse" : "warn", NULL, NULL)));
    CHECK_OK(join(start(refusing == 1 ? "refuse" : "warn", numbered, NULL)));
    CHECK_ERROR(MOTET_E_JOIN_REFUSED, "reader: motet.tcp://motet@10.0.0.2:2551, in go",
                join(start(refusing == 2 ? "refuse" : "warn", worded, NULL)));
    CHECK_OK(motet_system_close(systems[1], PATIENCE_NS));
    settle();
    CHECK_OK(join(start("refuse", worded, NULL)));
}

SEEDED(declaration_before_the_join_counts) {
    CHECK_OK(join(start("refuse", numbered, NULL)));
    CHECK_OK(motet_system_declare(start("refuse", NULL, NULL), worded));
    CHECK_ERROR(MOTET_E_JOIN_REFUSED, "shop.Order.count", join(systems[1]));
}

SEEDED(schemas_pass_a_small_limit_for_messages) {
    for (int node = 0; node < 2; ++node) {
        start("refuse", numbered, "remote.max-frame-size", "4KiB", "remote.max-message-size", "4KiB", NULL);
        for (int number = 0; number < 200; ++number) {
            char schema[80];
            snprintf(schema, sizeof schema, "{\"name\":\"node%d.Type%d\",\"type\":\"any\"}", node, number);
            CHECK_OK(motet_system_declare(systems[node], schema));
        }
        CHECK_OK(join(systems[node]));
    }
}

SEEDED(later_declaration_is_reported) {
    CHECK_OK(join(start("warn", numbered, NULL)));
    CHECK_OK(join(start("warn", unrelated, NULL)));
    settle();
    CHECK_OK(motet_system_declare(systems[1], worded));
    settle();
    CHECK(mismatches(0) == 1 && mismatches(1) == 1);
}

SEEDED(later_declaration_is_refused) {
    CHECK_OK(join(start("refuse", numbered, NULL)));
    CHECK_OK(join(start("refuse", NULL, NULL)));
    CHECK_ERROR(MOTET_E_INCOMPATIBLE, "shop.Order.count: the writer has text",
                motet_system_declare(systems[1], worded));
    CHECK_OK(motet_system_declare(systems[1], wider));
    settle();
    CHECK(mismatches(0) == 0 && mismatches(1) == 0);
}

SEEDED(simultaneous_declarations_are_reported) {
    CHECK_OK(join(start("refuse", NULL, NULL)));
    CHECK_OK(join(start("refuse", NULL, NULL)));
    CHECK_OK(motet_system_declare(systems[0], numbered));
    CHECK_OK(motet_system_declare(systems[1], worded));
    settle();
    CHECK(mismatches(0) == 1 && mismatches(1) == 1);
}

SEEDED(nodes_without_a_cluster_compare) {
    start("refuse", numbered, "cluster.enabled", "off", "remote.untrusted-mode", "on", NULL);
    call_first(start("warn", worded, "cluster.enabled", "off", "remote.untrusted-mode", "on", NULL));
    CHECK(mismatches(0) == 1 && mismatches(1) == 1);
    call_first(start("warn", NULL, "cluster.enabled", "off", NULL));
    CHECK_OK(motet_system_declare(systems[2], worded));
    settle();
    CHECK(mismatches(0) == 2 && mismatches(2) == 1);
}

SEEDED(client_compares_with_its_contact) {
    CHECK_OK(join(start("warn", numbered, NULL)));
    start("warn", worded, "cluster.client.initial-contacts", first_address, NULL);
    settle();
    CHECK(mismatches(0) == 1 && mismatches(1) == 1);
}

SEEDED(node_can_hide_its_schemas_from_clients) {
    start("warn", numbered, "remote.untrusted-mode", "on", "remote.possibly-harmful-types", "motet.contract.Request",
          NULL);
    call_first(start("warn", worded, NULL));
    CHECK(mismatches(0) == 1 && mismatches(1) == 0);
}

SEEDED(only_a_member_reads_the_defaults_in_schemas) {
    motet_system_t *node = start("warn", numbered, "remote.untrusted-mode", "on", NULL);
    motet_system_t *client = start("warn", numbered, NULL);
    motet_bytes_t *of_node = NULL, *of_client = NULL;
    CHECK_OK(motet_system_schemas_of(client, first_address, PATIENCE_NS, &of_node));
    CHECK(strstr((const char *)motet_bytes_data(of_node), "{\"computed-default\":true,\"name\":\"count\""));
    CHECK_OK(motet_system_schemas_of(node, "motet.tcp://motet@10.0.0.2:2551", PATIENCE_NS, &of_client));
    CHECK(strstr((const char *)motet_bytes_data(of_client), "{\"default\":1,\"name\":\"count\""));
    motet_bytes_free(of_node);
    motet_bytes_free(of_client);
}

SEEDED(client_reads_the_schemas_of_a_node) {
    motet_system_t *node = start("warn", NULL, "remote.untrusted-mode", "on", NULL);
    for (int number = 0; number < 1000; ++number) { /* more than one page */
        char schema[64];
        snprintf(schema, sizeof schema, "{\"name\":\"shop.Type%d\",\"type\":\"any\"}", number);
        CHECK_OK(motet_system_declare(node, schema));
    }
    motet_system_t *client = start("warn", NULL, NULL);
    motet_bytes_t *own = NULL, *read = NULL;
    CHECK_OK(motet_system_schemas(node, &own));
    CHECK_OK(motet_system_schemas_of(client, first_address, PATIENCE_NS, &read));
    CHECK_TEXT((const char *)motet_bytes_data(own), (const char *)motet_bytes_data(read));
    motet_bytes_free(own);
    motet_bytes_free(read);
    CHECK_ERROR(MOTET_E_INVALID, "above 0", motet_system_schemas_of(client, first_address, 0, &read));
}

SEEDED(node_without_contracts_shares_no_schemas) {
    start("off", numbered, NULL);
    motet_bytes_t *read = NULL;
    CHECK_OK(motet_system_schemas_of(start("warn", NULL, NULL), first_address, PATIENCE_NS, &read));
    CHECK_TEXT("{\"types\": [\n]}\n", (const char *)motet_bytes_data(read));
    motet_bytes_free(read);
}

static void releases_are_compared(void) {
    motet_bytes_t *lines = NULL;
    const char *older = "{\"types\":[" ORDER("go", COUNT("i32", "")) "]}";
    CHECK_OK(motet_schemas_compare(older, "{\"types\":[" ORDER("go", COUNT("i64", "")) "]}", &lines));
    CHECK_TEXT("narrower\tshop.Order.count: the writer has i64, and the reader has i32 (writer: new, in go; reader: "
               "old, in go)\n",
               (const char *)motet_bytes_data(lines));
    motet_bytes_free(lines);
    CHECK_OK(motet_schemas_compare_json(older, older, &lines));
    CHECK_TEXT("[]", (const char *)motet_bytes_data(lines));
    motet_bytes_free(lines);
    CHECK_ERROR(MOTET_E_INVALID, "the newer file: an object with the list", motet_schemas_compare(older, "[]", &lines));
    CHECK_ERROR(MOTET_E_INVALID, "the older file: the schema", motet_schemas_compare("{\"types\":[1]}", older, &lines));
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(both_members_report_a_mismatch_once),
        TEST(only_incompatible_types_are_refused),
        TEST(seed_refuses_for_other_members),
        TEST(declaration_before_the_join_counts),
        TEST(schemas_pass_a_small_limit_for_messages),
        TEST(later_declaration_is_reported),
        TEST(later_declaration_is_refused),
        TEST(simultaneous_declarations_are_reported),
        TEST(nodes_without_a_cluster_compare),
        TEST(client_compares_with_its_contact),
        TEST(node_can_hide_its_schemas_from_clients),
        TEST(only_a_member_reads_the_defaults_in_schemas),
        TEST(client_reads_the_schemas_of_a_node),
        TEST(node_without_contracts_shares_no_schemas),
        TEST(releases_are_compared),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}

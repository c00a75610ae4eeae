/* Plain messages as values. */
#include "check.h"

static motet_system_t *node;
static motet_ref_t *shop;
static atomic_int items_ordered;

/* Replies with the number of all items. The note of an order makes it commit a mistake. */
static int32_t take_order(motet_context_t *context, const motet_message_t *message, void *) {
    if (motet_message_type(message) != motet_system_type(node, "shop.Order")) {
        return MOTET_E_UNHANDLED;
    }
    const motet_value_t *order = motet_context_in(context), *lines = motet_value_part(order, "lines");
    const char *note = motet_value_text(order, "note");
    CHECK(order == motet_context_in(context));
    if (order == nullptr) {
        return MOTET_OK;
    }
    CHECK_ERROR(MOTET_E_INVALID, "that the program has made", motet_value_free((motet_value_t *)order));
    int items = 0;
    for (size_t i = 0; i < motet_value_count(lines); i++) {
        items += (int)motet_value_int(motet_value_at(lines, i), strcmp(note, "misread") == 0 ? "amount" : "count");
    }
    items_ordered += items;
    motet_value_t *receipt = motet_value_new(node, "shop.Receipt", nullptr);
    if (strcmp(note, "forget") != 0) {
        motet_value_set_int(receipt, "items", items);
    }
    const int32_t code = motet_context_reply_value(context, receipt);
    motet_error_free(motet_value_free(receipt));
    return code;
}

static motet_value_t *new_order(const char *note) {
    motet_value_t *order = motet_value_new(node, "shop.Order", nullptr);
    motet_value_set_text(order, "note", note);
    motet_value_set_text(motet_value_add(motet_value_edit(order, "lines"), nullptr), "item", "tea");
    motet_value_t *second = motet_value_add(motet_value_edit(order, "lines"), nullptr);
    motet_value_set_text(second, "item", "cake");
    motet_value_set_int(second, "count", 4);
    return order;
}

/* Returns the error of the ask or of its reply. */
static motet_error_t *ask_and_free(motet_value_t *order, motet_future_t **future) {
    motet_error_t *error = motet_ref_ask_value(shop, order, PATIENCE_NS, future);
    motet_error_free(motet_value_free(order));
    return error != nullptr ? error : motet_future_wait(*future);
}

static void an_ask_and_its_reply_are_values(void) {
    motet_future_t *future = nullptr;
    CHECK_OK(ask_and_free(new_order(nullptr), &future));
    motet_value_t *receipt = motet_value_new(node, "shop.Receipt", motet_future_reply(future));
    motet_value_t *any = motet_value_new(node, nullptr, motet_future_reply(future));
    motet_value_t *other = motet_value_new(node, "shop.Order", motet_future_reply(future));
    motet_future_free(future);
    CHECK_CODE(5, motet_value_int(receipt, "items"));
    CHECK_CODE(1, motet_value_int(any, "paid"));
    CHECK_CODE(0, motet_value_int(other, "items"));
    CHECK_OK(motet_value_free(receipt));
    CHECK_OK(motet_value_free(any));
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "shop.Order is expected, not shop.Receipt", motet_value_free(other));
}

static void a_value_can_be_told_again(void) {
    probe_t *probe = probe_new(node);
    motet_value_t *order = new_order(nullptr);
    CHECK_CODE(MOTET_OK, motet_ref_tell_value(shop, probe->ref, order));
    motet_value_set_int(motet_value_edit_at(motet_value_edit(order, "lines"), 0), "count", 10);
    CHECK_CODE(MOTET_OK, motet_ref_tell_value(shop, probe->ref, order));
    CHECK_OK(motet_value_free(order));
    CHECK_CODE(5, record_number(probe_expect(probe, 0), "items"));
    CHECK_CODE(14, record_number(probe_expect(probe, 1), "items"));
    probe_free(probe);
}

static void a_value_with_a_mistake_is_not_sent(void) {
    motet_value_t *order = new_order(nullptr);
    CHECK_CODE(MOTET_E_INVALID, motet_ref_tell_value(shop, nullptr, motet_value_part(order, "lines")));
    CHECK_ERROR(MOTET_E_INVALID, "that the program has made", motet_value_free(motet_value_edit(order, "lines")));
    motet_value_set_text(order, "notes", "");
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_ref_tell_value(shop, nullptr, order));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "shop.Order: it has no field \"notes\"", motet_value_free(order));

    motet_future_t *future = nullptr;
    order = new_order(nullptr);
    motet_value_add(motet_value_edit(order, "lines"), nullptr);
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "item", ask_and_free(order, &future));
    CHECK(future == nullptr);
    CHECK_ERROR(MOTET_E_INVALID, "the name of a type", motet_value_free(motet_value_new(node, nullptr, nullptr)));
    CHECK_ERROR(MOTET_E_INVALID, "system", motet_value_free(motet_value_new(nullptr, "shop.Order", nullptr)));
}

static void a_mistake_of_the_handler_fails_it_with_the_field(void) {
    static const char *const mistakes[][2] = {{"misread", "no field \"amount\""}, {"forget", "shop.Receipt.items"}};
    for (size_t i = 0; i < 2; i++) {
        motet_future_t *future = nullptr;
        CHECK_ERROR(MOTET_E_FAILED, mistakes[i][1], ask_and_free(new_order(mistakes[i][0]), &future));
        motet_future_free(future);
    }
}

static void a_message_that_does_not_fit_is_declined(void) {
    static const char *const payloads[] = {"\x81\xa5lines\x07", "\x81\xa5lin", "", "\x82\xa5lines\x90\xa3nte\x07"};
    static const char *const errors[] = {"shop.Order.lines", "shop.Order", "shop.Order", "\"nte\" is not known"};
    const int before = items_ordered;
    for (size_t i = 0; i < 4; i++) {
        motet_future_t *future = nullptr;
        CHECK_OK(motet_ref_ask(shop, motet_system_type(node, "shop.Order"), (const uint8_t *)payloads[i],
                               strlen(payloads[i]), PATIENCE_NS, &future));
        CHECK_ERROR(MOTET_E_TYPE_MISMATCH, errors[i], motet_future_wait(future));
        motet_future_free(future);
    }
    CHECK_CODE(before, items_ordered);
}

static void a_type_without_a_declaration_takes_any_field(void) {
    probe_t *probe = probe_new(node);
    motet_value_t *note = motet_value_new(node, "shop.Note", nullptr);
    CHECK_CODE(MOTET_OK, motet_ref_tell_value(probe->ref, nullptr, note));
    motet_value_set_int(note, "stars", 3);
    CHECK_CODE(MOTET_OK, motet_ref_tell_value(probe->ref, nullptr, note));
    CHECK_OK(motet_value_free(note));
    CHECK_TEXT("\x80", probe_expect(probe, 0)->data);
    CHECK_CODE(3, record_number(probe_expect(probe, 1), "stars"));
    probe_free(probe);
}

static void a_value_outlives_its_system(void) {
    motet_config_t *config = motet_config_new();
    motet_system_t *system = nullptr;
    CHECK_OK(motet_config_set(config, "remote.enabled", "off"));
    CHECK_OK(motet_config_declare(config, "shop.Stock(count: i32 = 2, tags: map of text to i32 = {\"a\": 1})"));
    CHECK_OK(motet_system_start(config, &system));
    motet_config_free(config);
    motet_value_t *stock = motet_value_new(system, "shop.Stock", nullptr);
    end_system(system);
    CHECK_CODE(2, motet_value_int(stock, "count"));
    CHECK_OK(motet_value_free(stock));
}

static void a_wrong_declaration_is_named_with_what_is_accepted(void) {
    CHECK_ERROR(MOTET_E_INVALID, "a colon with the type of item", motet_system_declare(node, "shop.Bad(item)"));
    CHECK_ERROR(MOTET_E_INVALID, "the name of a message type", motet_system_declare(node, "(item: text)"));
    CHECK_ERROR(MOTET_E_INVALID, "the record Line", motet_system_declare(node, "shop.Bad(line: Line)"));
    CHECK_ERROR(MOTET_E_INVALID, "a record or nothing more", motet_system_declare(node, "shop.Bad() Line()"));
    CHECK_ERROR(MOTET_E_INVALID, "UTF-8", motet_system_declare(node, "shop.\xff()"));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "shop.Receipt", motet_system_declare(node, "shop.Receipt()"));
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(an_ask_and_its_reply_are_values),
        TEST(a_value_can_be_told_again),
        TEST(a_value_with_a_mistake_is_not_sent),
        TEST(a_mistake_of_the_handler_fails_it_with_the_field),
        TEST(a_message_that_does_not_fit_is_declined),
        TEST(a_type_without_a_declaration_takes_any_field),
        TEST(a_value_outlives_its_system),
        TEST(a_wrong_declaration_is_named_with_what_is_accepted),
    };
    node = start_system(nullptr, nullptr);
    CHECK_OK(motet_system_declare(node, "shop.Order(lines: list of Line, note: optional text) -> shop.Receipt "
                                        "record Line(item: text, count: i32 = 1)"));
    CHECK_OK(motet_system_declare(node, "shop.Receipt(items: i64, paid: bool = true)"));
    shop = spawn(node, "shop", take_order, nullptr);
    const int result = run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
    motet_ref_free(shop);
    end_system(node);
    return result;
}

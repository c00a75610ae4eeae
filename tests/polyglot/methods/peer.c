/* The C program of methods_test.py. */
#include "program.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

enum { TEXT_SIZE = 200 };

static motet_system_t *node;

static motet_request_t *with_amount(const char *method, const char *key, int64_t amount) {
    motet_request_t *request = motet_request_new(node, method, key);
    motet_value_set_int(motet_request_arguments(request), "amount", amount);
    return request;
}

/* ---- The host */

static int64_t amount_in(const motet_value_t *in) { return motet_value_int(in, "amount"); }

static int64_t add(motet_value_t *self, int64_t amount) {
    motet_value_set_int(self, "balance", motet_value_int(self, "balance") + amount);
    return motet_value_int(self, "balance");
}

static int32_t add_note(motet_value_t *self, const char *note) {
    return motet_value_set_text(motet_value_add(motet_value_edit(self, "notes"), NULL), NULL, note);
}

static int64_t add_entry(motet_context_t *context, int64_t amount) {
    motet_value_t *entry = motet_context_new_row(context, "history");
    motet_value_set_int(entry, "amount_paid", amount);
    motet_value_set_int(entry, "made_at", INT64_C(1767323045000000000)); /* 2026-01-02T03:04:05Z */
    int64_t number = 0;
    motet_context_append(context, entry, &number);
    return number;
}

static int32_t deposit(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_int(out, NULL, add(self, amount_in(in)));
}

/* It takes the money before the check, so that a refusal has something to undo. */
static int32_t withdraw(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    const int64_t left = add(self, -amount_in(in));
    return left < 0 ? motet_context_refuse(context, "NoFunds", "only %" PRId64 " left", left + amount_in(in))
                    : motet_value_set_int(out, NULL, left);
}

static int32_t get_balance(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_int(out, NULL, motet_value_int(self, "balance"));
}

static int32_t get_notes(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set(out, NULL, motet_value_part(self, "notes"));
}

static int32_t crash(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    add(self, amount_in(in));
    return motet_context_fail(context, MOTET_E_FAILED, "planted bug");
}

static void count_on(motet_context_t *context, int32_t code, void *argument) {
    const intptr_t last = (intptr_t)argument;
    if (code == MOTET_OK && last < motet_value_int(motet_context_in(context), "up_to")) {
        motet_value_set_int(motet_context_out(context), NULL, last + 1);
        motet_context_yield(context, count_on, (void *)(last + 1));
    } else if (last == 2) {
        motet_context_refuse(context, "NoFunds", "%s", "");
    }
}

static int32_t count(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    count_on(context, MOTET_OK, NULL);
    return MOTET_OK;
}

static int32_t pull(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_request_t *withdrawal = with_amount("wallets.withdraw", motet_value_text(in, "source"), amount_in(in));
    motet_value_set_int(motet_request_done(withdrawal, "wallets.pulled"), "amount", amount_in(in));
    motet_value_set_int(motet_request_failed(withdrawal, "wallets.not_pulled"), "amount", amount_in(in));
    return motet_context_post(context, withdrawal);
}

static int32_t pulled(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    char note[TEXT_SIZE];
    snprintf(note, sizeof note, "pulled %" PRId64 ", %" PRId64 " left", amount_in(in), motet_value_int(in, "outcome"));
    add(self, amount_in(in));
    return add_note(self, note);
}

static int32_t not_pulled(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    char note[TEXT_SIZE];
    snprintf(note, sizeof note, "not pulled %" PRId64 ": %s", amount_in(in),
             motet_value_text(motet_value_part(in, "outcome"), "error"));
    return add_note(self, note);
}

static int32_t later(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_context_remind(context, "later", "after 1ms", with_amount("wallets.deposit", NULL, amount_in(in)));
}

static int32_t record(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_int(out, NULL, add_entry(context, amount_in(in)));
}

static int32_t convert(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_request_t *task = with_amount("rates.double", NULL, amount_in(in));
    motet_request_done(task, "wallets.converted");
    return motet_context_start_task(context, "convert", task);
}

static int32_t converted(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    add_entry(context, motet_value_int(in, "outcome"));
    return MOTET_OK;
}

static int32_t twice(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_int(out, NULL, 2 * amount_in(in));
}

static const motet_member_t WALLET[] = {
    {"option followed = history"},
    {"option publish_state = on"},
    {"balance: i64"},
    {"notes: list of text"},
    {"record Entry(amount_paid: i64, made_at: time)"},
    {"history: row-list of Entry"},
    {"deposit(amount: i64) -> i64", deposit},
    {"withdraw(amount: i64) -> i64", withdraw},
    {"get_balance() -> i64", get_balance},
    {"get_notes() -> list of text", get_notes},
    {"crash(amount: i64)", crash},
    {"count(up_to: i64) -> stream of i64", count},
    {"pull(source: text, amount: i64)", pull},
    {"pulled(amount: i64, outcome: i64)", pulled},
    {"not_pulled(amount: i64, outcome: failure)", not_pulled},
    {"later(amount: i64)", later},
    {"record(amount: i64) -> i64", record},
    {"convert(amount: i64)", convert},
    {"converted(outcome: i64)", converted},
    {NULL},
};

static const motet_member_t RATES[] = {{"tasks"}, {"double(amount: i64) -> i64", twice}, {NULL}};

static void host(void) {
    motet_props_t *wallets = NULL, *rates = NULL;
    program_check(motet_system_declare_class(node, "wallets", WALLET, sizeof *WALLET, &wallets));
    program_check(motet_system_declare_class(node, "rates", RATES, sizeof *RATES, &rates));
    program_check(motet_system_host(node, "wallets", wallets, NULL));
    program_check(motet_props_set(rates, "tasks", "4"));
    program_check(motet_system_spawn(node, rates, "rates", NULL, 0, NULL));
    motet_props_free(wallets);
    motet_props_free(rates);
    program_check(motet_cluster_wait_up(node, MOTET_MINUTE));
    puts("ready");
    fflush(stdout);
    while (getchar() != EOF) {
    }
}

/* ---- The caller */

static motet_request_t *with(motet_request_t *request, const char *option, const char *value) {
    motet_request_set(request, option, value);
    return request;
}

static motet_error_t *next(motet_request_t *request, const motet_value_t **value) {
    return motet_request_wait(with(request, "timeout", "60s"), value);
}

static int64_t result(motet_request_t *request) {
    const motet_value_t *value = NULL;
    program_check(next(request, &value));
    const int64_t number = motet_value_int(value, NULL);
    motet_request_free(request);
    return number;
}

static void finish(motet_request_t *request) {
    program_check(next(request, NULL));
    motet_request_free(request);
}

static motet_error_t *failure(motet_request_t *request) {
    motet_error_t *error = next(request, NULL);
    motet_request_free(request);
    return error;
}

static int64_t balance(const char *key) { return result(motet_request_new(node, "wallets.get_balance", key)); }

static void print_stream(const char *key, int64_t up_to) {
    motet_request_t *numbers = motet_request_new(node, "wallets.count", key);
    motet_value_set_int(motet_request_arguments(numbers), "up_to", up_to);
    printf("stream");
    const motet_value_t *item = NULL;
    motet_error_t *error = next(numbers, &item);
    for (; item != NULL; error = motet_request_wait(numbers, &item)) {
        printf(" %" PRId64, motet_value_int(item, NULL));
    }
    if (motet_error_refusal(error, "NoFunds") != NULL) {
        printf(" refused");
        motet_error_free(error);
    } else {
        program_check(error);
    }
    motet_request_free(numbers);
    printf(" %" PRId64 "\n", balance(key));
}

static void pull_from(const char *key, const char *source, int64_t amount) {
    motet_request_t *request = with_amount("wallets.pull", key, amount);
    motet_value_set_text(motet_request_arguments(request), "source", source);
    finish(request);
}

static void print_two_notes(const char *key) {
    for (size_t found = 0; found < 2;) {
        motet_request_t *request = motet_request_new(node, "wallets.get_notes", key);
        const motet_value_t *notes = NULL;
        program_check(next(request, &notes));
        found = motet_value_count(notes);
        for (size_t i = 0; found >= 2 && i < found; i++) {
            puts(motet_value_text(motet_value_at(notes, i), NULL));
        }
        motet_request_free(request);
    }
}

static void print_two_entries(const char *key) {
    motet_request_t *history = with(motet_request_follow(node, "wallets.history", key), "timeout", "60s");
    printf("followed");
    for (int i = 0; i < 2; i++) {
        const motet_value_t *row = NULL;
        program_check(motet_request_wait(history, &row));
        printf(" %" PRId64, motet_value_int(row, "id"));
        printf(":%" PRId64, motet_value_int(motet_value_part(row, "value"), "amount_paid"));
    }
    printf("\n");
    motet_request_free(history);
}

static void call_all(const char *prefix) {
    char a[TEXT_SIZE], b[TEXT_SIZE];
    snprintf(a, sizeof a, "%s-a", prefix);
    snprintf(b, sizeof b, "%s-b", prefix);
    program_check(motet_system_declare_class(node, "wallets", WALLET, sizeof *WALLET, NULL));
    printf("deposit %" PRId64 "\n", result(with_amount("wallets.deposit", a, 100)));

    motet_error_t *error = failure(with_amount("wallets.withdraw", a, 500));
    const char *refusal = motet_error_refusal(error, "NoFunds");
    printf("refused %s\n", refusal != NULL ? refusal : "nothing");
    motet_error_free(error);

    printf("once %" PRId64, result(with(with_amount("wallets.deposit", a, 10), "idempotency-key", "k")));
    printf(" %" PRId64 "\n", result(with(with_amount("wallets.deposit", a, 10), "idempotency-key", "k")));

    error = failure(with(with_amount("wallets.crash", a, 5), "idempotency-key", "c"));
    printf("bug %s %" PRId64 "\n", motet_code_name(motet_error_code(error)), balance(a));
    motet_error_free(error);
    printf("reused %" PRId64 "\n", result(with(with_amount("wallets.deposit", a, 1), "idempotency-key", "c")));

    print_stream(a, 3);
    print_stream(a, 2);
    finish(with(with_amount("wallets.deposit", a, 6), "wait", "stored"));
    printf("posted %" PRId64 "\n", balance(a));

    pull_from(b, a, 20);
    pull_from(b, a, 900);
    print_two_notes(b);

    finish(with_amount("wallets.later", b, 7));
    while (balance(b) == 20) {
    }
    printf("reminded %" PRId64 "\n", balance(b));

    printf("recorded %" PRId64 "\n", result(with_amount("wallets.record", a, 5)));
    finish(with_amount("wallets.convert", a, 4));
    print_two_entries(a);
}

int main(int argc, char **argv) {
    motet_config_t *config = motet_config_new();
    program_check(motet_config_load_environment(config));
    program_check(motet_system_start(config, &node));
    motet_config_free(config);
    if (argc == 2) {
        host();
    } else {
        call_all(argv[2]);
    }
    program_check(motet_system_close(node, MOTET_MINUTE));
    motet_system_free(node);
    return 0;
}

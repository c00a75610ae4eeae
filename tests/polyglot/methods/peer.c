/* The C program of methods_test.py. C has no entity classes, so it sends and handles their messages by hand. */
#define _POSIX_C_SOURCE 200809L
#include "payload.h"
#include "program.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PATIENCE_MS = 60000, TEXT_SIZE = 200, MAX_NOTES = 8 };

static motet_system_t *node;

/* ---- Records */

typedef struct record {
    uint8_t data[2048];
    size_t size;
} record_t;

static int append(void *to, const char *data, size_t size) {
    record_t *record = to;
    if (size > sizeof record->data - record->size) {
        abort();
    }
    memcpy(record->data + record->size, data, size);
    record->size += size;
    return 0;
}

static msgpack_packer begin_record(record_t *record, size_t fields) {
    msgpack_packer out;
    record->size = 0;
    msgpack_packer_init(&out, record, append);
    msgpack_pack_map(&out, fields);
    return out;
}

/* Returns a record with one number, or without fields if the name is NULL. */
static record_t record_of(const char *name, int64_t number) {
    record_t record;
    msgpack_packer out = begin_record(&record, name != NULL);
    if (name != NULL) {
        pack_text(&out, name);
        msgpack_pack_int64(&out, number);
    }
    return record;
}

/* Returns a field by its folded name, because each language spells it in its own style. */
static msgpack_object field_in(msgpack_object record, const char *folded) {
    for (uint32_t i = 0; record.type == MSGPACK_OBJECT_MAP && i < record.via.map.size; i++) {
        const msgpack_object_str key = record.via.map.ptr[i].key.via.str;
        char name[TEXT_SIZE] = "";
        for (size_t from = 0, to = 0; from < key.size && to + 1 < sizeof name; from++) {
            if (key.ptr[from] != '_' && key.ptr[from] != '-') {
                name[to++] = (char)tolower((unsigned char)key.ptr[from]);
            }
        }
        if (strcmp(name, folded) == 0) {
            return record.via.map.ptr[i].val;
        }
    }
    fprintf(stderr, "a record lacks the field %s\n", folded);
    exit(1);
}

/* Does the same for a payload. The texts of the field point into data, and its lists and records are valid until the
 * next call in this thread. */
static msgpack_object field(const uint8_t *data, size_t size, const char *folded) {
    static _Thread_local msgpack_unpacked record;
    const bool is_read = msgpack_unpack_next(&record, (const char *)data, size, NULL) == MSGPACK_UNPACK_SUCCESS;
    return field_in(is_read ? record.data : (msgpack_object){.type = MSGPACK_OBJECT_NIL}, folded);
}

static msgpack_object field_of(const motet_message_t *message, const char *folded) {
    return field(motet_message_data(message), motet_message_size(message), folded);
}

static void copy_text(char to[TEXT_SIZE], msgpack_object text) {
    snprintf(to, TEXT_SIZE, "%.*s", (int)text.via.str.size, text.via.str.ptr);
}

static motet_type_t type_of(const char *method, const char *suffix) {
    char name[TEXT_SIZE];
    snprintf(name, sizeof name, "wallets.%s%s", method, suffix);
    return motet_system_type(node, name);
}

static motet_ref_t *wallet_with(const char *key) {
    motet_ref_t *wallet = NULL;
    program_check(motet_system_entity(node, "wallets", (const uint8_t *)key, strlen(key), &wallet));
    return wallet;
}

/* ---- The host */

typedef struct wallet {
    int64_t balance;
    char notes[MAX_NOTES][TEXT_SIZE];
    uint32_t note_count;

    motet_context_t *context;
    const motet_ref_t *self;
    const motet_message_t *call;
    record_t reply;
} wallet_t;

static void pack_notes(msgpack_packer *out, const char *name, const wallet_t *wallet) {
    pack_text(out, name);
    msgpack_pack_array(out, wallet->note_count);
    for (uint32_t i = 0; i < wallet->note_count; i++) {
        pack_text(out, wallet->notes[i]);
    }
}

static void load(wallet_t *wallet) {
    if (motet_step_state_type(wallet->self, MOTET_STEP_CURRENT) == 0) {
        return;
    }
    motet_bytes_t *state = NULL;
    program_check(motet_step_state(wallet->self, MOTET_STEP_CURRENT, &state));
    wallet->balance = field(motet_bytes_data(state), motet_bytes_size(state), "balance").via.i64;
    const msgpack_object_array notes = field(motet_bytes_data(state), motet_bytes_size(state), "notes").via.array;
    for (; wallet->note_count < notes.size && wallet->note_count + 1 < MAX_NOTES; wallet->note_count++) {
        copy_text(wallet->notes[wallet->note_count], notes.ptr[wallet->note_count]);
    }
    motet_bytes_free(state);
}

/* The methods save before they refuse or fail, so the test sees whether the engine undoes the step. */
static void save(const wallet_t *wallet) {
    record_t state;
    msgpack_packer out = begin_record(&state, 2);
    pack_text(&out, "balance");
    msgpack_pack_int64(&out, wallet->balance);
    pack_notes(&out, "notes", wallet);
    const motet_type_t type = motet_system_type(node, "wallets");
    program_check(motet_step_save(wallet->self, MOTET_STEP_CURRENT, type, state.data, state.size));
}

static void add(wallet_t *wallet, int64_t amount) {
    wallet->balance += amount;
    save(wallet);
}

static int64_t amount_of(const wallet_t *wallet) { return field_of(wallet->call, "amount").via.i64; }

static int32_t get_balance(wallet_t *wallet) {
    wallet->reply = record_of("value", wallet->balance);
    return MOTET_OK;
}

static int32_t get_notes(wallet_t *wallet) {
    msgpack_packer out = begin_record(&wallet->reply, 1);
    pack_notes(&out, "value", wallet);
    return MOTET_OK;
}

static int32_t deposit(wallet_t *wallet) {
    add(wallet, amount_of(wallet));
    return get_balance(wallet);
}

static int32_t withdraw(wallet_t *wallet) {
    char refusal[TEXT_SIZE];
    snprintf(refusal, sizeof refusal, "NoFunds: only %" PRId64 " left", wallet->balance);
    add(wallet, -amount_of(wallet));
    return wallet->balance < 0 ? motet_context_fail(wallet->context, MOTET_E_REFUSAL, refusal) : get_balance(wallet);
}

static int32_t crash(wallet_t *wallet) {
    add(wallet, amount_of(wallet));
    return motet_context_fail(wallet->context, MOTET_E_FAILED, "planted bug");
}

/* The few items of the test fit into the window of a stream, so this never has to wait for the reader. */
static int32_t count(wallet_t *wallet) {
    const int64_t up_to = field_of(wallet->call, "upto").via.i64;
    const motet_ref_t *reader = motet_message_sender(wallet->call);
    for (int64_t number = 1; number <= up_to; number++) {
        const record_t item = record_of("value", number);
        const int32_t code =
            motet_call_send(reader, wallet->self, type_of("count", ".reply"), item.data, item.size, NULL, 0);
        if (code != MOTET_OK) {
            return code;
        }
    }
    wallet->reply.size = 0;
    return up_to == 2 ? motet_context_fail(wallet->context, MOTET_E_REFUSAL, "NoFunds") : motet_call_finish(reader);
}

static int32_t pull(wallet_t *wallet) {
    char key[TEXT_SIZE];
    copy_text(key, field_of(wallet->call, "source"));
    motet_ref_t *source = wallet_with(key);
    const record_t sum = record_of("amount", amount_of(wallet));
    program_check(motet_step_post_call(wallet->self, MOTET_STEP_CURRENT, source, type_of("withdraw", ""), sum.data,
                                       sum.size, type_of("pulled", ""), sum.data, sum.size, type_of("notpulled", ""),
                                       sum.data, sum.size, NULL, 0));
    motet_ref_free(source);
    return MOTET_OK;
}

static int32_t pulled(wallet_t *wallet) {
    const int64_t left = field_of(wallet->call, "outcome").via.i64;
    snprintf(wallet->notes[wallet->note_count++], TEXT_SIZE, "pulled %" PRId64 ", %" PRId64 " left", amount_of(wallet),
             left);
    add(wallet, amount_of(wallet));
    return MOTET_OK;
}

static int32_t not_pulled(wallet_t *wallet) {
    const msgpack_object_str text = field_in(field_of(wallet->call, "outcome"), "error").via.str;
    snprintf(wallet->notes[wallet->note_count++], TEXT_SIZE, "not pulled %" PRId64 ": %.*s", amount_of(wallet),
             (int)text.size, text.ptr);
    save(wallet);
    return MOTET_OK;
}

static int32_t later(wallet_t *wallet) {
    const record_t sum = record_of("amount", amount_of(wallet));
    program_check(motet_step_remind(wallet->self, MOTET_STEP_CURRENT, "later", "after 1ms", type_of("deposit", ""),
                                    sum.data, sum.size));
    return MOTET_OK;
}

static int64_t add_entry(const wallet_t *wallet, int64_t amount) {
    static const msgpack_timestamp made_at = {1767323045, 0}; /* 2026-01-02T03:04:05Z */
    record_t row;
    msgpack_packer out = begin_record(&row, 1);
    pack_text(&out, "value");
    msgpack_pack_map(&out, 2);
    pack_text(&out, "amount_paid");
    msgpack_pack_int64(&out, amount);
    pack_text(&out, "made_at");
    msgpack_pack_timestamp(&out, &made_at);
    program_check(motet_step_append_row(wallet->self, MOTET_STEP_CURRENT, "history", type_of("history", ".row"),
                                        row.data, row.size));
    return motet_step_last_row(wallet->self, MOTET_STEP_CURRENT, "history");
}

static int32_t record_entry(wallet_t *wallet) {
    wallet->reply = record_of("value", add_entry(wallet, amount_of(wallet)));
    return MOTET_OK;
}

static int32_t convert(wallet_t *wallet) {
    const record_t sum = record_of("amount", amount_of(wallet)), none = record_of(NULL, 0);
    program_check(motet_step_start_task(wallet->self, MOTET_STEP_CURRENT, "convert", "rates", "", 0, 0, 0, 0,
                                        motet_system_type(node, "rates.double"), sum.data, sum.size,
                                        type_of("converted", ""), none.data, none.size, 0, NULL, 0, NULL, 0));
    return MOTET_OK;
}

static int32_t converted(wallet_t *wallet) {
    add_entry(wallet, field_of(wallet->call, "outcome").via.i64);
    return MOTET_OK;
}

static int32_t serve_rates(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) != motet_system_type(node, "rates.double")) {
        return MOTET_E_UNHANDLED;
    }
    const record_t twice = record_of("value", 2 * field_of(message, "amount").via.i64);
    return motet_context_reply(context, motet_system_type(node, "rates.double.reply"), twice.data, twice.size);
}

#define FIELD(name, type) "{\"name\": \"" name "\", \"type\": " type "}"
#define NUMBER(name) FIELD(name, "\"i64\"")
#define TEXTS(name) FIELD(name, "{\"list\": \"text\"}")

static const struct method {
    const char *name, *parameters, *result;
    int32_t (*run)(wallet_t *wallet);
} METHODS[] = {
    {"deposit", NUMBER("amount"), NUMBER("value"), deposit},
    {"withdraw", NUMBER("amount"), NUMBER("value"), withdraw},
    {"getbalance", "", NUMBER("value"), get_balance},
    {"getnotes", "", TEXTS("value"), get_notes},
    {"crash", NUMBER("amount"), "", crash},
    {"count", NUMBER("up_to"), NUMBER("value"), count},
    {"pull", FIELD("source", "\"text\"") "," NUMBER("amount"), "", pull},
    {"pulled", NUMBER("amount") "," NUMBER("outcome"), "", pulled},
    {"notpulled", NUMBER("amount") "," FIELD("outcome", "\"any\""), "", not_pulled},
    {"later", NUMBER("amount"), "", later},
    {"record", NUMBER("amount"), NUMBER("value"), record_entry},
    {"convert", NUMBER("amount"), "", convert},
    {"converted", NUMBER("outcome"), "", converted},
    {NULL, NULL, NULL, NULL},
};

static void declare(motet_config_t *config, const char *name, const char *more, const char *fields) {
    char schema[1024];
    snprintf(schema, sizeof schema, "{\"name\": \"%s\", %s \"type\": {\"record\": \"R\"}, \"records\": {\"R\": [%s]}}",
             name, more, fields);
    program_check(motet_config_declare(config, schema));
}

static void declare_methods(motet_config_t *config) {
    for (const struct method *method = METHODS; method->name != NULL; method++) {
        char name[TEXT_SIZE], more[2 * TEXT_SIZE];
        snprintf(name, sizeof name, "wallets.%s.reply", method->name);
        declare(config, name, "", method->result);
        snprintf(more, sizeof more, "\"reply\": \"%s\", \"method\": \"Wallet.%s\", %s", name, method->name,
                 method->run == count ? "\"stream\": true," : "");
        snprintf(name, sizeof name, "wallets.%s", method->name);
        declare(config, name, more, method->parameters);
    }
}

static void declare_for_host(motet_config_t *config) {
    declare(config, "wallets", "", NUMBER("balance") "," TEXTS("notes"));
    declare(config, "rates.double", "\"reply\": \"rates.double.reply\", \"method\": \"Rates.double\",",
            NUMBER("amount"));
    declare(config, "rates.double.reply", "", NUMBER("value"));
    static const char row[] = "{\"name\": \"wallets.history.row\", \"type\": {\"record\": \"R\"}, \"records\": {"
                              "\"R\": [{\"name\": \"value\", \"type\": {\"record\": \"Entry\"}}],"
                              "\"Entry\": [{\"name\": \"amount_paid\", \"type\": \"i64\"},"
                              "{\"name\": \"made_at\", \"type\": \"time\"}]}}";
    program_check(motet_config_declare(config, row));
}

static int32_t receive(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    for (const struct method *method = METHODS; method->name != NULL; method++) {
        if (motet_message_type(message) == type_of(method->name, "")) {
            wallet_t wallet = {.context = context, .self = motet_context_self(context), .call = message};
            wallet.reply = record_of(NULL, 0);
            load(&wallet);
            const int32_t code = method->run(&wallet);
            return code != MOTET_OK || wallet.reply.size == 0
                       ? code
                       : motet_context_reply(context, type_of(method->name, ".reply"), wallet.reply.data,
                                             wallet.reply.size);
        }
    }
    return MOTET_E_UNHANDLED;
}

static void host(void) {
    motet_props_t *props = motet_props_new(receive, NULL);
    program_check(motet_props_set(props, "durable", "on"));
    program_check(motet_props_set(props, "durable.row-lists", "history"));
    program_check(motet_props_set(props, "durable.followed", "history"));
    program_check(motet_props_set(props, "durable.publish-state", "on"));
    program_check(motet_system_host(node, "wallets", props, NULL));
    motet_props_free(props);

    props = motet_props_new(serve_rates, NULL);
    motet_ref_t *rates = NULL;
    program_check(motet_props_set(props, "tasks", "4"));
    program_check(motet_system_spawn(node, props, "rates", NULL, 0, &rates));
    motet_ref_free(rates);
    motet_props_free(props);
    program_check(motet_cluster_wait_up(node, PATIENCE_MS));
    puts("ready");
    fflush(stdout);
    while (getchar() != EOF) {
    }
}

/* ---- The caller */

static motet_future_t *ask(const motet_ref_t *wallet, motet_type_t type, record_t payload) {
    motet_future_t *future = NULL;
    program_check(motet_ref_ask(wallet, type, payload.data, payload.size, PATIENCE_MS, NULL, 0, &future));
    return future;
}

static motet_future_t *call(const motet_ref_t *wallet, const char *method, int64_t amount) {
    return ask(wallet, type_of(method, ""), record_of("amount", amount));
}

/* With an idempotency key, the future has the reply of the method. Without one, it only confirms the post. */
static motet_future_t *post(const motet_ref_t *wallet, const char *method, int64_t amount, const char *key) {
    const record_t sum = record_of("amount", amount);
    record_t wrapper;
    msgpack_packer out = begin_record(&wrapper, 4);
    pack_text(&out, "id");
    pack_text(&out, key);
    pack_text(&out, "type");
    pack_text(&out, motet_system_type_name(node, type_of(method, "")));
    pack_text(&out, "payload");
    msgpack_pack_bin_with_body(&out, sum.data, sum.size);
    pack_text(&out, "wants_reply");
    (key[0] != '\0' ? msgpack_pack_true : msgpack_pack_false)(&out);
    return ask(wallet, MOTET_TYPE_POST, wrapper);
}

static void finish(motet_future_t *future) {
    program_check(motet_future_wait(future));
    motet_future_free(future);
}

static int64_t result(motet_future_t *future) {
    program_check(motet_future_wait(future));
    const int64_t value = field_of(motet_future_reply(future), "value").via.i64;
    motet_future_free(future);
    return value;
}

static int64_t balance(const motet_ref_t *wallet) {
    return result(ask(wallet, type_of("getbalance", ""), record_of(NULL, 0)));
}

/* Returns the text of a NoFunds. Any other error ends the program. */
static const char *no_funds(motet_error_t *error) {
    static const char name[] = "NoFunds";
    const char *text = motet_error_message(error);
    if (motet_error_code(error) != MOTET_E_REFUSAL || strncmp(text, name, strlen(name)) != 0) {
        program_check(error);
        return "nothing";
    }
    return text + strlen(name) + strspn(text + strlen(name), ": ");
}

static void print_stream(const motet_ref_t *wallet, int64_t up_to) {
    const record_t limit = record_of("up_to", up_to);
    motet_stream_t *stream = NULL;
    program_check(motet_ref_stream(wallet, type_of("count", ""), limit.data, limit.size, PATIENCE_MS,
                                   MOTET_STREAM_WINDOW, 0, NULL, 0, &stream));
    printf("stream");
    for (bool more = true; more;) {
        motet_future_t *next = NULL;
        program_check(motet_stream_next(stream, &next));
        motet_error_t *error = motet_future_wait(next);
        if ((more = motet_future_reply(next) != NULL)) {
            printf(" %" PRId64, field_of(motet_future_reply(next), "value").via.i64);
        } else if (error != NULL) {
            no_funds(error);
            printf(" refused");
        }
        motet_error_free(error);
        motet_future_free(next);
    }
    motet_stream_free(stream);
    printf(" %" PRId64 "\n", balance(wallet));
}

static void pull_from(const motet_ref_t *wallet, const char *source, int64_t amount) {
    record_t order;
    msgpack_packer out = begin_record(&order, 2);
    pack_text(&out, "source");
    pack_text(&out, source);
    pack_text(&out, "amount");
    msgpack_pack_int64(&out, amount);
    finish(ask(wallet, type_of("pull", ""), order));
}

static void print_two_notes(const motet_ref_t *wallet) {
    for (msgpack_object_array notes = {0, NULL}; notes.size < 2;) {
        motet_future_t *future = ask(wallet, type_of("getnotes", ""), record_of(NULL, 0));
        program_check(motet_future_wait(future));
        notes = field_of(motet_future_reply(future), "value").via.array;
        for (uint32_t i = 0; notes.size >= 2 && i < notes.size; i++) {
            printf("%.*s\n", (int)notes.ptr[i].via.str.size, notes.ptr[i].via.str.ptr);
        }
        motet_future_free(future);
    }
}

static void print_two_entries(const motet_ref_t *wallet) {
    record_t follow;
    msgpack_packer out = begin_record(&follow, 1);
    pack_text(&out, "what");
    pack_text(&out, "history");
    motet_stream_t *stream = NULL;
    program_check(motet_ref_stream(wallet, MOTET_TYPE_FOLLOW, follow.data, follow.size, PATIENCE_MS,
                                   MOTET_STREAM_WINDOW, 0, NULL, 0, &stream));
    printf("followed");
    for (int i = 0; i < 2; i++) {
        motet_future_t *next = NULL;
        program_check(motet_stream_next(stream, &next));
        program_check(motet_future_wait(next));
        printf(" %" PRId64, field_of(motet_future_reply(next), "id").via.i64);
        printf(":%" PRId64, field_in(field_of(motet_future_reply(next), "value"), "amountpaid").via.i64);
        motet_future_free(next);
    }
    printf("\n");
    motet_stream_free(stream);
}

static void call_all(const char *prefix) {
    char first[TEXT_SIZE], second[TEXT_SIZE];
    snprintf(first, sizeof first, "%s-a", prefix);
    snprintf(second, sizeof second, "%s-b", prefix);
    motet_ref_t *a = wallet_with(first), *b = wallet_with(second);
    printf("deposit %" PRId64 "\n", result(call(a, "deposit", 100)));

    motet_future_t *future = call(a, "withdraw", 500);
    motet_error_t *error = motet_future_wait(future);
    printf("refused %s\n", no_funds(error));
    motet_error_free(error);
    motet_future_free(future);

    printf("once %" PRId64, result(post(a, "deposit", 10, "k")));
    printf(" %" PRId64 "\n", result(post(a, "deposit", 10, "k")));

    future = post(a, "crash", 5, "c");
    error = motet_future_wait(future);
    printf("bug %s %" PRId64 "\n", motet_code_name(motet_error_code(error)), balance(a));
    motet_error_free(error);
    motet_future_free(future);
    printf("reused %" PRId64 "\n", result(post(a, "deposit", 1, "c")));

    print_stream(a, 3);
    print_stream(a, 2);
    finish(post(a, "deposit", 6, ""));
    printf("posted %" PRId64 "\n", balance(a));

    pull_from(b, first, 20);
    pull_from(b, first, 900);
    print_two_notes(b);

    finish(call(b, "later", 7));
    while (balance(b) == 20) {
    }
    printf("reminded %" PRId64 "\n", balance(b));

    printf("recorded %" PRId64 "\n", result(call(a, "record", 5)));
    finish(call(a, "convert", 4));
    print_two_entries(a);
    motet_ref_free(a);
    motet_ref_free(b);
}

int main(int argc, char **argv) {
    motet_config_t *config = motet_config_new();
    program_check(motet_config_load_environment(config));
    declare_methods(config);
    if (argc == 2) {
        declare_for_host(config);
    }
    program_check(motet_system_start(config, &node));
    motet_config_free(config);
    if (argc == 2) {
        host();
    } else {
        call_all(argv[2]);
    }
    program_check(motet_system_close(node, PATIENCE_MS));
    motet_system_free(node);
    return 0;
}

/* Hosts the boxes of values_test.py until the end of its input. */
#include "program.h"

#include <stdio.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

static int32_t put(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_t *row = motet_context_new_row(context, "history");
    motet_value_set(row, nullptr, motet_value_part(in, "sample"));
    motet_value_set(self, "sample", row);
    int64_t number = 0;
    return motet_context_append(context, row, &number);
}

static void add_rows(motet_request_t *read, const motet_error_t *error, const motet_value_t *rows, void *out) {
    for (size_t i = 0; i < motet_value_count(rows); ++i) {
        motet_value_set(motet_value_add(out, nullptr), nullptr, motet_value_part(motet_value_at(rows, i), "value"));
    }
    motet_request_free(read);
}

static int32_t get(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    if (motet_value_has(self, "sample")) {
        motet_value_set(motet_value_add(out, nullptr), nullptr, motet_value_part(self, "sample"));
    }
    return motet_context_call(context, motet_request_rows(context, "history"), add_rows, out);
}

static const motet_member_t BOX[] = {
    {"option publish_state = on"},
    {"option partitions = 1"},
    {"record Sample(flag: bool, count: i64, digest: u64, real: f64, single: f32, text: text, data: bytes, at: time, "
     "far: time, pause: duration, day: date, clock: localtime, local: localdatetime, id: uuid, price: decimal, "
     "color: enum(red, light_blue), note: optional text, tags: set of text, names: map of i64 to text, board: any, "
     "visits: any, shape: any, extras: map of text to any)"},
    {"sample: optional Sample"},
    {"history: row-list of Sample"},
    {"put(sample: Sample)", put},
    {"get() -> list of Sample", get},
    {nullptr},
};

int main(void) {
    motet_config_t *config = motet_config_new();
    motet_system_t *node = nullptr;
    motet_props_t *boxes = nullptr;
    program_check(motet_config_load_environment(config));
    program_check(motet_system_start(config, &node));
    motet_config_free(config);
    program_check(motet_system_declare_class(node, "boxes", BOX, sizeof *BOX, &boxes));
    program_check(motet_system_host(node, "boxes", boxes, nullptr));
    motet_props_free(boxes);
    program_check(motet_cluster_wait_up(node, MOTET_MINUTE));
    if (puts("ready") == EOF || fflush(stdout) == EOF) {
        return 1;
    }
    while (getchar() != EOF) {
    }
    program_check(motet_system_close(node, MOTET_MINUTE));
    motet_system_free(node);
    return 0;
}

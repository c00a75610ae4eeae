#include <motet/motet.h>
#include <msgpack.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The schema of a request. Nodes compare it with theirs, and the engine checks payloads against it. */
static const char greet_schema[] = "{\"name\": \"hello.Greet\", \"type\": {\"record\": \"Greet\"},"
                                   " \"records\": {\"Greet\": [{\"name\": \"name\", \"type\": \"text\"}]}}";

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* A message is a map with one text; this packs {key: prefix + text + suffix}. */
static void pack(msgpack_sbuffer *buffer, const char *key, const char *format, int size, const char *text) {
    char value[256];
    int length = snprintf(value, sizeof value, format, size, text);
    msgpack_packer packer;
    msgpack_sbuffer_init(buffer);
    msgpack_packer_init(&packer, buffer, msgpack_sbuffer_write);
    msgpack_pack_map(&packer, 1);
    msgpack_pack_str_with_body(&packer, key, strlen(key));
    msgpack_pack_str_with_body(&packer, value, (size_t)length);
}

/* Returns the text of a field, whose name can be in any case. End with msgpack_unpacked_destroy(). */
static msgpack_object_str unpack(msgpack_unpacked *unpacked, const motet_message_t *message, const char *name) {
    msgpack_unpacked_init(unpacked);
    msgpack_unpack_next(unpacked, (const char *)motet_message_data(message), motet_message_size(message), nullptr);
    for (uint32_t i = 0; unpacked->data.type == MSGPACK_OBJECT_MAP && i < unpacked->data.via.map.size; i++) {
        const msgpack_object_kv *field = &unpacked->data.via.map.ptr[i];
        if (field->key.type == MSGPACK_OBJECT_STR && field->val.type == MSGPACK_OBJECT_STR &&
            field->key.via.str.size == strlen(name) && strncasecmp(field->key.via.str.ptr, name, strlen(name)) == 0) {
            return field->val.via.str;
        }
    }
    return (msgpack_object_str){0, ""};
}

static int32_t greet(motet_context_t *context, const motet_message_t *message, void *) {
    motet_system_t *system = motet_context_system(context);
    if (motet_message_type(message) != motet_system_type(system, "hello.Greet")) {
        return MOTET_E_UNHANDLED;
    }
    motet_error_t *mismatch =
        motet_schema_check(greet_schema, motet_message_data(message), motet_message_size(message));
    if (mismatch != nullptr) {
        motet_context_fail(context, MOTET_E_TYPE_MISMATCH, motet_error_message(mismatch));
        motet_error_free(mismatch);
        return MOTET_E_TYPE_MISMATCH;
    }
    msgpack_unpacked request;
    msgpack_sbuffer reply;
    msgpack_object_str name = unpack(&request, message, "name");
    pack(&reply, "text", "Hello, %.*s!", (int)name.size, name.ptr);
    motet_type_t type = motet_system_type(system, "hello.Greeting");
    int32_t code = motet_context_reply(context, type, (const uint8_t *)reply.data, reply.size);
    msgpack_sbuffer_destroy(&reply);
    msgpack_unpacked_destroy(&request);
    return code;
}

int main() {
    motet_system_t *system = nullptr;
    motet_ref_t *greeter = nullptr;
    motet_future_t *future = nullptr;
    motet_props_t *props = motet_props_new(greet, nullptr);
    motet_config_t *config = motet_config_new();
    check(motet_config_declare(config, greet_schema));
    check(motet_system_start(config, &system));
    check(motet_system_spawn(system, props, "greeter", nullptr, 0, &greeter));

    msgpack_sbuffer request;
    pack(&request, "name", "%.*s", 5, "world");
    motet_type_t type = motet_system_type(system, "hello.Greet");
    check(motet_ref_ask(greeter, type, (const uint8_t *)request.data, request.size, 5 * MOTET_SECOND, &future));
    check(motet_future_wait(future));

    msgpack_unpacked reply;
    msgpack_object_str text = unpack(&reply, motet_future_reply(future), "text");
    printf("%.*s\n", (int)text.size, text.ptr);

    msgpack_unpacked_destroy(&reply);
    msgpack_sbuffer_destroy(&request);
    motet_future_free(future);
    motet_ref_free(greeter);
    motet_props_free(props);
    motet_config_free(config);
    check(motet_system_close(system, 5 * MOTET_SECOND));
    motet_system_free(system);
    return 0;
}

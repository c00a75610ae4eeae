/* Hosts a class and its task in the loop of libuv. The task waits for a socket, and the supplier at its other end runs
 * in the same loop, so nothing may block. docs/event-loops.md explains it. */
#include <motet/motet.h>
#include <uv.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static motet_system_t *node;
static uv_tcp_t listener;
static struct sockaddr_in supplier_address;

static void check(const motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* ---- The task, which reads a price from the supplier */

typedef struct inquiry {
    motet_context_t *context;
    uv_tcp_t socket;
    uv_connect_t connect;
    char price[32];
    size_t size;
} inquiry_t;

static void on_closed(uv_handle_t *socket) { motet_context_finish(((inquiry_t *)socket->data)->context); }

static void hang_up(inquiry_t *inquiry, int error) {
    if (error != 0) {
        motet_context_fail(inquiry->context, MOTET_E_FAILED, uv_strerror(error));
    }
    if (!uv_is_closing((uv_handle_t *)&inquiry->socket)) {
        uv_close((uv_handle_t *)&inquiry->socket, on_closed);
    }
}

static void lend_buffer(uv_handle_t *socket, size_t wanted, uv_buf_t *buffer) {
    inquiry_t *inquiry = socket->data;
    *buffer = uv_buf_init(inquiry->price + inquiry->size, (unsigned)(sizeof inquiry->price - 1 - inquiry->size));
}

static void on_read(uv_stream_t *socket, ssize_t size, const uv_buf_t *buffer) {
    inquiry_t *inquiry = socket->data;
    if (size >= 0) {
        inquiry->size += (size_t)size;
        return;
    }
    motet_value_set_text(motet_context_out(inquiry->context), nullptr, inquiry->price);
    hang_up(inquiry, size == UV_EOF ? 0 : (int)size);
}

static void on_connected(uv_connect_t *connect, int error) {
    if (error != 0 || (error = uv_read_start(connect->handle, lend_buffer, on_read)) != 0) {
        hang_up(connect->handle->data, error);
    }
}

/* The task was canceled, its time is over, or the node closes. */
static void on_abandoned(motet_context_t *context, int32_t why, void *inquiry) { hang_up(inquiry, 0); }

static int32_t inquire(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    inquiry_t *inquiry = calloc(1, sizeof *inquiry);
    if (inquiry == nullptr || motet_context_defer(context, on_abandoned, inquiry, free) != MOTET_OK) {
        return MOTET_E_FAILED;
    }
    inquiry->context = context;
    uv_tcp_init(uv_default_loop(), &inquiry->socket);
    inquiry->socket.data = inquiry;
    int error = uv_tcp_connect(&inquiry->connect, &inquiry->socket, (struct sockaddr *)&supplier_address, on_connected);
    if (error != 0) {
        hang_up(inquiry, error);
    }
    return MOTET_OK;
}

static const motet_member_t supplier[] = {{"tasks"}, {"inquire() -> text", inquire}, {nullptr}};

/* ---- The entity, which starts the task and keeps its result */

static int32_t update(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_request_t *task = motet_request_new(node, "suppliers.inquire", nullptr);
    motet_request_done(task, "articles.priced");
    return motet_context_start_task(context, "price", task);
}

static int32_t priced(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    printf("%s costs %s\n", motet_context_key(context), motet_value_text(in, "outcome"));
    check(motet_shutdown_begin(node, MOTET_SHUTDOWN_ACTOR_SYSTEM_TERMINATE, nullptr, 10 * MOTET_SECOND));
    return motet_value_set(self, "price", motet_value_part(in, "outcome"));
}

static const motet_member_t article[] = {
    {"price: text"},
    {"update()", update},
    {"priced(outcome: text)", priced},
    {nullptr},
};

/* ---- The supplier, which tells each client its price */

static void free_handle(uv_handle_t *handle) { free(handle); }

static void on_client(uv_stream_t *server, int error) {
    uv_tcp_t *client = error == 0 ? malloc(sizeof *client) : nullptr;
    if (client != nullptr) {
        const uv_buf_t price = uv_buf_init("4.20 EUR", 8);
        uv_tcp_init(server->loop, client);
        uv_accept(server, (uv_stream_t *)client);
        uv_try_write((uv_stream_t *)client, &price, 1);
        uv_close((uv_handle_t *)client, free_handle);
    }
}

static void open_supplier() {
    int size = sizeof supplier_address;
    uv_ip4_addr("127.0.0.1", 0, &supplier_address);
    uv_tcp_init(uv_default_loop(), &listener);
    uv_tcp_bind(&listener, (struct sockaddr *)&supplier_address, 0);
    uv_listen((uv_stream_t *)&listener, 16, on_client);
    uv_tcp_getsockname(&listener, (struct sockaddr *)&supplier_address, &size);
}

/* ---- The program */

static motet_props_t *in_loop(const char *name, const motet_member_t *members) {
    motet_props_t *props = nullptr;
    check(motet_system_declare_class(node, name, members, sizeof *members, &props));
    check(motet_props_set(props, "dispatcher", "main"));
    return props;
}

/* The loop goes on during a shutdown, so that the tasks can still finish. */
static void on_work(uv_poll_t *watch, int error, int events) {
    if (motet_event_loop_run(node, "main") == MOTET_E_CLOSED) {
        uv_close((uv_handle_t *)watch, nullptr);
        uv_close((uv_handle_t *)&listener, nullptr);
    }
}

static void on_updated(motet_request_t *request, const motet_error_t *error, const motet_value_t *none, void *unused) {
    check(error);
    motet_request_free(request);
}

int main() {
    uv_poll_t watch;
    int work = -1;
    open_supplier();
    check(motet_system_start(nullptr, &node));
    check(motet_event_loop_add(node, "main", &work));
    uv_poll_init(uv_default_loop(), &watch, work);
    uv_poll_start(&watch, UV_READABLE, on_work);

    motet_props_t *suppliers = in_loop("suppliers", supplier), *articles = in_loop("articles", article);
    check(motet_props_set(suppliers, "tasks", "100"));
    check(motet_system_spawn(node, suppliers, "suppliers", nullptr, 0, nullptr));
    check(motet_system_host(node, "articles", articles, nullptr));
    motet_props_free(suppliers);
    motet_props_free(articles);
    motet_request_next(motet_request_new(node, "articles.update", "tea"), "main", on_updated, nullptr);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    check(motet_system_wait(node, -1));
    motet_system_free(node);
    return uv_loop_close(uv_default_loop());
}

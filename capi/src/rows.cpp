#include <motet/rows.h>
#include <motet/task.h>

#include "capi/src/step.h"
#include "core/entity/step/rows_ref.h"

using motet::Status;
using motet::durable::RowsRef;
using motet::durable::StepRef;
using namespace motet::capi;

static_assert(MOTET_ROWS_MAX_READ == RowsRef::kMaxRead);

namespace {

template <typename Body>
motet_error_t *in_collection(const motet_ref_t *actor, int64_t step, const char *collection, const char *missing,
                             const Body &body) {
    return in_step(actor, step, collection == nullptr ? "collection" : missing, [&](const StepRef &own) -> Status {
        motet::Result<RowsRef> rows = RowsRef::of(own, collection);
        return rows.ok() ? body(rows.value()) : std::move(rows.status());
    });
}

// Clears the result, and returns its name if it is NULL.
const char *missing_reader(motet_ref_t **out, const char *other) {
    if (out == nullptr) {
        return "out";
    }
    *out = nullptr;
    return other;
}

Status give_reader(motet::Result<motet::Ref> reader, motet_ref_t **out) {
    if (reader.ok()) {
        *out = to_handle(std::move(reader.value()));
    }
    return std::move(reader.status());
}

}  // namespace

motet_error_t *motet_step_append_row(const motet_ref_t *actor, int64_t step, const char *collection, motet_type_t type,
                                     const uint8_t *data, size_t size) {
    return in_collection(actor, step, collection, missing_data(data, size),
                         [&](const RowsRef &rows) { return rows.put(std::nullopt, type, to_bytes(data, size)); });
}

int64_t motet_step_last_row(const motet_ref_t *actor, int64_t step, const char *collection) {
    int64_t number = 0;
    motet_error_t *error = in_collection(actor, step, collection, nullptr, [&](const RowsRef &rows) {
        motet::Result<int64_t> last = rows.last_number();
        number = last.ok() ? last.value() : 0;
        return std::move(last.status());
    });
    number = error != nullptr ? motet_error_code(error) : number;
    motet_error_free(error);
    return number;
}

motet_error_t *motet_step_put_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id,
                                  motet_type_t type, const uint8_t *data, size_t size) {
    return in_collection(actor, step, collection, id == nullptr ? "id" : missing_data(data, size),
                         [&](const RowsRef &rows) { return rows.put(id, type, to_bytes(data, size)); });
}

motet_error_t *motet_step_delete_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id) {
    return in_collection(actor, step, collection, id == nullptr ? "id" : nullptr,
                         [&](const RowsRef &rows) { return rows.erase(id); });
}

motet_error_t *motet_step_clear_rows(const motet_ref_t *actor, int64_t step, const char *collection, int64_t through) {
    return in_collection(actor, step, collection, nullptr, [&](const RowsRef &rows) { return rows.clear(through); });
}

motet_error_t *motet_step_get_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id,
                                  motet_ref_t **out) {
    return in_collection(actor, step, collection, missing_reader(out, id == nullptr ? "id" : nullptr),
                         [&](const RowsRef &rows) { return give_reader(rows.get(id), out); });
}

motet_error_t *motet_step_read_rows(const motet_ref_t *actor, int64_t step, const char *collection, const char *after,
                                    const char *before, int32_t limit, motet_ref_t **out) {
    const char *missing = after == nullptr ? "after" : before == nullptr ? "before" : nullptr;
    return in_collection(actor, step, collection, missing_reader(out, missing),
                         [&](const RowsRef &rows) { return give_reader(rows.read(after, before, limit), out); });
}

motet_error_t *motet_step_task_progress(const motet_ref_t *actor, int64_t step, const char *name, motet_ref_t **out) {
    return in_step(actor, step, missing_reader(out, name == nullptr ? "name" : nullptr),
                   [&](const StepRef &own) { return give_reader(RowsRef::read_progress(own, name), out); });
}

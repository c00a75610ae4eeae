#include <motet/process_kit.h>

#include <algorithm>
#include <span>

#include "capi/src/objects.h"
#include "core/node/testkit/process_kit.h"

using motet::ProcessKit;
using namespace motet::capi;

struct motet_process_kit : OfProcess {
    std::unique_ptr<ProcessKit> processes;
    std::string lent;  // the last string that a function has returned
};

namespace {

bool kit_has(const motet_process_kit_t *kit, int32_t node) {
    return kit != nullptr && !kit->inherited() && kit->processes->check_node(node).ok();
}

size_t node_number(int32_t node) { return static_cast<size_t>(node); }

int32_t on_process(motet_process_kit_t *kit, int32_t node, void (ProcessKit::*act)(size_t)) {
    return guard_number([&]() -> int32_t {
        if (!kit_has(kit, node)) {
            return MOTET_E_INVALID;
        }
        (*kit->processes.*act)(node_number(node));
        return MOTET_OK;
    });
}

}  // namespace

motet_error_t *motet_process_kit_new(int32_t size, motet_process_kit_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        Result<std::unique_ptr<ProcessKit>> processes = ProcessKit::open(size);
        if (processes.ok()) {
            *out = new motet_process_kit;
            (*out)->processes = std::move(processes.value());
        }
        return std::move(processes.status());
    });
}

void motet_process_kit_free(motet_process_kit_t *kit) {
    if (kit != nullptr && !kit->inherited()) {
        delete kit;
    }
}

motet_error_t *motet_process_kit_start(motet_process_kit_t *kit, int32_t node, const char *command) {
    return guard({{"kit", kit}, {"command", command}}, [&]() -> Status {
        kit->check();
        Status valid = kit->processes->check_node(node);
        return valid.ok() ? kit->processes->start(node_number(node), command) : std::move(valid);
    });
}

int32_t motet_process_kit_kill(motet_process_kit_t *kit, int32_t node) {
    return on_process(kit, node, &ProcessKit::kill);
}

int32_t motet_process_kit_terminate(motet_process_kit_t *kit, int32_t node) {
    return on_process(kit, node, &ProcessKit::terminate);
}

int32_t motet_process_kit_pause(motet_process_kit_t *kit, int32_t node) {
    return on_process(kit, node, &ProcessKit::pause);
}

int32_t motet_process_kit_resume(motet_process_kit_t *kit, int32_t node) {
    return on_process(kit, node, &ProcessKit::resume);
}

int32_t motet_process_kit_exit_code(motet_process_kit_t *kit, int32_t node) {
    return guard_number([&]() -> int32_t {
        return kit_has(kit, node) ? kit->processes->exit_code(node_number(node)).value_or(MOTET_E_INVALID_STATE)
                                  : MOTET_E_INVALID;
    });
}

const char *motet_process_kit_address(motet_process_kit_t *kit, int32_t node) {
    return guard_or("", [&]() -> const char * {
        return kit_has(kit, node) ? (kit->lent = kit->processes->address(node_number(node))).c_str() : "";
    });
}

const char *motet_process_kit_status(motet_process_kit_t *kit, int32_t observer, int32_t node) {
    return guard_or("", [&]() -> const char * {
        if (!kit_has(kit, observer) || !kit_has(kit, node)) {
            return "";
        }
        kit->lent = kit->processes->status(node_number(observer), node_number(node));
        return kit->lent.c_str();
    });
}

int32_t motet_process_kit_block(motet_process_kit_t *kit, int32_t node, int32_t other) {
    return guard_number([&]() -> int32_t {
        if (!kit_has(kit, node) || !kit_has(kit, other)) {
            return MOTET_E_INVALID;
        }
        kit->processes->network().block(node_number(node), node_number(other));
        return MOTET_OK;
    });
}

int32_t motet_process_kit_partition(motet_process_kit_t *kit, const int32_t *nodes, size_t count) {
    return guard_number([&]() -> int32_t {
        const std::span side(nodes, nodes != nullptr ? count : 0);
        if (kit == nullptr || side.size() != count ||
            !std::all_of(side.begin(), side.end(), [&](int32_t node) { return kit_has(kit, node); })) {
            return MOTET_E_INVALID;
        }
        for (int32_t other = 1; kit_has(kit, other); ++other) {
            for (const int32_t node : side) {
                if (std::count(side.begin(), side.end(), other) == 0) {
                    kit->processes->network().block(node_number(node), node_number(other));
                }
            }
        }
        return MOTET_OK;
    });
}

void motet_process_kit_heal_all(motet_process_kit_t *kit) {
    if (kit != nullptr && !kit->inherited()) {
        kit->processes->network().heal_all();
    }
}

#include "capi/src/config.h"

#include <motet/binding/support.h>

#include "capi/src/guard.h"
#include "core/base/config/value.h"

using motet::capi::guard;
using motet::capi::guard_number;
using motet::capi::guard_or;

motet_config_t *motet_config_new(void) {
    return guard_or(nullptr, [] { return new motet_config; });
}

motet_error_t *motet_config_set(motet_config_t *config, const char *key, const char *value) {
    return guard({{"config", config}, {"key", key}, {"value", value}}, [&] { return config->config.set(key, value); });
}

const char *motet_config_get(motet_config_t *config, const char *key) {
    return guard_or(nullptr, [&]() -> const char * {
        if (config == nullptr || key == nullptr) {
            return nullptr;
        }
        auto value = config->config.get(key);
        if (!value.ok()) {
            return nullptr;
        }
        config->lent = std::move(value.value());
        return config->lent.c_str();
    });
}

int64_t motet_config_duration(const motet_config_t *config, const char *key) {
    return guard_number([&]() -> int64_t {
        if (config == nullptr || key == nullptr) {
            return MOTET_E_INVALID;
        }
        const auto value = config->config.get(key);
        if (!value.ok()) {
            return static_cast<int64_t>(value.status().code());
        }
        return motet::parse_duration(value.value()).value_or(MOTET_E_INVALID);
    });
}

int32_t motet_is_on(const char *value) {
    return guard_or(0, [&] { return value != nullptr && motet::parse_boolean(motet::trim(value)) == true ? 1 : 0; });
}

motet_error_t *motet_config_load_file(motet_config_t *config, const char *path) {
    return guard({{"config", config}, {"path", path}}, [&] { return config->config.load_file(path); });
}

motet_error_t *motet_config_load_environment(motet_config_t *config) {
    return guard({{"config", config}}, [&] { return config->config.load_environment(); });
}

void motet_config_free(motet_config_t *config) { delete config; }

// The object behind motet_config_t.
// Knows: Config, and the last text that the caller has got. Must never know: systems.
#pragma once

#include <memory>
#include <string>

#include <motet/config.h>

#include "core/base/config/config.h"
#include "core/base/log_queue.h"
#include "core/features/contract/catalog.h"

struct motet_config {
    motet_config() { config.adopt_environment(); }
    motet::Config config;
    std::string lent;
    std::shared_ptr<motet::LogQueue> log;  // for systems that are started with it
    motet::contract::Catalog declared;     // the schemas of config, parsed
};

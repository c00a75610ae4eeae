// Config: the settings of a system.
//
//     motet::Config config;
//     config.load_file("motet.toml").set("log.level", "debug");
//     motet::System system(config);
#pragma once

#include <motet/config.h>
#include <motet/contract.h>
#include <motet/error.hpp>
#include <motet/log.hpp>
#include <motet/message.hpp>
#include <motet/owned.hpp>

#include <optional>
#include <string>
#include <utility>

namespace motet {

// Settings, which begin with the defaults. docs/configuration.md lists all keys. The functions return the object
// itself, so calls can be chained. A function that throws has not changed the settings.
class Config {
  public:
    // Also declares every type that has a MOTET_MESSAGE in the program, so that the node compares them with those of a
    // cluster before it joins. Throws Code::already_exists if two different structs have the same name.
    // The methods of classes are declared too. But if several classes have one name, as two releases in a test do, each
    // system gets those of the class that it hosts, serves or calls.
    Config() : Config(motet_config_new()) {
        for (const detail::Declaration *type = nullptr; (type = detail::Declaration::after(type)) != nullptr;) {
            declare(type->value());
        }
        for (const detail::ClassDeclaration *each = nullptr;
             (each = detail::ClassDeclaration::after(each)) != nullptr;) {
            if (!detail::has_namesake(*each)) {
                for (const detail::MakeSchema *schema = each->value.schemas; *schema != nullptr; ++schema) {
                    declare((*schema)());
                }
            }
        }
    }

    // Creates settings that declare only these message types. Other types are declared when a system first uses them.
    // Use this in a test that runs two versions of a message on two nodes.
    template <Sendable... T> static Config with_messages() {
        Config config(motet_config_new());
        (config.declare(detail::schema_of<T>()), ...);
        return config;
    }

    // Sets one value. Throws an Error for an unknown key or an invalid value, which names them and what is accepted.
    Config &set(const std::string &key, const std::string &value) & {
        detail::check(motet_config_set(config_.get(), detail::to_text(key), detail::to_text(value)));
        return *this;
    }
    Config set(const std::string &key, const std::string &value) && { return std::move(set(key, value)); }

    // The value of a key, or the one that applies if it was not set; nothing for an unknown key.
    [[nodiscard]] std::optional<std::string> get(const std::string &key) const {
        const char *value = motet_config_get(config_.get(), detail::to_text(key));
        return value != nullptr ? std::optional<std::string>(value) : std::nullopt;
    }

    // Reads a TOML file. Its values replace the present ones; all others stay.
    Config &load_file(const std::string &path) & {
        detail::check(motet_config_load_file(config_.get(), detail::to_text(path)));
        return *this;
    }
    Config load_file(const std::string &path) && { return std::move(load_file(path)); }

    // Every system reads the variables MOTET_*, but lets set() win, and only warns about an unrelated one. This reads
    // them now, so that they replace what is set so far, and an unknown one is an error.
    Config &load_environment() & {
        detail::check(motet_config_load_environment(config_.get()));
        return *this;
    }
    Config load_environment() && { return std::move(load_environment()); }

    // Reads the arguments of main(), each of the form "--key=value".
    Config &load_arguments(int argc, const char *const *argv) & {
        for (int i = 1; i < argc; ++i) {
            std::string argument = argv[i];
            std::size_t equals = argument.find('=');
            if (!argument.starts_with("--") || equals == std::string::npos) {
                throw Error(Code::invalid, "argument \"" + argument + "\": expected --key=value");
            }
            set(argument.substr(2, equals - 2), argument.substr(equals + 1));
        }
        return *this;
    }
    Config load_arguments(int argc, const char *const *argv) && { return std::move(load_arguments(argc, argv)); }

    // Passes the log lines of systems that are started with these settings to the program. Without it, they go to
    // standard error.
    Config &set_log(const Log &log) & {
        detail::check(motet_config_set_log(config_.get(), log.get()));
        return *this;
    }
    Config set_log(const Log &log) && { return std::move(set_log(log)); }

    [[nodiscard]] const motet_config_t *get() const { return config_.get(); }

  private:
    explicit Config(motet_config_t *owned) : config_(owned) {
        if (!config_) {
            throw std::bad_alloc();
        }
        set("system.language", "cpp");
    }

    void declare(const std::string &schema) { detail::check(motet_config_declare(config_.get(), schema.c_str())); }

    detail::Owned<motet_config_t, motet_config_free> config_;
};

}  // namespace motet

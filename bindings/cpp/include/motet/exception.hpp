// Exception: turns an exception of a handler into a failure of its actor. Internal: programs do not need this header.
//
// No exception of the program may reach the engine.
#pragma once

#include <motet/actor.h>
#include <motet/error.hpp>
#include <motet/owned.hpp>

#include <cxxabi.h>

#include <cstdlib>
#include <exception>
#include <new>
#include <string>
#include <typeinfo>

namespace motet::detail {

// "Type: what" of the present exception. A refusal has its name already.
inline std::string current_exception_text() {
    const std::type_info *type = abi::__cxa_current_exception_type();
    std::string name = "unknown exception";
    if (type != nullptr) {
        int status = 0;
        const Owned<void, std::free> readable(abi::__cxa_demangle(type->name(), nullptr, nullptr, &status));
        name = status == 0 ? static_cast<const char *>(readable.get()) : type->name();
    }
    try {
        throw;
    } catch (const Error &error) {
        return error.code() == Code::refusal ? error.what() : name + ": " + error.what();
    } catch (const std::exception &error) {
        return name + ": " + error.what();
    } catch (...) {
        return name;
    }
}

// The code of the present exception as a failure. A motet::Error keeps its code, unless the actor would not fail with
// it.
inline std::int32_t current_exception_code() noexcept {
    try {
        throw;
    } catch (const Error &error) {
        return error.code() >= Code::ok || error.code() == Code::unhandled || error.code() == Code::type_mismatch
                   ? MOTET_E_FAILED
                   : static_cast<std::int32_t>(error.code());
    } catch (const std::bad_alloc &) {
        return MOTET_E_NO_MEMORY;
    } catch (...) {
        return MOTET_E_FAILED;
    }
}

// Makes the present exception the failure of the actor.
inline std::int32_t fail_with_current_exception(motet_context_t *context) noexcept {
    const std::int32_t code = current_exception_code();
    try {
        return motet_context_fail(context, code, current_exception_text().c_str());
    } catch (...) {
        return code;
    }
}

}  // namespace motet::detail

# The warnings every target of the project is built with. Sanitizers are chosen here too.
# Each new compiler has warnings of its own, which must not stop a user's build. So only the presets for development make them errors.
option(MOTET_WERROR "Treat the warnings of the compiler as errors" OFF)
add_library(motet_warnings INTERFACE)
target_compile_options(motet_warnings INTERFACE -Wall -Wextra $<$<BOOL:${MOTET_WERROR}>:-Werror> -Wshadow -Wcast-align -Wno-missing-field-initializers)
if(MOTET_SANITIZE)
    add_compile_options(-fsanitize=${MOTET_SANITIZE} -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${MOTET_SANITIZE})
    if(MOTET_SANITIZE MATCHES "undefined")
        add_compile_options(-fno-sanitize-recover=undefined)
    endif()
endif()

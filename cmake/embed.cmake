# Writes the source of page_file() in capi/plugins/http/page.h.
#
#   cmake -D FOLDER=... -D NAMES=... -D OUTPUT=... -P cmake/embed.cmake
set(source "#include \"capi/plugins/http/page.h\"\n\nstd::string_view motet::http::page_file(std::string_view name) {\n")
foreach(name ${NAMES})
    file(READ ${FOLDER}/${name} bytes HEX)
    file(SIZE ${FOLDER}/${name} size)
    string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
    string(APPEND source "    if (name == \"${name}\") {\n        return {\"${bytes}\", ${size}};\n    }\n")
endforeach()
file(WRITE ${OUTPUT} "${source}    return {};\n}\n")

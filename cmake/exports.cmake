# Writes the linker version script of libmotet.so: exactly the functions that the headers mark MOTET_API.
#
#   cmake -D HEADERS=... -D OUTPUT=... -P cmake/exports.cmake
cmake_minimum_required(VERSION 4.4)
foreach(header IN LISTS HEADERS)
    file(READ ${header} text)
    string(REGEX MATCHALL "\nMOTET_API [^;(]*[^a-z0-9_;(]motet_[a-z0-9_]+\\(" declarations "${text}")
    list(APPEND names ${declarations})
endforeach()
list(TRANSFORM names REPLACE "^.*[^a-z0-9_](motet_[a-z0-9_]+)\\($" "\\1")
list(REMOVE_DUPLICATES names)
list(SORT names)
list(JOIN names ";\n        " lines)
file(WRITE ${OUTPUT} "MOTET_0 {\n    global:\n        ${lines};\n    local:\n        *;\n};\n")

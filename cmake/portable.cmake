# Toolchain of the presets `portable-PROCESSOR`: programs and libraries that run with every glibc since 2.28. The compiler is zig, a
# Clang with the headers of many versions of glibc and a static C++ library, for every processor; PyPI has it. It is installed once
# per user. Other builds can use it as build/portable-PROCESSOR/bin/cc and c++.
set(MOTET_ARCHITECTURE "" CACHE STRING "The processor: x86_64 or aarch64")
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES MOTET_ARCHITECTURE)

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR ${MOTET_ARCHITECTURE})

set(cache $ENV{XDG_CACHE_HOME})
if(NOT cache)
    set(cache $ENV{HOME}/.cache)
endif()
set(zig ${cache}/motet/ziglang-0.17.1)
if(NOT EXISTS ${zig}/ziglang/zig)
    execute_process(COMMAND python3 -m pip install --quiet --no-deps --only-binary :all: --require-hashes --upgrade --target ${zig}
        -r ${CMAKE_CURRENT_LIST_DIR}/portable.txt RESULT_VARIABLE failed)
    if(failed)
        message(FATAL_ERROR "The compiler of portable builds cannot be installed: pip needs access to PyPI")
    endif()
endif()

set(programs ${zig}/${MOTET_ARCHITECTURE})
set(platform "-target ${MOTET_ARCHITECTURE}-linux-gnu.2.28 -O2 -fPIC")
set(binutils "")
if(NOT MOTET_ARCHITECTURE STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
    set(binutils ${MOTET_ARCHITECTURE}-linux-gnu-)
    set(CMAKE_STRIP ${binutils}strip)
endif()

# The runtime library of zig 0.17.1, libcompiler_rt.a, is a single object. A binary that needs one of its functions, such as the division
# of 128-bit integers, also gets its memcpy and its stack canary instead of those of glibc, and that canary is a constant. So the linker
# is first offered a copy that exports only the helpers of the compiler.
set(runtime ${programs}/libcompiler_rt_helpers.a)
if(NOT EXISTS ${runtime})
    file(WRITE ${programs}/empty.c "")
    execute_process(COMMAND sh -ec "
        ${zig}/ziglang/zig cc ${platform} -shared empty.c -o empty.so --verbose 2>link.log || cat link.log
        ar p $(grep -m 1 -o '[^ ]*/libcompiler_rt[.]a' link.log) >helpers.o
        ${binutils}objcopy --wildcard --keep-global-symbol='!*chk*' --keep-global-symbol='__*' helpers.o
        ${binutils}ar rcs ${runtime} helpers.o"
        WORKING_DIRECTORY ${programs} COMMAND_ERROR_IS_FATAL ANY)
endif()

# The hardening options are part of the compiler command, so that the bundled libraries and the modules for Python and Java get them
# too. tests/packages/hardening.py checks their effect on each binary.
set(branches_x86_64 -fcf-protection=full)
set(branches_aarch64 -mbranch-protection=standard)
set(hardening "-D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection ${branches_${MOTET_ARCHITECTURE}}")
set(CMAKE_EXE_LINKER_FLAGS_INIT -pie)

# zig builds its C++ library for each mode in which it links: with the options here, once. The programs are beside zig, because
# ccache compares the time of a compiler, and all checkouts share what it keeps.
foreach(program cc c++)
    set(text "#!/bin/sh
case \" $* \" in
    *' -'[cES]' '*) ;;
    *) set -- \"$@\" -Wl,-z,relro,-z,now,-z,noexecstack -L${programs} -lcompiler_rt_helpers ;;
esac
exec ${zig}/ziglang/zig ${program} ${platform} ${hardening} \"$@\"
")
    set(present "")
    if(EXISTS ${programs}/${program})
        file(READ ${programs}/${program} present)
    endif()
    if(NOT present STREQUAL text)
        file(WRITE ${programs}/${program} "${text}")
        file(CHMOD ${programs}/${program} PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
    endif()
endforeach()
set(folder ${CMAKE_CURRENT_LIST_DIR}/../build/portable-${MOTET_ARCHITECTURE})
file(MAKE_DIRECTORY ${folder})
file(CREATE_LINK ${programs} ${folder}/bin SYMBOLIC)

set(CMAKE_C_COMPILER ${programs}/cc)
set(CMAKE_CXX_COMPILER ${programs}/c++)

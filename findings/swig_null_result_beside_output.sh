#!/usr/bin/env bash
# SWIG changes what a Python wrapper returns when a C function gives a null pointer and an output argument.
#
#   int *look_up(int key, int *OUTPUT)   with a null pointer as result and 42 in OUTPUT
#   SWIG 4.2.1: 42            the null pointer vanishes, so the shape of the result depends on its value
#   SWIG 4.3.0: [None, 42]
#
# So code that was written for `value = look_up(1)` gets a list after an upgrade of a build tool, without a warning. To have one
# behavior with both, return the error in a way of your own, such as an exception in an `out` typemap.
# Needs a C compiler and the headers of Python 3.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat >probe.i <<'end'
%module probe
%include typemaps.i
%inline %{
int *look_up(int key, int *OUTPUT) { *OUTPUT = 41 + key; return 0; }
%}
end

result() { # result VERSION: what look_up(1) returns in Python
    python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --target "swig-$1" "swig==$1"
    mkdir "module-$1"
    PYTHONPATH=swig-$1 "swig-$1/bin/swig" -python -outdir "module-$1" -o "module-$1/wrap.c" probe.i
    read -ra includes < <(python3-config --includes)
    cc -shared -fPIC "${includes[@]}" "module-$1/wrap.c" -o "module-$1/_probe.so"
    PYTHONPATH=module-$1 python3 -c 'import probe; print(probe.look_up(1))'
}

seen="4.2.1: $(result 4.2.1); 4.3.0: $(result 4.3.0)"
echo "$seen"
[ "$seen" = "4.2.1: 42; 4.3.0: [None, 42]" ]

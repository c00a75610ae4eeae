#!/usr/bin/env bash
# msgpack-cxx writes a double without a fraction as an integer, so the type of a field on the wire depends on its value.
#
#   msgpack-cxx 6.1.1   pack_double(2.5): cb 40 04 00 00 00 00 00 00   pack_double(2.0): 02
#   msgpack 1.1.2       reads them as the float 2.5 and the int 2
#
# A reader that expects a float works until the first round value, such as a rate of 0. Let readers accept integers for floats.
# Needs micromamba and g++.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create --yes --quiet --prefix "$folder/cxx" --channel conda-forge --no-deps msgpack-cxx=6.1.1 >/dev/null
python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --target packages msgpack==1.1.2

cat >write.cpp <<'end'
#include <iostream>
#include <msgpack.hpp>

int main() { msgpack::packer<std::ostream>(std::cout).pack_array(2).pack_double(2.5).pack_double(2.0); }
end
g++ -DMSGPACK_NO_BOOST -Icxx/include write.cpp -o write
seen=$(./write | PYTHONPATH=packages python3 -c 'import sys, msgpack; print(msgpack.unpackb(sys.stdin.buffer.read()))')
echo "$seen"
[ "$seen" = "[2.5, 2]" ]

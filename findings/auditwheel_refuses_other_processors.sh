#!/usr/bin/env bash
# auditwheel takes the name of a platform only for the processor on which it runs, although it repairs wheels for others.
#
# A wheel that was compiled for ARM64 on x86-64 needs a tag of manylinux. The documented way to choose one is --plat.
#
#   auditwheel 6.8.2 on x86-64, a wheel for ARM64
#     repair --plat manylinux_2_28_aarch64    error: argument --plat: invalid choice: 'manylinux_2_28_aarch64'
#     repair                                  writes the same wheel for manylinux_2_17_aarch64
#
# So a build for several processors on one machine leaves the option out. Needs Python on x86-64.
set -euo pipefail
[ "$(uname -m)" = x86_64 ]
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
export PYTHONPATH=$folder/packages PATH=$folder/packages/bin:$PATH
pip() { PYTHONPATH='' python3 -m pip "$@" --quiet --disable-pip-version-check; }
pip install --root-user-action=ignore --target packages auditwheel==6.8.2 patchelf==0.17.2.4 wheel==0.45.1
pip download --no-deps --only-binary :all: --platform manylinux2014_aarch64 --python-version 3.12 msgpack==1.1.2
python3 -m wheel tags --remove --platform-tag linux_aarch64 ./*.whl >/dev/null  # as a compiler for ARM64 leaves it
python3 -c 'import importlib.metadata; print("auditwheel", importlib.metadata.version("auditwheel"))'

auditwheel repair --plat manylinux_2_28_aarch64 ./*.whl 2>refused && exit 1
grep -o "argument --plat: invalid choice: 'manylinux_2_28_aarch64'" refused
auditwheel repair --wheel-dir repaired ./*.whl 2>/dev/null
basename repaired/*manylinux_2_17_aarch64*.whl

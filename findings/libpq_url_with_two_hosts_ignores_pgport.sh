#!/usr/bin/env bash
# libpq ignores PGPORT as soon as a URL names a second host, although the URL has no port.
#
# Adding a standby to a URL that works therefore moves the connections to the primary to port 5432 too. The same hosts as keywords
# keep PGPORT. The parser turns the two missing ports into the list ",", which counts as a given value.
#
#   libpq 18.6, PGPORT=6432
#   postgresql://127.0.0.1/shop              tries 6432
#   host=127.0.0.1,127.0.0.2 dbname=shop     tries 6432 6432
#   postgresql://127.0.0.1,127.0.0.2/shop    tries 5432 5432
#
# So write the port after each host of such a URL.
# Needs micromamba, and that no server listens on these ports.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
micromamba create --yes --quiet --prefix "$folder/packages" --channel conda-forge postgresql=18.6 >/dev/null

ports() { # ports TARGET: prints the ports that psql has tried
    { LC_ALL=C PGPORT=6432 "$folder/packages/bin/psql" --no-password "$1" </dev/null 2>&1 || true; } |
        sed -n 's/.*port \([0-9]*\) failed.*/\1/p' | xargs
}

seen="one host: $(ports postgresql://127.0.0.1/shop); keywords: $(ports 'host=127.0.0.1,127.0.0.2 dbname=shop')"
seen="$seen; URL: $(ports postgresql://127.0.0.1,127.0.0.2/shop)"
echo "$seen"
[ "$seen" = "one host: 6432; keywords: 6432 6432; URL: 5432 5432" ]

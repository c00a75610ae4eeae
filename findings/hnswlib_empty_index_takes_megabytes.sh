#!/usr/bin/env bash
# An empty graph index of hnswlib takes 2.5 MiB of resident memory, whatever its capacity is.
#
# Each index creates 65,536 mutexes. That is unnoticed with one large index. With one small index in each actor, 10,000 customers take
# 25 GiB before they have a document.
#
#   hnswlib 0.8.0 on x86-64: for 8 vectors of 384 floats, HierarchicalNSW takes 2.5 MiB, and BruteforceSearch less than 0.05
#
# So use the exact search for small collections, or one graph with a filter.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m pip download --quiet --disable-pip-version-check --no-deps hnswlib==0.8.0
tar --strip-components 1 -xf hnswlib-0.8.0.tar.gz

cat >probe.cpp <<'end'
#include <hnswlib/hnswlib.h>
#include <sys/resource.h>

double resident() {
    rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss / 1024.0;
}

template <typename Index> void measure(const char *name) {
    static hnswlib::InnerProductSpace space(384);
    const double before = resident();
    for (int i = 0; i < 200; ++i) {
        new Index(&space, 8);
    }
    printf("%s %.1f MiB;", name, (resident() - before) / 200);
}

int main() {
    measure<hnswlib::HierarchicalNSW<float>>("graph");
    measure<hnswlib::BruteforceSearch<float>>(" exact");
}
end
c++ -I. probe.cpp -o probe

seen=$(./probe)
echo "$seen"
[ "$seen" = "graph 2.5 MiB; exact 0.0 MiB;" ]

// A decoder with an error that only a mutation of its corpus can find. The driver must find it.
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(self_test, data, size) {
    const bool reached = size >= 2 && data[0] == 'M' && data[1] > 0xf0;
    motet::fuzz::require(!reached, "nothing: this is the fault");
}

// Callback is a function of the program with its argument, which is released with the last reference.
// Knows: pointers of the program. Must never know: when the function is called.
#pragma once

#include <motet/actor.h>

#include "core/base/ref_counted.h"
#include "core/base/thread.h"

namespace motet::capi {

template <typename Function> class Callback final : public RefCounted {
  public:
    Callback(Function function, void *argument, motet_release_fn on_release)
        : function_(function), argument_(argument), on_release_(on_release) {}
    ~Callback() override {
        if (on_release_ != nullptr) {
            on_release_(argument_);
        }
    }

    // Calls the function with these values, and then the argument.
    template <typename... Values> void run(Values... values) const {
        const ProgramSignals signals;
        function_(values..., argument_);
    }

  private:
    const Function function_;
    void *const argument_;
    const motet_release_fn on_release_;
};

}  // namespace motet::capi

// Owned: holds an object of the C interface, and frees it. Internal: programs do not need this header.
//
// It does the work of a std::unique_ptr. The binding needs a dozen kinds, and those of the standard library would take
// a tenth of the time in which a small program compiles.
#pragma once

namespace motet::detail {

template <class Object, void (*free)(Object *)> class Owned {
  public:
    explicit Owned(Object *object = nullptr) : object_(object) {}
    Owned(Owned &&other) noexcept : object_(other.release()) {}
    Owned &operator=(Owned &&other) noexcept {
        reset(other.release());
        return *this;
    }
    ~Owned() { reset(nullptr); }

    [[nodiscard]] Object *get() const { return object_; }
    explicit operator bool() const { return object_ != nullptr; }

    Object *release() {
        Object *object = object_;
        object_ = nullptr;
        return object;
    }

    void reset(Object *object) {
        if (Object *old = release()) {
            free(old);
        }
        object_ = object;
    }

  private:
    Object *object_;
};

}  // namespace motet::detail

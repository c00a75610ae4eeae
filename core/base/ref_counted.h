// RefCounted and Ptr implement shared ownership with a count inside the object.
#pragma once

#include <atomic>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace motet {

// An object starts with one reference, which the first Ptr adopts.
class RefCounted {
  public:
    RefCounted() = default;
    RefCounted(const RefCounted &) = delete;
    RefCounted &operator=(const RefCounted &) = delete;

    void retain(uint32_t references = 1) const { references_.fetch_add(references, std::memory_order_relaxed); }

    void release(uint32_t references = 1) const {
        // If there is only one holder, no synchronization with others is needed.
        if (references_.load(std::memory_order_acquire) == references ||
            references_.fetch_sub(references, std::memory_order_acq_rel) == references) {
            delete this;
        }
    }

    // Returns the number of references. It is exact only while no other thread can share the object.
    uint32_t references() const { return references_.load(std::memory_order_acquire); }

  protected:
    virtual ~RefCounted() = default;

  private:
    mutable std::atomic<uint32_t> references_{1};
};

template <typename T> class Ptr {
  public:
    Ptr() = default;
    Ptr(std::nullptr_t) {}
    explicit Ptr(T *object) : object_(object) {  // shares
        if (object_) {
            counted()->retain();
        }
    }
    Ptr(const Ptr &other) : Ptr(other.object_) {}
    Ptr(Ptr &&other) noexcept : object_(std::exchange(other.object_, nullptr)) {}
    template <typename U> Ptr(const Ptr<U> &other) : Ptr(static_cast<T *>(other.get())) {}
    template <typename U> Ptr(Ptr<U> &&other) noexcept : object_(other.detach()) {}
    ~Ptr() {
        if (object_) {
            counted()->release();
        }
    }
    Ptr &operator=(Ptr other) noexcept {
        std::swap(object_, other.object_);
        return *this;
    }

    static Ptr adopt(T *object) {  // takes over a reference that the caller holds
        Ptr result;
        result.object_ = object;
        return result;
    }

    T *detach() { return std::exchange(object_, nullptr); }  // gives the reference to the caller
    T *get() const { return object_; }
    T *operator->() const { return object_; }
    T &operator*() const { return *object_; }
    explicit operator bool() const { return object_ != nullptr; }
    friend bool operator==(const Ptr &left, const Ptr &right) { return left.object_ == right.object_; }

  private:
    // A subclass can have a release() with another meaning, which would hide that of RefCounted.
    auto *counted() const {
        return static_cast<std::conditional_t<std::is_base_of_v<RefCounted, T>, const RefCounted, T> *>(object_);
    }

    T *object_ = nullptr;
};

template <typename T, typename... Arguments> Ptr<T> make_counted(Arguments &&...arguments) {
    return Ptr<T>::adopt(new T(std::forward<Arguments>(arguments)...));
}

}  // namespace motet

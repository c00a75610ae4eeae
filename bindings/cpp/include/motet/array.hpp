// Array: numbers of one type with a shape, such as an image or an embedding. In Python it is a NumPy array.
//
//     struct Image {
//         motet::Array<float, 2> pixels; // accepts only f32 and rank 2
//         motet::AnyArray labels;        // accepts every array
//         MOTET_FIELDS(pixels, labels)
//     };
//
//     motet::Array<float, 2> pixels({2, 3}, {1, 2, 3, 4, 5, 6});
//     float last = pixels(1, 2);
//
// An array is immutable. Its copies share the elements, which are in C order: the last index changes fastest. A
// large array that has arrived shares them with its message, which stays in memory as long as the array.
//
// Threads: any number of threads can read an array.
#pragma once

#include <motet/error.hpp>
#include <motet/payload.h>

#include <algorithm>
#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace motet {

static_assert(std::endian::native == std::endian::little, "the elements of arrays are little-endian");

// The type of the elements of an array.
enum class DType : std::uint8_t { boolean, i8, i16, i32, i64, u8, u16, u32, u64, f16, bf16, f32, f64 };

// An element of the type f16 (IEEE 754 binary16), as its bits.
struct Float16 {
    std::uint16_t bits = 0;
    bool operator==(const Float16 &) const = default;
};

// An element of the type bf16, as its bits: the upper half of a float.
struct BFloat16 {
    std::uint16_t bits = 0;
    bool operator==(const BFloat16 &) const = default;
};

// The length of each axis. An empty shape has rank 0 and one element.
using Shape = std::vector<std::size_t>;

inline constexpr int any_rank = -1;
inline constexpr int max_rank = 32;

namespace detail {

inline constexpr std::string_view array_tag = "motet.Array";
inline constexpr std::array<std::string_view, 13> dtype_names{"bool", "i8",  "i16", "i32",  "i64", "u8", "u16",
                                                              "u32",  "u64", "f16", "bf16", "f32", "f64"};
inline constexpr std::array<std::size_t, 13> dtype_sizes{1, 1, 2, 4, 8, 1, 2, 4, 8, 2, 2, 4, 8};

constexpr std::string_view name_of(DType dtype) { return dtype_names.at(static_cast<std::size_t>(dtype)); }
constexpr std::size_t size_of(DType dtype) { return dtype_sizes.at(static_cast<std::size_t>(dtype)); }

template <class T> constexpr DType dtype_of() {
    if constexpr (std::is_same_v<T, bool>) {
        return DType::boolean;
    } else if constexpr (std::is_integral_v<T> && sizeof(T) <= 8 && !std::is_same_v<T, char>) {
        return static_cast<DType>((std::is_signed_v<T> ? 1 : 5) + std::countr_zero(sizeof(T)));
    } else if constexpr (std::is_same_v<T, Float16> || std::is_same_v<T, BFloat16>) {
        return std::is_same_v<T, Float16> ? DType::f16 : DType::bf16;
    } else {
        static_assert(std::is_same_v<T, float> || std::is_same_v<T, double>,
                      "an array cannot have such elements; use bool, an integer type, float, double, motet::Float16 "
                      "or motet::BFloat16");
        return std::is_same_v<T, float> ? DType::f32 : DType::f64;
    }
}

// The number of bytes of an array; the largest size_t if that overflows.
inline std::size_t count_bytes(DType dtype, const Shape &shape) {
    constexpr std::size_t most = std::numeric_limits<std::size_t>::max();
    std::size_t size = size_of(dtype);
    for (const std::size_t length : shape) {
        size = length != 0 && size > most / length ? most : size * length;
    }
    return size;
}

// Why these parts are not an array; empty if they are one.
template <class = void>
std::string array_problem(DType dtype, const Shape &shape, std::span<const std::uint8_t> bytes) {
    if (shape.size() > max_rank) {
        return "an array of rank 32 or less is expected, not one of rank " + std::to_string(shape.size());
    }
    const auto too_long = [](std::size_t length) { return length > std::numeric_limits<std::int64_t>::max(); };
    if (count_bytes(dtype, shape) != bytes.size() || std::any_of(shape.begin(), shape.end(), too_long)) {
        return "the shape does not fit " + std::to_string(bytes.size()) + " bytes of " + std::string(name_of(dtype));
    }
    for (std::size_t i = 0; dtype == DType::boolean && i < bytes.size(); ++i) {
        if (bytes[i] > 1) {
            return "booleans of 0 or 1 are expected, not other numbers";
        }
    }
    return {};
}

// Why an array is not of this type and rank; empty if it is.
inline std::string array_mismatch(DType dtype, std::size_t rank, DType wanted_dtype, int wanted_rank) {
    if (dtype != wanted_dtype) {
        return "an array of " + std::string(name_of(wanted_dtype)) + " is expected, not one of " +
               std::string(name_of(dtype));
    }
    if (wanted_rank != any_rank && rank != static_cast<std::size_t>(wanted_rank)) {
        return "an array of rank " + std::to_string(wanted_rank) + " is expected, not one of rank " +
               std::to_string(rank);
    }
    return {};
}

}  // namespace detail

// An array whose element type is known only at run time.
class AnyArray {
  public:
    // An array of f64 with the shape {0}.
    template <class = void> AnyArray() : AnyArray(DType::f64, {0}, {}) {}

    // Copies the elements from bytes in C order, which need no alignment. Throws Code::invalid if the shape does not
    // fit the bytes, or has more than 32 axes.
    template <class = void>
    AnyArray(DType dtype, Shape shape, std::span<const std::uint8_t> bytes)
        : AnyArray(dtype, std::move(shape), copy(bytes), bytes.size()) {}

    // There is no move, which would leave an array without a shape. A copy is cheap.
    AnyArray(const AnyArray &) = default;
    AnyArray &operator=(const AnyArray &) = default;

    [[nodiscard]] DType dtype() const { return content_->dtype; }
    [[nodiscard]] const Shape &shape() const { return content_->shape; }
    [[nodiscard]] std::size_t rank() const { return shape().size(); }
    // The number of elements.
    [[nodiscard]] std::size_t size() const { return content_->size / detail::size_of(dtype()); }
    // The elements as bytes, aligned for their type. Valid as long as this array or a copy exists.
    [[nodiscard]] std::span<const std::uint8_t> bytes() const {
        return {static_cast<const std::uint8_t *>(content_->data.get()), content_->size};
    }

    // Whether the elements are of the type T. To read them, construct an Array<T> from this array.
    template <class T> [[nodiscard]] bool is() const { return dtype() == detail::dtype_of<T>(); }

    // Whether both have the same type, shape and bits.
    friend bool operator==(const AnyArray &left, const AnyArray &right) {
        return left.dtype() == right.dtype() && left.shape() == right.shape() &&
               std::equal(left.bytes().begin(), left.bytes().end(), right.bytes().begin());
    }

  protected:
    using Data = std::shared_ptr<const void>;

    template <class = void>
    AnyArray(DType dtype, Shape shape, Data data, std::size_t size)
        : content_(std::make_shared<Content>(Content{dtype, std::move(shape), std::move(data), size})) {
        throw_if(Code::invalid, detail::array_problem(dtype, content_->shape, bytes()));
    }

    [[nodiscard]] const void *address() const { return content_->data.get(); }

    static void throw_if(Code code, const std::string &problem) {
        if (!problem.empty()) {
            throw Error(code, problem);
        }
    }

    template <class = void> static std::shared_ptr<void> allocate(std::size_t size) {
        return {::operator new(size), [](void *data) { ::operator delete(data); }};
    }

  private:
    struct Content {
        DType dtype;
        Shape shape;
        Data data;
        std::size_t size;
    };

    template <class = void> static Data copy(std::span<const std::uint8_t> bytes) {
        if (bytes.empty()) {
            return nullptr;
        }
        if (bytes.size() >= MOTET_LARGE_ARRAY && reinterpret_cast<std::uintptr_t>(bytes.data()) % 8 == 0) {
            if (motet_payload_t *payload = motet_payload_retain(bytes.data(), bytes.size())) {  // it is immutable
                return {bytes.data(), [payload](const void *) { motet_payload_free(payload); }};
            }
        }
        std::shared_ptr<void> data = allocate(bytes.size());
        std::memcpy(data.get(), bytes.data(), bytes.size());
        return data;
    }

    std::shared_ptr<const Content> content_;
};

// An array with elements of the type T. A field of this type rejects other elements, and converts none. With a Rank, it
// also rejects other ranks.
template <class T, int Rank = any_rank> class Array : public AnyArray {
    static_assert(Rank >= any_rank && Rank <= max_rank, "the rank of an array is from 0 to 32");

  public:
    static constexpr DType element_type = detail::dtype_of<T>();
    static constexpr int required_rank = Rank;

    // An array without elements. With rank 0, it has one element, which is zero.
    Array() : Array(Shape(Rank == any_rank ? 1 : Rank, 0), std::vector<T>(Rank == 0 ? 1 : 0)) {}

    // Takes the elements in C order; a vector that is moved is not copied. Throws Code::invalid if the shape does not
    // fit their number or the Rank.
    Array(Shape shape, std::vector<T> values) : Array(values.size(), std::move(shape), std::move(values)) {}

    // Copies the elements from memory of any layout. first: the element whose indexes are all 0. strides: for each
    // axis, the distance between two neighbors, in elements; it can be 0 or negative. Throws Code::invalid if the shape
    // does not fit the number of strides or the Rank.
    Array(const Shape &shape, const T *first, const std::vector<std::ptrdiff_t> &strides)
        : Array(shape, gather(shape, first, strides)) {}

    // Shares the elements of another array. Throws Code::type_mismatch if it has another element type or rank.
    explicit Array(const AnyArray &other) : AnyArray(other) { expect_type(Code::type_mismatch); }

    // The elements in C order. Valid as long as this array or a copy exists.
    [[nodiscard]] std::span<const T> values() const {
        if (!is<T>()) {
            expect_type(Code::type_mismatch);  // it was assigned through a reference to AnyArray
        }
        return {static_cast<const T *>(address()), bytes().size() / sizeof(T)};
    }

    // The element with one index for each axis. Throws Code::invalid if there is no such element.
    template <std::integral... Index> [[nodiscard]] T operator()(Index... index) const {
        const std::array<std::size_t, sizeof...(Index)> indexes{static_cast<std::size_t>(index)...};
        if (indexes.size() != rank()) {
            throw Error(Code::invalid, "an array of rank " + std::to_string(rank()) + " needs as many indexes, not " +
                                           std::to_string(indexes.size()));
        }
        std::size_t at = 0;
        for (std::size_t axis = 0; axis != indexes.size(); ++axis) {
            if (indexes[axis] >= shape()[axis]) {
                throw Error(Code::invalid, "axis " + std::to_string(axis) + " has the length " +
                                               std::to_string(shape()[axis]) + ", and no index " +
                                               std::to_string(static_cast<std::ptrdiff_t>(indexes[axis])));
            }
            at = at * shape()[axis] + indexes[axis];
        }
        return values()[at];
    }

  private:
    Array(std::size_t count, Shape &&shape, std::vector<T> &&values)
        : AnyArray(element_type, std::move(shape), keep(std::move(values)), count * sizeof(T)) {
        expect_type(Code::invalid);
    }

    void expect_type(Code code) const { throw_if(code, detail::array_mismatch(dtype(), rank(), element_type, Rank)); }

    static Data keep(std::vector<T> &&values) {
        if constexpr (std::is_same_v<T, bool>) {
            std::shared_ptr<void> data = allocate(values.size());
            std::copy(values.begin(), values.end(), static_cast<bool *>(data.get()));
            return data;
        } else {
            const auto kept = std::make_shared<std::vector<T>>(std::move(values));
            return Data(kept, kept->data());
        }
    }

    static std::vector<T> gather(const Shape &shape, const T *first, const std::vector<std::ptrdiff_t> &strides) {
        if (strides.size() != shape.size()) {
            throw Error(Code::invalid, "an array of rank " + std::to_string(shape.size()) +
                                           " needs as many strides, not " + std::to_string(strides.size()));
        }
        std::vector<T> values(detail::count_bytes(element_type, shape) / sizeof(T));
        Shape index(shape.size(), 0);
        std::ptrdiff_t offset = 0;
        for (auto &&value : values) {
            value = first[offset];
            for (std::size_t axis = shape.size(); axis-- > 0;) {
                if (++index[axis] < shape[axis]) {
                    offset += strides[axis];
                    break;
                }
                offset -= strides[axis] * static_cast<std::ptrdiff_t>(std::exchange(index[axis], 0) - 1);
            }
        }
        return values;
    }
};

namespace detail {
template <class Value> inline constexpr bool is_array = std::is_same_v<Value, AnyArray>;
template <class T, int Rank> inline constexpr bool is_array<Array<T, Rank>> = true;
}  // namespace detail

}  // namespace motet

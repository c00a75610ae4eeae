// Overloaded makes one function object of several, for std::visit(). If a type of the variant has no function, the
// compiler refuses the call.
#pragma once

namespace motet {

template <typename... Functions> struct Overloaded : Functions... {
    using Functions::operator()...;
};
template <typename... Functions> Overloaded(Functions...) -> Overloaded<Functions...>;

}  // namespace motet

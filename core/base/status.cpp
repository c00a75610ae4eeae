#include "core/base/status.h"

#include <algorithm>

namespace motet {

namespace {

struct CodeRow {
    Code code;
    const char *name;
    bool is_retriable;
    const char *text;
};

constexpr CodeRow kCodeRows[] = {
#define MOTET_CODE(name, number, retriable, text) {Code::name, #name, (retriable) != 0, text},
#include "core/base/codes.def"
#undef MOTET_CODE
};

CodeRow row_of_code(Code code) {
    const auto *found = std::ranges::find(kCodeRows, code, &CodeRow::code);
    return found != std::end(kCodeRows) ? *found : CodeRow{code, "INTERNAL", false, "not a code of this library"};
}

}  // namespace

const char *code_name(Code code) { return row_of_code(code).name; }
const char *code_text(Code code) { return row_of_code(code).text; }
bool code_retriable(Code code) { return row_of_code(code).is_retriable; }

std::optional<Code> code_named(std::string_view name) {
    const auto *found = std::ranges::find_if(kCodeRows, [name](const CodeRow &row) { return row.name == name; });
    return found != std::end(kCodeRows) ? std::optional(found->code) : std::nullopt;
}

const std::string &Status::message() const {
    static const std::string success = "success";
    static const std::string none;
    return texts_ ? texts_->message : ok() ? success : none;
}

}  // namespace motet

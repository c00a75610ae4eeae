#include "capi/plugins/otlp/report.h"

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <protozero/pbf_reader.hpp>

#include "core/base/text.h"
#include "core/base/trace/otlp_fields.h"

namespace motet::otlp {
namespace {

using nlohmann::json;
using protozero::pbf_wire_type;

std::string as_reason(std::string_view text) {
    constexpr size_t kMaxReason = 500;
    text = text.substr(0, text.find_last_not_of(" \r\n") + 1);
    return printable(beginning(text, kMaxReason)) + (text.size() > kMaxReason ? "..." : "");
}

// Both a partial success and a Status have a number and then a message.
Report read_protobuf_report(const std::string &body, bool is_success) {
    Report report;
    try {
        protozero::pbf_reader message(body);
        if (is_success) {
            const bool is_partial = message.next(ResponseField::partial_success, pbf_wire_type::length_delimited);
            message = is_partial ? message.get_message() : protozero::pbf_reader();
        }
        while (message.next()) {
            if (is_success && message.tag() == ReportField::rejected && message.has_wire_type(pbf_wire_type::varint)) {
                report.rejected = message.get_uint64();
            } else if (message.tag() == ReportField::message &&
                       message.has_wire_type(pbf_wire_type::length_delimited)) {
                report.reason = as_reason(message.get_string());
            } else {
                message.skip();
            }
        }
    } catch (const protozero::exception &) {
        return report;  // the body is malformed, or only its start was kept
    }
    return report;
}

// Some collectors send a number where OTLP has a string.
std::string scalar_in(const json &object, const char *name) {
    const auto found = object.find(name);
    return found == object.end() || found->is_structured() ? ""
           : found->is_string()                            ? found->get<std::string>()
                                                           : found->dump();
}

}  // namespace

Report report_of_success(std::string_view type, const std::string &body) {
    if (!type.contains("json")) {
        return read_protobuf_report(body, true);
    }
    const json answer = json::parse(body, nullptr, false);
    const auto partial = answer.find("partialSuccess");
    if (partial == answer.end()) {
        return {};
    }
    const std::string count = scalar_in(*partial, "rejectedSpans") + scalar_in(*partial, "rejectedDataPoints");
    return {std::strtoull(count.c_str(), nullptr, 10), as_reason(scalar_in(*partial, "errorMessage"))};
}

Report report_of_failure(std::string_view type, const std::string &body) {
    const std::string reason = type.contains("protobuf")
                                   ? read_protobuf_report(body, false).reason
                                   : as_reason(scalar_in(json::parse(body, nullptr, false), "message"));
    return {0, reason.empty() ? as_reason(body) : reason};
}

}  // namespace motet::otlp

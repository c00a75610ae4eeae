#include "core/base/trace/resource.h"

#include <gtest/gtest.h>

#include "core/base/config/otel_variables.h"
#include "core/base/text.h"

namespace motet {
namespace {

TEST(ResourceTest, AProgramIsNamedAfterWhatItsInterpreterRuns) {
    const auto name = [](std::string_view language, std::vector<std::string> command) {
        return program_name(command, language);
    };
    EXPECT_EQ(name("go", {"/srv/wallets", "old.py"}), "wallets");
    EXPECT_EQ(name("python", {"/usr/bin/python3", "-X", "dev", "-B", "app/shop.py", "8080"}), "shop");
    EXPECT_EQ(name("python", {"python3", "-m", "shop.web"}), "shop.web");
    EXPECT_EQ(name("python", {"python3", "/srv/shop/main.py"}), "shop");
    EXPECT_EQ(name("python", {"python3", "-c", "print(1)"}), "python3");
    EXPECT_EQ(name("java", {"java", "-Xmx1g", "-cp", "lib/*", "shop.Orders"}), "shop.Orders");
    EXPECT_EQ(name("java", {"java", "-jar", "/srv/orders.jar"}), "orders");
}

TEST(ResourceTest, TheVariablesSayWhetherAndWhereSpansAreExported) {
    setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://all:4318/", 1);
    setenv("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "http://metrics/in", 1);
    EXPECT_EQ(otlp_url("TRACES", "/v1/traces"), "http://all:4318/v1/traces");
    EXPECT_EQ(otlp_url("METRICS", "/v1/metrics"), "http://metrics/in");
    EXPECT_EQ(otel_defaults()["trace.export"], "otlp");
    for (const auto &[name, value] : {std::pair("OTEL_TRACES_SAMPLER", "always_off"),
                                      {"OTEL_SDK_DISABLED", "TRUE"},
                                      {"OTEL_TRACES_EXPORTER", "zipkin"},
                                      {"OTEL_TRACES_EXPORTER", "none"}}) {
        setenv(name, value, 1);
        EXPECT_FALSE(otel_defaults().contains("trace.export")) << name;
        EXPECT_EQ(describe_missing_exporter().empty(), std::string_view(value) != "zipkin");
        unsetenv(name);
    }
    unsetenv("OTEL_EXPORTER_OTLP_ENDPOINT");
    unsetenv("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT");
}

TEST(ResourceTest, ASamplerGivesTheRatioOrIsNamed) {
    for (const auto &[sampler, argument, ratio, warning] :
         {std::tuple("parentbased_traceidratio", "0.01", "0.01", ""),
          {"PARENTBASED_TRACEIDRATIO", "", "1", ""},
          {"parentbased_always_on", "0.5", "1", ""},
          {"parentbased_always_off", "", "0", ""},
          {"traceidratio", "0.25", "0.25", "follow their parent"},
          {"parentbased_traceidratio", "5%", "", "a number from 0 to 1"},
          {"parentbased_traceidratio", "nan", "", "a number from 0 to 1"},
          {"parentbased_jaeger_remote", "", "", "is ignored"}}) {
        setenv("OTEL_TRACES_SAMPLER", sampler, 1);
        setenv("OTEL_TRACES_SAMPLER_ARG", argument, 1);
        EXPECT_EQ(otel_defaults()["trace.sample-ratio"], ratio) << sampler;
        const std::string said = joined(describe_ignored_variables("TRACES"));
        EXPECT_TRUE(*warning ? said.find(warning) != std::string::npos : said.empty()) << sampler << ": " << said;
    }
    unsetenv("OTEL_TRACES_SAMPLER");
    unsetenv("OTEL_TRACES_SAMPLER_ARG");
}

}  // namespace
}  // namespace motet

#include <motet/motet.hpp>

#include <algorithm>
#include <print>
#include <vector>

struct Image {
    motet::Array<float> pixels;
    MOTET_FIELDS(pixels)
};
struct Dark {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
MOTET_MESSAGE(Image, "model.Image");
MOTET_MESSAGE(Dark, "model.Dark");

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System server(config), camera(config);
    auto count = [](motet::Context &context, const Image &image) {
        context.reply(Dark{std::ranges::count(image.pixels.values(), 0.0F)});  // a view of the message
    };
    server.spawn(motet::actor(count), "model");
    motet::Ref model = camera.ref(server.address() + "/user/model");
    Image image{motet::Array<float>({1000, 1000}, std::vector<float>(1000 * 1000))};
    std::println("{} dark pixels", model.ask<Dark>(image).get().count);
}

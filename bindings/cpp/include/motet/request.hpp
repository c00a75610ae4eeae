// Request: a request of the engine that the program answers later. Internal: programs use
// motet::DiscoveryRequest.
#pragma once

#include <motet/code.hpp>
#include <motet/error.hpp>
#include <motet/exception.hpp>

#include <atomic>
#include <memory>
#include <new>
#include <string>
#include <utility>

namespace motet::detail {

// Shared by all copies of a request. Only the first answer counts. If the last copy is destroyed without an answer, the
// request fails. It can outlive the system.
template <class Raw, void (*complete)(Raw *, std::int32_t, const char *)> class Request {
  public:
    explicit Request(Raw *raw) : held_(std::make_shared<HeldRequest>(raw)) {}

    void answer(Code code, const std::string &text) const { held_->answer(code, escape_nul(text).c_str()); }

    // Creates a Whole from a request, and passes it to call(). Whole keeps the request as request_. If call() throws an
    // exception, that is the answer.
    template <class Whole, class Call> static void pass_on(Raw *raw, Call call) noexcept {
        try {
            const Whole whole(raw);
            whole.request_.answer_failures_of([&] { call(whole); });
        } catch (const std::bad_alloc &) {  // the request was not created
            complete(raw, MOTET_E_NO_MEMORY, nullptr);
        }
    }

  private:
    template <class Call> void answer_failures_of(Call call) const noexcept {
        try {
            try {
                call();
            } catch (const Error &error) {
                answer(error.code() == Code::ok ? Code::failed : error.code(), error.what());
            } catch (...) {
                answer(Code::failed, current_exception_text());
            }
        } catch (...) {  // no memory for the text
            held_->answer(Code::no_memory, nullptr);
        }
    }

    struct HeldRequest {
        explicit HeldRequest(Raw *raw) : unanswered(raw) {}
        HeldRequest(const HeldRequest &) = delete;
        HeldRequest &operator=(const HeldRequest &) = delete;
        ~HeldRequest() { answer(Code::failed, "the request got no answer"); }

        void answer(Code code, const char *text) {
            if (Raw *raw = unanswered.exchange(nullptr)) {
                complete(raw, static_cast<std::int32_t>(code), text);
            }
        }

        std::atomic<Raw *> unanswered;
    };

    std::shared_ptr<HeldRequest> held_;
};

}  // namespace motet::detail

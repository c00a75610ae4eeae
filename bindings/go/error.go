package motet

import (
	"context"
	"errors"
	"fmt"

	"motet.dev/motet/internal/raw"
)

// Error is a failed call. It has a Code, which is the same in every language, and a message, which names the values
// involved. Compare it with errors.Is(err, motet.ErrTimeout) and the other errors of this kind. An Error that is
// sent as a reply makes the ask fail.
type Error struct {
	Code    Code
	Message string
}

// Error returns the name of the code, and the message.
func (e *Error) Error() string { return e.Code.String() + ": " + e.Message }

// Is makes errors with the same code equal for errors.Is. A timeout is also a context.DeadlineExceeded, and a
// cancellation is also a context.Canceled. An error with CodeRefusal is also the Refusal with its name.
func (e *Error) Is(target error) bool {
	if other, ok := target.(*Error); ok {
		return other.Code == e.Code
	}
	if refusal := e.refusal(); refusal != nil {
		return refusal.Is(target)
	}
	return e.Code == CodeTimeout && target == context.DeadlineExceeded || e.Code == CodeCanceled && target == context.Canceled
}

// String returns the name of a code, such as "TIMEOUT".
func (c Code) String() string {
	if name, ok := codeNames[c]; ok {
		return name
	}
	return codeNames[CodeInternal]
}

func errNilFunction(call string) error {
	return &Error{Code: CodeInvalid, Message: call + " needs a function, not nil"}
}

// takeError converts an error of the C interface to a Go error, and frees it. NULL becomes nil.
func takeError(handle uintptr) error {
	if handle == 0 {
		return nil
	}
	defer raw.Error_free(handle)
	return &Error{Code: Code(raw.Error_code(handle)), Message: raw.Error_message(handle)}
}

// codeError converts a code of the C interface to a Go error. doing describes the call, and runs only after a
// failure.
func codeError(code int, doing func() string) error {
	if code >= 0 {
		return nil
	}
	return &Error{Code: Code(code), Message: doing() + ": " + raw.Code_text(code)}
}

// failureOf returns the code and the message of an error for other languages. For an error that is not Motet's, the
// message is "Type: text". So it is for UNHANDLED and TYPE_MISMATCH, which the engine would not take as a failure.
func failureOf(err error) (Code, string) {
	if err == nil {
		return CodeOK, ""
	}
	if refusal := refusalIn(err); refusal != nil {
		return CodeRefusal, refusal.Error()
	}
	if ours, ok := errors.AsType[*Error](err); ok && ours.Code < 0 && ours.Code != CodeUnhandled && ours.Code != CodeTypeMismatch {
		if err == error(ours) {
			return ours.Code, ours.Message
		}
		return ours.Code, err.Error()
	}
	return CodeFailed, fmt.Sprintf("%T: %v", err, err)
}

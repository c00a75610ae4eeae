package motet

import (
	"reflect"

	"motet.dev/motet/internal/raw"
)

// failure is the payload of a reply which says that the request failed, and of the signals of a restart.
type failure struct {
	Code    Code   `msgpack:"code"`
	Message string `msgpack:"error"`
}

// decodeSignal creates the value that a handler receives of a message of the engine. known is false if this version
// does not know its type.
func (s *System) decodeSignal(number int, from origin, data []byte) (message any, known bool, err error) {
	switch number {
	case raw.TYPE_FAILURE:
		var reason failure
		err = s.decodePayload(data, reflect.ValueOf(&reason))
		return &Error{Code: reason.Code, Message: reason.Message}, true, err
	case raw.TYPE_ACTOR_IDENTITY:
		identity := ActorIdentity{Ref: from.Sender()}
		err = s.decodePayload(data, reflect.ValueOf(&identity.Correlation))
		return identity, true, err
	case raw.TYPE_ENTRY:
		message, err = s.decodeEntry(data)
		return message, true, err
	case raw.TYPE_ENTRIES:
		message, err = s.decodeEntries(data)
		return message, true, err
	}
	goType, known := received[number]
	if !known {
		return nil, false, nil
	}
	value := reflect.New(goType)
	err = s.decodePayload(data, value)
	if ref := value.Elem().FieldByName("Ref"); ref.IsValid() {
		ref.Set(reflect.ValueOf(from.Sender()))
	}
	return value.Elem().Interface(), true, err
}

// namesSender returns whether a message of the engine has its sender in the field Ref.
func namesSender(number int) bool {
	if number >= raw.TYPE_FIRST_USER || received[number] == nil {
		return false
	}
	_, has := received[number].FieldByName("Ref")
	return has
}

// eventName returns the engine's name for its events of a type; "" if the type is not an event of the engine.
func (s *System) eventName(goType reflect.Type) string {
	switch goType {
	case reflect.TypeFor[ClusterEvent]():
		return "cluster"
	case reflect.TypeFor[MemberEvent]():
		return "members"
	case reflect.TypeFor[RemotingEvent]():
		return "remoting"
	}
	for number, known := range received {
		if known == goType {
			return s.typeName(number)
		}
	}
	return ""
}

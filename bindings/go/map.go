package motet

import "reflect"

// wrappedEntry is an encoded Entry. That of a key without a value has only the key.
type wrappedEntry struct {
	Key     string `msgpack:"key"`
	Type    string `msgpack:"type,nullable"`
	Payload []byte `msgpack:"payload,nullable"`
}

func (s *System) decodeEntry(data []byte) (Entry, error) {
	var wrapped wrappedEntry
	if err := s.decodePayload(data, reflect.ValueOf(&wrapped)); err != nil {
		return Entry{}, err
	}
	return s.unwrapEntry(wrapped)
}

func (s *System) decodeEntries(data []byte) (Entries, error) {
	var wrapped struct {
		Entries []wrappedEntry `msgpack:"entries"`
	}
	err := s.decodePayload(data, reflect.ValueOf(&wrapped))
	all := Entries{}
	for i := 0; i < len(wrapped.Entries) && err == nil; i++ {
		var entry Entry
		entry, err = s.unwrapEntry(wrapped.Entries[i])
		all.Entries = append(all.Entries, entry)
	}
	return all, err
}

func (s *System) unwrapEntry(wrapped wrappedEntry) (Entry, error) {
	entry := Entry{Key: wrapped.Key}
	if wrapped.Type == "" {
		return entry, nil
	}
	number, err := s.typeNumber(wrapped.Type)
	if err != nil {
		return entry, err
	}
	// A newer program can write a value that does not fit. It must not hide the other entries.
	if entry.Value, err = s.decode(number, noSender{}, wrapped.Payload); err != nil {
		if entry.Value, err = s.decodeUntyped(number, wrapped.Payload); err != nil {
			entry.Value = Message{Type: wrapped.Type, Value: wrapped.Payload}
		}
	}
	return entry, nil
}

package motet

import (
	"maps"
	"strings"

	"motet.dev/motet/routing"
)

// Pool describes a pool: a router that creates its routees and supervises them. routee describes them, and size is
// their number or a resizer. If routee is a router, a singleton or partitions, Spawn returns ErrBadValue.
//
//	motet.Pool(motet.Func(work), routing.RoundRobin{}, routing.Instances(5))
func Pool(routee Props, logic routing.Logic, size routing.Size) Props {
	for _, key := range []string{"router", "singleton", "partitions"} {
		if routee.defaults[key] != "" || routee.Settings[key] != "" {
			routee.invalid = &Error{Code: CodeBadValue, Message: `the routee of a pool must be a plain actor, but these props have the property "` +
				key + `"; for more routees, raise the size of one pool; to run a pool as a singleton or in partitions, put the pool inside`}
		}
	}
	return routee.with(map[string]string{"router": logic.Name() + "-pool"}, logic.Settings(), size.Settings())
}

// Group describes a group: a router that sends to existing actors on any node.
//
//	motet.Group(routing.Random{}, "/user/a", "motet.tcp://Other@host:2551/user/b")
func Group(logic routing.Logic, paths ...string) Props {
	settings := map[string]string{"router": logic.Name() + "-group", "router.paths": strings.Join(paths, ",")}
	return Props{defaults: merged(settings, logic.Settings()), Settings: map[string]string{}}
}

// merged returns all settings in a new map. Later ones override earlier ones.
func merged(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, settings := range layers {
		maps.Copy(all, settings)
	}
	return all
}

// wrap adds the fields that represent a message to those of the message around it.
func (s *System) wrap(message any, fields map[string]any) (map[string]any, error) {
	number, data, err := s.encode(message)
	if err != nil {
		return nil, err
	}
	defer data.free()
	fields["type"], fields["payload"] = s.typeName(number), append([]byte{}, data.Bytes()...)
	return fields, nil
}

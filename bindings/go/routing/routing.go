// Package routing has logics, which choose the routee for a message, and sizes of pools. Use them with motet.Pool
// and motet.Group.
//
// Fields with the zero value have their defaults. Fields that can be set to zero are pointers, such as new(0).
// docs/routers.md describes all properties. Set others by their keys in motet.Props.Settings.
package routing

import "strconv"

// Logic chooses the routee for a message.
type Logic interface {
	// Name is the value of the property "router", without "-pool" or "-group".
	Name() string
	// Settings returns the properties of this logic, without "router".
	Settings() map[string]string
}

// Size is the number of routees of a pool: Instances, or the resizer Pressure.
type Size interface {
	// Settings returns the properties that describe it.
	Settings() map[string]string
}

// plain is a logic without properties.
type plain struct{}

// Settings returns no properties.
func (plain) Settings() map[string]string { return nil }

// Instances is a fixed number of routees.
type Instances int

// Settings returns the properties that describe it.
func (i Instances) Settings() map[string]string {
	return map[string]string{"router.instances": strconv.Itoa(int(i))}
}

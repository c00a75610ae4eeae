package motet

// Ptr returns a pointer to a value, for options that can be set to zero: SupervisionOptions{MaxRetries: motet.Ptr(0)}.
func Ptr[T any](value T) *T { return &value }

// with returns a copy with more properties.
func (props Props) with(properties ...map[string]string) Props {
	props.defaults = merged(props.defaults, merged(properties...))
	props.Settings = merged(props.Settings)
	return props
}

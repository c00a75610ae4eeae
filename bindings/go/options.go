package motet

import "reflect"

// Ptr returns new(value). Options that can be set to zero are pointers: SupervisionOptions{MaxRetries: new(0)}.
//
//go:fix inline
func Ptr[T any](value T) *T { return new(value) }

// sumOf adds up structs of options. Lists are joined with each item once, and any other field has the last value that is not zero.
func sumOf[Options any](all []Options) Options {
	switch len(all) {
	case 0:
		return *new(Options)
	case 1:
		return all[0]
	}
	sum := reflect.New(reflect.TypeFor[Options]()).Elem()
	for _, each := range all {
		for i, options := 0, reflect.ValueOf(each); i < sum.NumField(); i++ {
			if field := options.Field(i); field.Kind() == reflect.Slice {
				sum.Field(i).Set(joined(sum.Field(i), field))
			} else if !field.IsZero() {
				sum.Field(i).Set(field)
			}
		}
	}
	return sum.Interface().(Options)
}

// joined appends the items that a list lacks.
func joined(list, items reflect.Value) reflect.Value {
	for i := range items.Len() {
		isNew := true
		for j := 0; isNew && j < list.Len(); j++ {
			isNew = !reflect.DeepEqual(list.Index(j).Interface(), items.Index(i).Interface())
		}
		if isNew {
			list = reflect.Append(list, items.Index(i))
		}
	}
	return list
}

// with returns a copy with more properties.
func (props Props) with(properties ...map[string]string) Props {
	props.defaults = merged(props.defaults, merged(properties...))
	props.Settings = merged(props.Settings)
	return props
}

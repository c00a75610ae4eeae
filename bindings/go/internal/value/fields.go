package value

import (
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// record describes a struct.
type record struct {
	fields []field
	// byName has the names of the fields as they are, and their folded present and former names.
	byName map[string]fieldName
	// partial is true if a copy of the struct could have more than its fields in a message.
	partial bool
	// embedded has the index of each embedded pointer, before those inside it.
	embedded [][]int
	// hidden are the members with data that are left out without Motet's own tag. A state or a row would lose them.
	hidden []reflect.StructField
	// collections are the fields with rows, which only a state can have. Each has the name from its tag, and its whole index.
	collections []reflect.StructField
}

type fieldName struct {
	index  int
	former bool
}

// field is a field of a struct that is sent.
type field struct {
	*Form
	name string
	was  []string
	key  []byte // the name, encoded
	// index has more than one part for a field of an embedded struct. offset is valid if no pointer is embedded.
	index  []int
	offset uintptr
	// preset is the default, encoded; nil if there is none. presetJSON is "" if JSON cannot show it.
	preset     []byte
	presetJSON string
	// stored is true for a field of a State, whose default is its initial value.
	stored bool
}

// fold appends a name in the spelling in which names are compared.
func fold[Text string | []byte](to []byte, name Text) []byte {
	for i := 0; i < len(name); i++ {
		if c := name[i]; c >= 'A' && c <= 'Z' {
			to = append(to, c+'a'-'A')
		} else if c != '_' && c != '-' {
			to = append(to, c)
		}
	}
	return to
}

// Fold returns a name in the spelling in which names are compared.
func Fold(name string) string { return string(fold(nil, name)) }

// lookUp finds a name as it is, or else folded.
func lookUp[T any](byName map[string]T, name []byte) (T, bool) {
	found, ok := byName[string(name)]
	if !ok {
		var buffer [64]byte
		found, ok = byName[string(fold(buffer[:0], name))]
	}
	return found, ok
}

// tags is what the tags msgpack and json say about a field.
type tags struct {
	name                    string
	skipped, flat, nullable bool
}

// tagsOf ignores the options of a json tag, because they are for the package encoding/json.
func tagsOf(member reflect.StructField) (tags, error) {
	tag, own := member.Tag.Lookup("msgpack")
	name, options, _ := strings.Cut(tag, ",")
	if other := member.Tag.Get("json"); name == "" && other != "-" {
		name, _, _ = strings.Cut(other, ",")
	} else if !own {
		tag = other
	}
	found := tags{name: name, skipped: tag == "-", flat: member.Anonymous && name == ""}
	for option := range strings.SplitSeq(options, ",") {
		switch option {
		case "", "omitempty": // Beside a new field, one that is left out would look misspelled.
		case "nullable":
			found.nullable = true
		case "inline", "noinline":
			found.flat = option == "inline"
		default:
			return found, refuse("the option %q of its msgpack tag is not known, only omitempty, nullable, inline and noinline", option)
		}
	}
	if name == "" {
		found.name = member.Name
	}
	return found, nil
}

func (b *builder) record(goType reflect.Type) (*record, error) {
	made := &record{byName: map[string]fieldName{}}
	if err := b.addFields(made, goType, nil, 0); err != nil {
		return nil, err
	}
	if made.collections != nil || isMarked(goType, "rows") {
		return nil, refuse("%s has rows, which are not sent or nested: make them a field of the entity itself, or use a slice", goType)
	}
	for i := 0; len(made.fields) == 0 && i < goType.NumField(); i++ {
		if tags, _ := tagsOf(goType.Field(i)); !tags.skipped && goType.Field(i).Type.Size() > 0 {
			return nil, refuse("%s has no exported field, so nothing of it could be sent: export one, or %s", goType, leaveOut)
		}
	}
	return made, nil
}

// addFields adds the fields of a struct. A struct that is embedded without a name in its tag gives its fields to the outer one.
func (b *builder) addFields(to *record, goType reflect.Type, path []int, offset uintptr) error {
	if len(path) > MaxDepth {
		return refuse("%s is embedded in itself: give the field a name", goType)
	}
	for i := range goType.NumField() {
		member, index := goType.Field(i), append(slices.Clip(path), i)
		tags, err := tagsOf(member)
		if err != nil {
			return within("."+member.Name, err)
		}
		inner := member.Type
		if inner.Kind() == reflect.Pointer && inner != host.Ref {
			inner = inner.Elem()
		}
		switch flat := tags.flat && classOf(inner) == classRecord; {
		case tags.skipped || !flat && !member.IsExported():
			to.partial = to.partial || member.Type.Size() > 0
			if member.Tag.Get("msgpack") != "-" && member.Name != "_" && holdsData(member.Type, map[reflect.Type]bool{}) {
				to.hidden = append(to.hidden, member)
			}
		case isMarked(member.Type, "rows"):
			to.collections = append(to.collections, reflect.StructField{Name: tags.name, Type: member.Type, Index: index})
		case flat && inner != member.Type && !member.IsExported():
			err = refuse("the embedded %s cannot be set: export its type, embed it as a value, or %s", member.Type, leaveOut)
		case flat:
			if inner != member.Type {
				to.partial, to.embedded = true, append(to.embedded, index)
			}
			err = b.addFields(to, inner, index, offset+member.Offset)
		default:
			made := field{name: tags.name, key: appendText(nil, tags.name), index: index, offset: offset + member.Offset}
			if err = b.addField(to, made, member, tags); err != nil {
				err = within("."+member.Name, err)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *builder) addField(to *record, made field, member reflect.StructField, tags tags) (err error) {
	if made.Form, err = b.of(member.Type); err != nil {
		return err
	}
	if rank, ok := member.Tag.Lookup("rank"); ok {
		if made.Form, err = made.withRank(rank); err != nil {
			return err
		}
	}
	if tags.nullable && !made.isOptional() {
		made.Form = variant(Form{goType: member.Type, class: classNullable, item: made.Form})
	}
	if was := member.Tag.Get("was"); was != "" {
		made.was = strings.Split(strings.ReplaceAll(was, " ", ""), ",")
	}
	index := len(to.fields)
	to.fields = append(to.fields, made)
	for i, name := range append([]string{made.name}, made.was...) {
		folded := string(fold(nil, name))
		if other, taken := to.byName[folded]; taken {
			return refuse("the name %q is that of the field %q, since case, '_' and '-' do not count: choose another one",
				name, to.fields[other.index].name)
		}
		to.byName[folded] = fieldName{index, i > 0}
	}
	to.byName[made.name] = fieldName{index: index}
	if text, ok := member.Tag.Lookup("default"); ok {
		if err := to.fields[index].setDefault(text); err != nil {
			return refuse("its default %q is not JSON: %v", text, err)
		}
	}
	b.checks = append(b.checks, func() error {
		if err := to.fields[index].checkDefault(); err != nil {
			return within("."+member.Name, err)
		}
		return nil
	})
	return nil
}

func (t *Form) withRank(text string) (*Form, error) {
	changed := *t
	rank, err := strconv.Atoi(text)
	switch {
	case err != nil || rank < 0 || rank > maxRank:
		return nil, refuse("a rank from 0 to %d is expected in its tag, not %q", maxRank, text)
	case t.class == classArray:
		changed.rank = rank
	case t.item != nil:
		changed.item, err = t.item.withRank(text)
	default:
		err = refuse("only a motet.Array has a rank, and a %s is not one: remove the tag", t.goType)
	}
	if err != nil {
		return nil, err
	}
	return variant(changed), nil
}

// setDefault reads the tag default. It is JSON, but text needs no quotes.
func (f *field) setDefault(text string) (err error) {
	inner := f.Form
	for inner.isOptional() && inner.item != nil {
		inner = inner.item
	}
	isText := inner.class == classText || inner.class == classEnum && inner.enum.byName != nil ||
		inner.class == classSelf && methodsOf(inner.goType).schema == "text"
	switch {
	case f.isOptional() && text == "null":
	case inner.class == classBytes:
		f.preset = append(appendLength(nil, bin8, len(text)), text...)
		return nil
	case isText && !strings.HasPrefix(text, `"`):
		quoted, _ := json.Marshal(text)
		text = string(quoted)
	}
	f.presetJSON = text
	f.preset, err = host.FromJSON(text)
	return err
}

// checkDefault needs the finished type of the field.
func (f *field) checkDefault() error {
	value := reflect.New(f.goType).Elem()
	if f.preset != nil {
		if err := (&reader{data: f.preset, refs: noRefs{}}).read(f.Form, value, 0); err != nil {
			return refuse("its default does not fit: %v", err)
		}
	}
	return nil
}

func (f *field) isRequired() bool { return f.preset == nil && !f.isOptional() }

// find gives the field of a struct. An embedded pointer that is nil is filled when the field is to be written; else the result
// is not valid.
func (f *field) find(of reflect.Value, fill bool) reflect.Value {
	if len(f.index) == 1 {
		return of.Field(f.index[0])
	}
	for i, index := range f.index {
		if i > 0 && of.Kind() == reflect.Pointer {
			if of.IsNil() {
				if !fill {
					return reflect.Value{}
				}
				of.Set(reflect.New(of.Type().Elem()))
			}
			of = of.Elem()
		}
		of = of.Field(index)
	}
	return of
}

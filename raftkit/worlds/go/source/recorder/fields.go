package recorder

import (
	"reflect"
	"runtime"
	"slices"
	"strings"
	"unsafe"
)

const (
	deepest     = 4  // fields in a path
	longestList = 32 // of numbers or flags; a longer one is not by peer
)

// The shapes of fields.
const (
	skipped = iota
	isScalar
	isDuration
	isMoment
	isStruct
	isTable   // a short slice, array or map, of scalars or of structs with scalars
	isEntries // the same, of any length, whose elements have a term
)

// A part is a server's struct or a field in it, with the value that was last recorded for it.
type part struct {
	path        string
	position    int            // in its struct; -1 for the element of a table itself
	outer       []reflect.Type // the structs that it is in
	enumeration int
	typ         reflect.Type // after pointers and interfaces; what follows depends on it
	shape       int
	parts       []part // of a struct; or the columns of a table
	term, index int    // the positions of these fields in an entry; -1 if there is none
	key, item   reflect.Value

	isKnown bool
	scalar  value
	cells   []cell
	terms   []int64
	first   value

	timeKind, ns int64
}

type cell struct {
	key   int64
	value value
}

// Scratch memory, so that a look allocates nothing.
var (
	cells    []cell
	terms    []int64
	iterator reflect.MapIter
)

// look records the fields that have changed. The statement under way has changed them.
func (t *Thread) look() {
	if t.server.object.IsValid() && WatchesService() {
		t.lookAtData()
	} else if t.server.object.IsValid() {
		t.server.fields.look(t, t.server.object)
	}
}

func (f *part) look(t *Thread, v reflect.Value) {
	if v.Kind() == reflect.Ptr && (v.Type() == timerType || v.Type() == tickerType) {
		f.lookAtTimer(t, v)
		return
	}
	isInterface := v.Kind() == reflect.Interface
	if v.IsValid() && v.Type() != f.typ { // most fields are no pointers, and so have the type that was learned
		if v = content(v); v.IsValid() && v.Type() != f.typ {
			f.learn(v.Type())
		}
	}
	switch {
	case f.shape == isStruct:
		if isInterface && v.IsValid() { // a lab may have a type for each role
			f.noteScalar(t, value{kind: reflect.String, text: f.typ.Name()})
		}
		for i := range f.parts {
			f.parts[i].look(t, fieldOf(v, f.parts[i].position))
		}
	case f.shape == isEntries:
		f.lookAtEntries(t, v)
	case f.shape == isTable:
		for i := range f.parts {
			f.lookAtColumn(t, &f.parts[i], v)
		}
	case f.shape == isScalar:
		f.noteScalar(t, scalar(v, f.enumeration))
	case f.shape == isDuration && v.IsValid():
		f.noteTime(t, duration, v.Int())
	case f.shape == isMoment && v.IsValid():
		f.lookAtMoment(t, v)
	}
}

func (f *part) noteScalar(t *Thread, now value) {
	if !f.isKnown || now != f.scalar {
		f.isKnown, f.scalar = true, now
		p := f.changed(t, changedTag, 3)
		p.value(now)
		p.stack(t)
	}
}

func (f *part) changed(t *Thread, tag int64, fields int) *packer {
	p := t.server.begin(t.id, tag, fields)
	p.text(f.path)
	return p
}

func fieldOf(v reflect.Value, position int) reflect.Value {
	if !v.IsValid() || position < 0 {
		return v
	}
	return v.Field(position)
}

// content returns what a pointer, an interface or a type of sync/atomic holds; it is invalid for nil.
func content(v reflect.Value) reflect.Value {
	for step := 0; step < deepest; step++ { // a pointer may point to itself
		if kind := v.Kind(); kind == reflect.Ptr || kind == reflect.Interface {
			v = v.Elem()
		} else if kind != reflect.Struct || v.Type().PkgPath() != "sync/atomic" {
			break
		} else if inner := v.Field(v.NumField() - 1); v.Type().Name() == "Bool" {
			return reflect.ValueOf(inner.Uint() != 0)
		} else if inner.Kind() != reflect.UnsafePointer {
			v = inner
		} else if inner.IsNil() {
			return reflect.Value{}
		} else { // the first field of a Pointer[T] is a [0]*T
			v = at(v.Field(0).Type().Elem().Elem(), inner.UnsafePointer())
		}
	}
	return v
}

// -- Shapes --

func pointedTo(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Ptr {
		return t.Elem()
	}
	return t
}

func isInteger(t reflect.Type) bool {
	return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64 && t.PkgPath() != "time"
}

// isOwn tells whether a struct is the lab's, and not one of Go's library, the persister, or an adapter's storage.
func isOwn(t reflect.Type) bool {
	path := t.PkgPath()
	if strings.HasSuffix(path, "/raftkit_adapter") {
		return false
	}
	return t.Kind() == reflect.Struct && t.Name() != "Persister" && (path == "" || strings.HasPrefix(path, tables.ModulePrefix))
}

func (f *part) learn(t reflect.Type) {
	f.typ, f.shape, f.parts = t, skipped, nil
	switch kind := t.Kind(); {
	case kind == reflect.Bool || kind == reflect.String || kind == reflect.Float32 || kind == reflect.Float64 || isInteger(t):
		f.shape = isScalar
	case t == durationType:
		f.shape = isDuration
	case t == momentType:
		f.shape = isMoment
	case isOwn(t) && len(f.outer) < deepest && !slices.Contains(f.outer, t):
		f.shape, f.parts = isStruct, f.partsOf(t, f.path)
	case kind == reflect.Map && isInteger(t.Key()):
		f.key, f.item = variable(t.Key()), variable(t.Elem())
		f.learnElements(pointedTo(t.Elem()))
	case (kind == reflect.Slice || kind == reflect.Array) && t.Elem().Kind() != reflect.Uint8:
		f.learnElements(pointedTo(t.Elem()))
	}
}

func (f *part) learnElements(t reflect.Type) {
	f.shape, f.parts = isTable, []part{{path: f.path, position: -1}}
	if isOwn(t) && t.NumField() > 0 {
		f.parts = f.partsOf(t, f.path+"[]")
		f.index = max(findInteger(t, "idx"), findInteger(t, "index"))
		if f.term = findTerm(t, f.index); f.term >= 0 {
			f.shape = isEntries
		}
	}
}

func (f *part) partsOf(t reflect.Type, path string) (parts []part) {
	outer := append(slices.Clone(f.outer), t)
	for i := 0; i < t.NumField(); i++ {
		member := t.Field(i)
		added := part{path: strings.TrimPrefix(path+"."+member.Name, "."), position: i, outer: outer}
		added.enumeration = enumerationOf(t, member)
		if inner := pointedTo(member.Type); isInteger(inner) {
			added.learn(inner) // so that a nil pointer is recorded, too
		}
		if kind := member.Type.Kind(); kind != reflect.Chan && kind != reflect.Func && member.Name != "_" {
			parts = append(parts, added)
		}
	}
	return parts
}

func enumerationOf(owner reflect.Type, member reflect.StructField) int {
	for _, each := range tables.EnumeratedFields {
		if each.Owner == owner.Name() && each.Name == member.Name && (each.Owner == "" || each.Package == owner.PkgPath()) {
			return each.Enumeration
		}
	}
	return 0
}

// findTerm returns the position of an entry's term, or -1. Beside a command and an index, the only integer is the term,
// whatever its name.
func findTerm(t reflect.Type, index int) int {
	named, integers, hasCommand := findInteger(t, "term"), []int{}, false
	for i := 0; i < t.NumField(); i++ {
		each := t.Field(i).Type
		hasCommand = hasCommand || each.Kind() == reflect.Interface && each.NumMethod() == 0
		if isInteger(each) && i != index {
			integers = append(integers, i)
		}
	}
	if named < 0 && hasCommand && len(integers) == 1 {
		return integers[0]
	}
	return named
}

// findInteger returns the position of the integer field with the shortest name that has this word; -1 if there is none.
func findInteger(t reflect.Type, word string) int {
	found := -1
	for i := 0; i < t.NumField(); i++ {
		if each := t.Field(i); isInteger(each.Type) && strings.Contains(strings.ToLower(each.Name), word) {
			if found < 0 || len(each.Name) < len(t.Field(found).Name) {
				found = i
			}
		}
	}
	return found
}

// -- Lists and maps --

// each visits the elements of a slice, an array or a map, other than nil. Those of a map come in any order.
func (f *part) each(v reflect.Value, visit func(key int64, element reflect.Value)) {
	if v.Kind() != reflect.Map {
		for i := 0; v.IsValid() && i < v.Len(); i++ {
			if element := content(v.Index(i)); element.IsValid() {
				visit(int64(i), element)
			}
		}
		return
	}
	mapVariable = v.UnsafePointer()
	runtime.RaftkitKeepChance(func() {
		for iterator.Reset(at(f.typ, unsafe.Pointer(&mapVariable))); iterator.Next(); {
			f.key.SetIterKey(&iterator)
			f.item.SetIterValue(&iterator)
			if element := content(f.item); element.IsValid() {
				visit(scalar(f.key, 0).number, element)
			}
		}
	})
}

// The map that is being read. Package reflect copies elements only from a map that is no unexported field.
var mapVariable unsafe.Pointer

func byKey(a cell, b cell) int { return int(a.key - b.key) }

func (f *part) lookAtColumn(t *Thread, column *part, v reflect.Value) {
	if v.IsValid() && v.Len() > longestList {
		return
	}
	cells = cells[:0]
	f.each(v, func(key int64, element reflect.Value) {
		inner := content(fieldOf(element, column.position))
		if inner.Kind() == reflect.Struct && inner.NumField() == 0 {
			cells = append(cells, cell{key, flag(true)}) // the member of a set
		} else if inner.Kind() == reflect.Bool || inner.IsValid() && isInteger(inner.Type()) {
			cells = append(cells, cell{key, scalar(inner, 0)})
		}
	})
	slices.SortFunc(cells, byKey)
	if slices.Equal(cells, column.cells) {
		return
	}
	column.cells = append(column.cells[:0], cells...)
	p := column.changed(t, changedTag, 3)
	p.table(len(cells))
	for _, each := range cells {
		p.integer(each.key)
		p.value(each.value)
	}
	p.stack(t)
}

func (f *part) lookAtEntries(t *Thread, v reflect.Value) {
	first := f.readEntries(v)
	hasSameFirst := first == f.first // this takes longer than comparing two terms
	kept := 0
	for hasSameFirst && kept < min(len(terms), len(f.terms)) && terms[kept] == f.terms[kept] {
		kept++
	}
	if f.isKnown && hasSameFirst && kept == len(terms) && kept == len(f.terms) {
		return
	}
	if f.path == "msgs" && len(terms) > len(f.terms) {
		t.post(len(f.terms) == 0)
	}
	f.isKnown, f.first, f.terms = true, first, append(f.terms[:kept], terms[kept:]...)
	p := f.changed(t, entriesChangedTag, 5)
	p.integer(int64(kept))
	p.array(len(terms) - kept)
	for _, term := range terms[kept:] {
		p.integer(term)
	}
	p.value(first)
	p.stack(t)
}

// post notes that the statement under way has added a message to the outbox.
func (t *Thread) post(isFirst bool) {
	if stack := t.stack(nil); isFirst {
		t.server.posted = send{thread: t.id, stack: stack}
	} else if !slices.Equal(stack, t.server.posted.stack) {
		t.server.posted.stack = nil
	}
}

// readEntries sets terms, and returns the index of the first entry. In a map, the keys are the indexes.
func (f *part) readEntries(v reflect.Value) (first value) {
	terms, cells = terms[:0], cells[:0]
	if v.Kind() == reflect.Map {
		f.each(v, func(key int64, entry reflect.Value) { cells = append(cells, cell{key, scalar(entry.Field(f.term), 0)}) })
		slices.SortFunc(cells, byKey)
		for _, each := range cells {
			terms, first = append(terms, each.value.number), integer(cells[0].key, 0)
		}
		return first
	}
	if !v.IsValid() || v.Len() == 0 {
		return first
	}
	head := content(v.Index(0))
	if head.IsValid() && f.index >= 0 {
		first = scalar(head.Field(f.index), 0)
	}
	// A long log is read after many statements. So the usual one is read directly, which is ten times as fast.
	if entry := v.Index(0); v.Kind() == reflect.Slice && entry.Kind() == reflect.Struct && entry.Field(f.term).Type().Size() == 8 {
		term, stride := unsafe.Add(v.UnsafePointer(), entry.Field(f.term).UnsafeAddr()-entry.UnsafeAddr()), int(entry.Type().Size())
		all := slices.Grow(terms, v.Len())[:v.Len()]
		for i := range all {
			all[i] = *(*int64)(unsafe.Add(term, i*stride))
		}
		terms = all
		return first
	}
	f.each(v, func(_ int64, entry reflect.Value) { terms = append(terms, scalar(entry.Field(f.term), 0).number) })
	return first
}

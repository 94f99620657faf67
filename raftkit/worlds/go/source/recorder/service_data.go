package recorder

// The data of a service is a tree of structs, slices and maps. Each value in it has a path, such as shards[3].State.
// raftkit/worlds/python/recorder/_service.py gives the same texts for Python.

import (
	"cmp"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unsafe"
)

const (
	deepestData  = 8           // steps in a path
	mostElements = 256         // of a larger slice or map, only the size is recorded
	mostVisits   = 100_000_000 // of nodes in one run, which take a few seconds
	shownTail    = 24          // bytes of a long string; an Append changes its end
	longestKey   = 60
)

// A node is a value in the tree, as it was at the last look.
type node struct {
	path        string
	key         value // its position in its struct or slice, or its key
	enumeration int
	parent      *node
	children    []*node // in the order of their keys

	address, table unsafe.Pointer // of its variable, and of its map; reads are known by these
	declared, typ  reflect.Type   // before and after pointers and interfaces
	isDirect       bool           // the two are the same, so its type cannot change
	isData         bool
	keys, items    reflect.Value // variables for reading its map

	isShown        bool
	last           value
	seenAt, readBy int
}

var visits int

func (t *Thread) lookAtData() {
	if t.server.data == nil {
		t.server.data = &node{}
	}
	runtime.RaftkitKeepChance(func() { t.server.data.look(t, t.server.object, 0) })
	isFull = isFull || visits > mostVisits
}

func (n *node) look(t *Thread, v reflect.Value, depth int) {
	visits++
	if n.address = nil; v.CanAddr() {
		n.address = unsafe.Pointer(v.UnsafeAddr())
	}
	if !n.isDirect {
		n.declared = v.Type()
		if v = content(v); !v.IsValid() {
			n.keep(t, 0)
			n.typ, n.table = nil, nil
			n.showWords(t, "nil")
			return
		}
		if v.Type() != n.typ {
			n.learn(t, v.Type(), depth)
		}
		n.isDirect = n.typ == n.declared
	}
	switch kind := v.Kind(); {
	case !n.isData:
	case kind == reflect.Struct:
		for _, child := range n.children {
			child.look(t, v.Field(int(child.key.number)), depth+1)
		}
	case kind == reflect.Map:
		n.lookAtMap(t, v, depth)
	case kind == reflect.Slice || kind == reflect.Array:
		n.lookAtList(t, v, depth)
	default:
		if now := scalar(v, n.enumeration); n.becomes(now) {
			if kind == reflect.String {
				now.text = quotedTail(now.text)
			}
			n.show(t, now)
		}
	}
}

// isData tells whether values of a type are recorded. A clerk and the tester lead to the whole network.
func isData(t reflect.Type, depth int) bool {
	if depth > deepestData {
		return false
	}
	switch t.Kind() {
	case reflect.Ptr, reflect.Slice, reflect.Array:
		return isData(t.Elem(), depth+1)
	case reflect.Map:
		return t.Key().Kind() != reflect.Ptr && isData(t.Key(), depth+1) && isData(t.Elem(), depth+1)
	case reflect.Struct, reflect.Interface:
		isOwn := t.PkgPath() == "" || t.PkgPath() == "sync/atomic" || slices.Contains(tables.Packages, t.PkgPath())
		return isOwn && t.Name() != "Clerk" && t.Name() != "Test"
	}
	return t.Kind() <= reflect.Float64 || t.Kind() == reflect.String
}

func (n *node) learn(t *Thread, typ reflect.Type, depth int) {
	n.keep(t, 0)
	n.typ, n.table, n.isData, n.last = typ, nil, isData(typ, depth), value{}
	isStruct := typ.Kind() == reflect.Struct
	for outer := n.parent; isStruct && outer != nil; outer = outer.parent {
		n.isData = n.isData && outer.typ != typ // kv.rsm.sm is kv again
	}
	if n.isShown && (isStruct || !n.isData) || isStruct && typ.NumField() == 0 {
		n.showWords(t, "present")
	}
	if n.isData && typ.Kind() == reflect.Map {
		n.keys, n.items = variable(typ.Key()), variable(typ.Elem())
	}
	for i := 0; n.isData && isStruct && i < typ.NumField(); i++ {
		if member := typ.Field(i); isData(member.Type, depth+1) && member.Name != "_" {
			n.children = append(n.children, &node{
				path: strings.TrimPrefix(n.path+"."+member.Name, "."), key: integer(int64(i), 0),
				enumeration: enumerationOf(typ, member), parent: n,
			})
		}
	}
}

func (n *node) lookAtList(t *Thread, v reflect.Value, depth int) {
	length, noun := v.Len(), "element"
	if v.Type().Elem() == reflect.TypeOf(byte(0)) {
		length, noun = 0, "byte"
	} else if length > mostElements {
		length = 0
		n.abandon(t)
	}
	n.keep(t, length)
	for i := 0; i < length; i++ {
		if i == len(n.children) {
			n.children = append(n.children, n.element(integer(int64(i), 0)))
		}
		n.children[i].look(t, v.Index(i), depth+1)
	}
	if (v.Kind() == reflect.Slice || n.isShown) && n.becomes(integer(int64(v.Len()), 0)) {
		n.show(t, words(sizeText(v.Len(), noun)))
	}
}

func (n *node) lookAtMap(t *Thread, v reflect.Value, depth int) {
	if v.Len() > mostElements {
		n.abandon(t)
		n.showWords(t, sizeText(v.Len(), "key"))
		return
	}
	began, hasChanged := visits, n.table != v.UnsafePointer() || v.IsNil()
	if hasChanged && v.Len() == 0 && !v.IsNil() {
		n.last = value{} // an empty map in the place of an empty one: that is how a snapshot without it shows
	}
	n.table = v.UnsafePointer()
	var each reflect.MapIter
	for each.Reset(at(n.typ, unsafe.Pointer(&n.table))); each.Next(); {
		n.keys.SetIterKey(&each)
		n.items.SetIterValue(&each)
		key := keyOf(n.keys)
		position, isThere := n.position(key)
		if !isThere {
			n.children, hasChanged = slices.Insert(n.children, position, n.element(key)), true
		}
		n.children[position].seenAt = began
		n.children[position].look(t, n.items, depth+1)
	}
	n.children = slices.DeleteFunc(n.children, func(child *node) bool {
		if child.seenAt != began {
			child.end(t, "absent")
			hasChanged = true
		}
		return child.seenAt != began
	})
	if hasChanged {
		n.showWords(t, n.keysText())
	}
}

func (n *node) element(key value) *node {
	return &node{path: n.pathOf(key), key: key, enumeration: n.enumeration, parent: n}
}

// keep removes all children but the first ones.
func (n *node) keep(t *Thread, count int) {
	for ; len(n.children) > count; n.children = n.children[:len(n.children)-1] {
		n.children[len(n.children)-1].end(t, "absent")
	}
}

// abandon ends the histories of the elements, because there are too many.
func (n *node) abandon(t *Thread) {
	for _, child := range n.children {
		child.end(t, "not recorded")
	}
	n.children, n.table = nil, nil
}

func (n *node) end(t *Thread, why string) {
	for _, child := range n.children {
		child.end(t, why)
	}
	if n.isShown {
		n.show(t, words(why))
	}
}

func (n *node) becomes(now value) (isNew bool) {
	isNew, n.last = now != n.last, now
	return isNew
}

func (n *node) showWords(t *Thread, text string) {
	if n.becomes(words(text)) {
		n.show(t, n.last)
	}
}

func (n *node) show(t *Thread, now value) {
	n.isShown, stackBuffer = true, t.stack(stackBuffer[:0])
	t.writeChange(n.path, now, stackBuffer)
}

// find returns the first node that fits, or nil.
func (n *node) find(fits func(*node) bool) *node {
	if visits++; n == nil || fits(n) {
		return n
	}
	for _, child := range n.children {
		if found := child.find(fits); found != nil {
			return found
		}
	}
	return nil
}

func (n *node) position(key value) (int, bool) {
	return slices.BinarySearchFunc(n.children, key, func(child *node, key value) int {
		if child.key.number != key.number {
			return cmp.Compare(child.key.number, key.number)
		}
		return strings.Compare(child.key.text, key.text)
	})
}

// -- Texts --

func words(text string) value { return value{kind: reflect.String, text: text} }

// keyOf returns a scalar; or for a struct or an array, the text of its parts.
func keyOf(v reflect.Value) value {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	var parts []string
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		parts = append(parts, keyText(keyOf(v.Field(i))))
	}
	for i := 0; v.Kind() == reflect.Array && i < v.Len(); i++ {
		parts = append(parts, keyText(keyOf(v.Index(i))))
	}
	if parts == nil {
		return scalar(v, 0)
	}
	return value{kind: reflect.Struct, text: strings.Join(parts, " ")}
}

func keyText(key value) string {
	switch key.kind {
	case reflect.String:
		return `"` + printable(key.text, longestKey) + `"`
	case reflect.Struct:
		return printable(key.text, longestKey)
	}
	return strconv.FormatInt(key.number, 10)
}

func (n *node) pathOf(key value) string { return n.path + "[" + keyText(key) + "]" }

// keysText returns {1 2} for a map with few and short keys, and else its size.
func (n *node) keysText() string {
	if n.table == nil {
		return "nil"
	}
	text := ""
	for i := 0; i < len(n.children) && len(text) <= shownTail/2; i++ {
		text += " " + keyText(n.children[i].key)
	}
	if text == "" || len(text) > shownTail/2 {
		return sizeText(len(n.children), "key")
	}
	return "{" + text[1:] + "}"
}

func sizeText(size int, noun string) string {
	switch size {
	case 0:
		return "empty"
	case 1:
		return "1 " + noun
	}
	return strconv.Itoa(size) + " " + noun + "s"
}

func quotedTail(text string) string {
	if len(text) <= shownTail {
		return `"` + text + `"`
	}
	return `"…` + text[len(text)-shownTail:] + `" (` + strconv.Itoa(len(text)) + ")"
}

package driver

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"sort"
	"strings"
	"unicode/utf8"
)

const longestBytes = 4096 // of a snapshot or the like; nobody reads more

var deepest = 12

// A command that is neither a number nor a text is its MessagePack, in a string of this type.
var commandType reflect.Type

// A command travels as bytes through Rafts that take nothing else: this mark, a number of its own, and its MessagePack.
var inBytes []byte

const numberSize = 8

// view shows a value as the oracles read it: structs as maps of their fields, in order. A value may say itself what it
// shows.
func view(value interface{}) []byte {
	if own, ok := value.(interface{ RaftkitView() interface{} }); ok {
		value = own.RaftkitView()
	}
	p := packer{}
	p.view(reflect.ValueOf(value), 0)
	return p
}

func (p *packer) view(v reflect.Value, depth int) {
	if depth > deepest {
		p.text("…")
		return
	}
	switch v.Kind() {
	case reflect.Invalid:
		p.nothing()
	case reflect.Bool:
		p.flag(v.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		p.integer(v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		p.unsigned(v.Uint())
	case reflect.Float32, reflect.Float64:
		if math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0) {
			p.text(fmt.Sprint(v.Float()))
		} else {
			p.float(v.Float())
		}
	case reflect.String:
		if v.Type() == commandType {
			*p = append(*p, v.String()...)
		} else {
			p.text(printable(v.String()))
		}
	case reflect.Ptr, reflect.Interface:
		p.view(v.Elem(), depth+1)
	case reflect.Slice, reflect.Array:
		p.viewList(v, depth)
	case reflect.Map:
		p.viewMap(v, depth)
	case reflect.Struct:
		p.viewStruct(v, exportedFields(v.Type()), depth)
	default:
		p.text(v.Type().String())
	}
}

func (p *packer) viewList(v reflect.Value, depth int) {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		data := make([]byte, v.Len())
		reflect.Copy(reflect.ValueOf(data), v)
		if shown, ok := bytes.CutPrefix(data, inBytes); ok && inBytes != nil && len(shown) > numberSize {
			*p = append(*p, shown[numberSize:]...)
			return
		}
		mayBeJSON := len(data) > 0 && (data[0] == '{' || data[0] == '[') // the oracles read such a message
		if len(data) > longestBytes && !mayBeJSON {
			data = data[:longestBytes]
		}
		p.bytes(data)
		return
	}
	p.array(v.Len())
	if v.Len() > 1 && v.Type().Elem().Kind() == reflect.Struct && depth < deepest {
		fields := exportedFields(v.Type().Elem()) // this takes longer than showing a log entry does
		for i := 0; i < v.Len(); i++ {
			p.viewStruct(v.Index(i), fields, depth+1)
		}
		return
	}
	for i := 0; i < v.Len(); i++ {
		p.view(v.Index(i), depth+1)
	}
}

func (p *packer) viewMap(v reflect.Value, depth int) {
	keys := v.MapKeys()
	texts := make(map[string]reflect.Value, len(keys))
	names := []string{}
	for _, key := range keys {
		name := printable(fmt.Sprint(key))
		texts[name] = v.MapIndex(key)
	}
	for name := range texts {
		names = append(names, name)
	}
	sort.Strings(names)
	p.table(len(names))
	for _, name := range names {
		p.text(name)
		p.view(texts[name], depth+1)
	}
}

type exportedField struct {
	index int
	name  string
}

// exportedFields returns the fields that are shown: others do not travel either.
func exportedFields(t reflect.Type) []exportedField {
	fields := make([]exportedField, 0, t.NumField())
	for i := 0; i < t.NumField(); i++ {
		if field := t.Field(i); field.PkgPath == "" {
			fields = append(fields, exportedField{i, field.Name})
		}
	}
	return fields
}

func (p *packer) viewStruct(v reflect.Value, fields []exportedField, depth int) {
	p.table(len(fields))
	for _, field := range fields {
		p.text(field.name)
		p.view(v.Field(field.index), depth+1)
	}
}

func printable(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return strings.ToValidUTF8(text, "�")
}

// -- The fields of an ApplyMsg --

// commandIndex says whether a message has a command, and at which index. Until 2017, ApplyMsg had no CommandValid: every
// message was a command, unless it was marked as a snapshot.
func commandIndex(message reflect.Value) (index int64, isCommand bool) {
	if message.FieldByName("CommandValid").IsValid() {
		return numberOf(message, "CommandIndex"), flagOf(message, "CommandValid")
	}
	return numberOf(message, "Index"), !flagOf(message, "UseSnapshot") && !flagOf(message, "SnapshotValid")
}

// lackingField names a field that this message needs and does not have; mostly none. The functions below return a zero
// for such a field, which means nothing.
func lackingField(message reflect.Value) string {
	valid := message.FieldByName("CommandValid")
	_, isCommand := commandIndex(message)
	switch {
	case valid.Kind() != reflect.Bool && (valid.IsValid() || !hasNumberField(message, "Index")):
		return "CommandValid bool"
	case isCommand && valid.IsValid() && !hasNumberField(message, "CommandIndex"):
		return "CommandIndex int"
	case isCommand && !message.FieldByName("Command").IsValid():
		return "Command interface{}"
	case isCommand || !flagOf(message, "SnapshotValid"):
		return ""
	}
	if lacking := lackingForSnapshot(message); len(lacking) > 0 {
		return lacking[0]
	}
	return ""
}

// lackingForSnapshot names the fields that a message without a command needs and does not have.
func lackingForSnapshot(message reflect.Value) (lacking []string) {
	if valid := message.FieldByName("SnapshotValid"); valid.Kind() != reflect.Bool {
		lacking = append(lacking, "SnapshotValid bool")
	} else if !valid.Bool() {
		return nil
	}
	if !hasNumberField(message, "SnapshotIndex") {
		lacking = append(lacking, "SnapshotIndex int")
	}
	if !hasNumberField(message, "SnapshotTerm") {
		lacking = append(lacking, "SnapshotTerm int")
	}
	if !hasBytesField(message, "Snapshot") {
		lacking = append(lacking, "Snapshot []byte")
	}
	return lacking
}

func hasNumberField(message reflect.Value, name string) bool {
	v := message.FieldByName(name)
	return v.CanInt() || v.CanUint()
}

func hasBytesField(message reflect.Value, name string) bool {
	v := message.FieldByName(name)
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8
}

func fieldOf(message reflect.Value, name string) interface{} {
	if v := message.FieldByName(name); v.IsValid() && v.CanInterface() {
		return v.Interface()
	}
	return nil
}

func flagOf(message reflect.Value, name string) bool {
	v := message.FieldByName(name)
	return v.Kind() == reflect.Bool && v.Bool()
}

func numberOf(message reflect.Value, name string) int64 {
	v := message.FieldByName(name)
	if v.CanUint() {
		return int64(v.Uint())
	}
	if v.CanInt() {
		return v.Int()
	}
	return 0
}

func bytesOf(message reflect.Value, name string) []byte {
	if hasBytesField(message, name) {
		return message.FieldByName(name).Bytes()
	}
	return nil
}

// appliedIndex returns the index of an ApplyMsg's command or snapshot; 0 if it has neither.
func appliedIndex(message reflect.Value) (index int64, isSnapshot bool) {
	if index, isCommand := commandIndex(message); isCommand {
		return index, false
	} else if flagOf(message, "SnapshotValid") {
		return numberOf(message, "SnapshotIndex"), true
	}
	return 0, false
}

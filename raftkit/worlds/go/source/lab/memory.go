package RAFTKIT_PACKAGE

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"sort"
	"sync"
	"time"
	"unsafe"
)

// A memory turns what a library keeps in memory into bytes, and back. It has unexported fields, too: many libraries bring
// a storage for tests, which can then be saved as it is.
type memory struct {
	data       []byte
	image      []byte   // the first that is met; in the data there is only a sign of it
	imageIndex uint64   // up to where it replaces the log, if the library tells
	commands   [][]byte // of the service, in their order
	indexes    []uint64 // of their entries, if the library tells
	reads      bool     // from the data into the library
}

var location = reflect.TypeOf((*time.Location)(nil))

func (m *memory) pass(v reflect.Value) {
	kind := v.Kind()
	switch {
	case v.CanInt():
		if n := m.number(uint64(v.Int())); m.reads {
			v.SetInt(int64(n))
		}
	case v.CanUint():
		if n := m.number(v.Uint()); m.reads {
			v.SetUint(n)
		}
	case v.CanFloat():
		if n := m.number(math.Float64bits(v.Float())); m.reads {
			v.SetFloat(math.Float64frombits(n))
		}
	case kind == reflect.Bool:
		if is := m.flag(v.Bool()); m.reads {
			v.SetBool(is)
		}
	case kind == reflect.String:
		if text := m.text([]byte(v.String())); m.reads {
			v.SetString(string(text))
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		if data := m.bytes(v.Bytes()); m.reads {
			v.SetBytes(data)
		}
	case kind == reflect.Array:
		m.items(v)
	case kind == reflect.Struct:
		m.fields(v)
	case kind == reflect.Slice || kind == reflect.Map || kind == reflect.Ptr:
		if m.flag(!v.IsNil() && v.Type() != location && !isProtobufInfo(v.Type())) {
			m.target(v)
		} else if m.reads {
			v.SetZero()
		}
	case !m.reads && !v.IsZero():
		panic(fmt.Sprintf("raftkit cannot save a value of type %v: the adapter must save a struct without such a value", v.Type()))
	}
}

// later returns the commands after the image. A library may keep old entries, even such as the image has replaced.
func (m *memory) later() [][]byte {
	if len(m.indexes) != len(m.commands) {
		return m.commands
	}
	for i, index := range m.indexes {
		if index > m.imageIndex {
			return m.commands[i:]
		}
	}
	return nil
}

func (m *memory) number(n uint64) uint64 {
	if !m.reads {
		m.data = binary.AppendUvarint(m.data, n)
		return n
	}
	n, size := binary.Uvarint(m.data)
	m.data = m.data[size:]
	return n
}

func (m *memory) flag(is bool) bool {
	n := uint64(0)
	if is {
		n = 1
	}
	return m.number(n) == 1
}

func (m *memory) text(data []byte) []byte {
	size := m.number(uint64(len(data)))
	if m.reads {
		data, m.data = bytes.Clone(m.data[:size]), m.data[size:]
	} else {
		m.data = append(m.data, data...)
	}
	return data
}

func (m *memory) bytes(data []byte) []byte {
	const (
		none = iota
		theImage
		own
	)
	sign := uint64(own)
	if data == nil {
		sign = none
	} else if bytes.HasPrefix(data, imageStart) && (m.image == nil || bytes.Equal(m.image, data)) {
		sign, m.image = theImage, data
	} else if bytes.HasPrefix(data, []byte(RaftkitCommand)) {
		m.commands = append(m.commands, data)
	}
	switch m.number(sign) {
	case none:
		return nil
	case theImage:
		return m.image
	}
	return m.text(data)
}

// target passes what a slice, a map or a pointer leads to.
func (m *memory) target(v reflect.Value) {
	switch v.Kind() {
	case reflect.Slice:
		if size := int(m.number(uint64(v.Len()))); m.reads {
			v.Set(reflect.MakeSlice(v.Type(), size, size))
		}
		m.items(v)
	case reflect.Map:
		m.table(v)
	default:
		if m.reads && v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		m.pass(v.Elem())
	}
}

func (m *memory) items(v reflect.Value) {
	for i := 0; i < v.Len(); i++ {
		m.pass(v.Index(i))
	}
}

// fields passes all but locks, and holds them meanwhile.
func (m *memory) fields(v reflect.Value) {
	for i := 0; i < v.NumField(); i++ {
		if field := v.Field(i); isOfSync(field) && field.CanAddr() {
			if lock, ok := open(field).Addr().Interface().(sync.Locker); ok {
				lock.Lock()
				defer lock.Unlock()
			}
		}
	}
	hadImage, commands := m.image != nil, len(m.commands)
	for i := 0; i < v.NumField(); i++ {
		field := v.Field(i)
		if isOfSync(field) {
			continue
		}
		if m.reads {
			field = open(field)
		}
		m.pass(field)
	}
	if index, ok := indexIn(v); !ok {
		return
	} else if m.image != nil && !hadImage && m.imageIndex == 0 {
		m.imageIndex = index
	} else if len(m.commands) == commands+1 && len(m.indexes) == commands {
		m.indexes = append(m.indexes, index)
	}
}

// indexIn returns the index of an entry or of a snapshot, which may be in a struct with other facts about it.
func indexIn(v reflect.Value) (uint64, bool) {
	index, ok := ownIndex(v)
	for i := 0; i < v.NumField() && !ok; i++ {
		index, ok = ownIndex(reflect.Indirect(v.Field(i)))
	}
	return index, ok
}

func ownIndex(v reflect.Value) (uint64, bool) {
	if v.Kind() == reflect.Struct {
		if index := reflect.Indirect(v.FieldByName("Index")); index.CanUint() {
			return index.Uint(), true
		}
	}
	return 0, false
}

func isOfSync(v reflect.Value) bool { return v.Type().PkgPath() == "sync" }

// isProtobufInfo says whether a pointer leads to the description of a generated message's type. Protobuf sets it again.
func isProtobufInfo(t reflect.Type) bool {
	return t.Kind() == reflect.Ptr && t.Elem().PkgPath() == "google.golang.org/protobuf/internal/impl"
}

// open lets a field be written although its name is not exported.
func open(field reflect.Value) reflect.Value {
	if !field.CanAddr() {
		return field
	}
	return reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem()
}

func (m *memory) table(v reflect.Value) {
	keys := v.MapKeys()
	sort.Slice(keys, func(i, j int) bool {
		if keys[i].CanInt() {
			return keys[i].Int() < keys[j].Int()
		}
		if keys[i].CanUint() {
			return keys[i].Uint() < keys[j].Uint()
		}
		return fmt.Sprint(keys[i]) < fmt.Sprint(keys[j])
	})
	size := int(m.number(uint64(len(keys))))
	if m.reads {
		v.Set(reflect.MakeMap(v.Type()))
	}
	for i := 0; i < size; i++ {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		if !m.reads {
			key, value = keys[i], v.MapIndex(keys[i])
		}
		m.pass(key)
		m.pass(value)
		if m.reads {
			v.SetMapIndex(key, value)
		}
	}
}
